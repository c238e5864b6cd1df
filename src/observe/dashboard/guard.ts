/**
 * The dashboard's access control: one decision based on a request's headers, made before anything else handles the request.
 * - Unless the user chose the address, every request for the run needs the token, because other accounts can reach loopback too. The
 *   token may be the first part of the path, as in the printed address.
 * - The Host header must be a loopback name (`localhost` or 127.0.0.1, with any port so that forwarding works), or the request must have
 *   the token. This defeats DNS rebinding.
 * - A page of another origin can neither read nor send commands, whatever credentials its browser adds.
 * - Commands need the same origin, a JSON body and `Authorization: Bearer TOKEN`.
 * - If other machines can connect, every request needs the token. Browsers may send it as a Basic password, except for commands.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { TOKEN_BYTES } from '../limits.ts'

export interface Door {
  /** Whether other machines can connect. */
  readonly open: boolean
  /** Whether this machine's own requests need the token too. */
  readonly isPrivate?: boolean
  readonly token: string
}

export interface HttpRequest {
  readonly method: string
  /** The path without the token. */
  readonly path: string
  /** Whether the path began with the token, or names a file that is the same for every run. */
  readonly hasPass?: boolean
  readonly host: string | undefined
  readonly origin: string | undefined
  readonly authorization: string | undefined
  readonly contentType: string | undefined
  /** The headers Sec-Fetch-Site and Sec-Fetch-Mode, which a browser sets and a page cannot. */
  readonly fetchSite: string | undefined
  readonly fetchMode: string | undefined
}

export interface Refusal {
  readonly status: number
  readonly code: 'host' | 'method' | 'token' | 'origin' | 'content_type'
  readonly message: string
}

/** A new token, too long to be guessed. */
export function newToken(): string {
  return randomBytes(TOKEN_BYTES).toString('base64url')
}

/** The rest of `path` if its first part is the token, and otherwise null. */
export function afterToken(path: string, { token }: Door): string | null {
  const [, first = '', rest] = /^\/([^/]*)(.*)$/.exec(path) ?? []
  return same(first, token) ? rest! : null
}

/** Returns the reason to refuse the request, or null if it is allowed. */
export function judge(request: HttpRequest, door: Door): Refusal | null {
  const { method, host, origin } = request
  if (host === undefined) return refuse(403, 'host', 'A request needs the header Host.')
  if (method !== 'GET' && method !== 'HEAD' && method !== 'POST') return refuse(405, 'method', 'Only GET and POST are answered here.')
  if ((door.open || door.isPrivate || !isThisMachine(host)) && !request.hasPass && !showsToken(request.authorization, door.token, true)) {
    if (door.isPrivate)
      return refuse(401, 'token', 'This dashboard needs its token; open the whole address that was printed, or run grapevine dashboard.')
    const why = door.open ? 'This dashboard is open to other machines' : `${host} is no name of this machine for itself`
    return refuse(401, 'token', `${why}, so it needs the token that the daemon printed on start.`)
  }
  if (origin !== undefined && !isOrigin(origin, request)) return refuse(403, 'origin', 'Pages of other origins may not ask here.')
  if (!comesFromHere(request)) return refuse(403, 'origin', 'Pages of other origins may not ask here.')
  if (method !== 'POST') return null
  if (origin === undefined) return refuse(403, 'origin', `A command needs the header Origin: http://${host}.`)
  if (request.contentType?.split(';')[0]?.trim().toLowerCase() !== 'application/json') {
    return refuse(415, 'content_type', 'A command is JSON: send it with Content-Type: application/json.')
  }
  if (!showsToken(request.authorization, door.token, false)) {
    return refuse(401, 'token', 'A command needs Authorization: Bearer with the token that the daemon printed on start.')
  }
  return null
}

/** Whether `host` is a loopback name. A foreign server cannot have such a name, and DNS cannot redirect it. */
function isThisMachine(host: string): boolean {
  return /^(([\w-]+\.)*localhost|127(\.\d{1,3}){3}|\[::1\])(:\d{1,5})?$/i.test(host)
}

/**
 * Whether the request comes from the dashboard's own page. A port forwarder may add TLS or rewrite Host, so the browser's Sec-Fetch-Site is
 * accepted too.
 */
function isOrigin(origin: string, { host, fetchSite }: HttpRequest): boolean {
  return origin === `http://${host}` || origin === `https://${host}` || fetchSite === 'same-origin'
}

/** Refuses cross-site requests, except for following a link to the page itself. */
function comesFromHere({ method, path, fetchSite, fetchMode }: HttpRequest): boolean {
  if (fetchSite === undefined || fetchSite === 'same-origin' || fetchSite === 'none') return true
  return method === 'GET' && path === '/' && fetchMode === 'navigate'
}

function showsToken(authorization: string | undefined, token: string, orPassword: boolean): boolean {
  const [, scheme = '', credentials = ''] = /^(\w+) +(\S+)$/.exec(authorization ?? '') ?? []
  if (scheme.toLowerCase() === 'bearer') return same(credentials, token)
  if (scheme.toLowerCase() !== 'basic' || !orPassword) return false
  return same(
    Buffer.from(credentials, 'base64')
      .toString('utf8')
      .replace(/^[^:]*:/, ''),
    token,
  )
}

/** Compares in a time that does not depend on where the two differ. */
function same(given: string, wanted: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(given), digest(wanted))
}

function refuse(status: number, code: Refusal['code'], message: string): Refusal {
  return { status, code, message }
}
