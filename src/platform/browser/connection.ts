/**
 * Replaces the dashboard's `connection.js` in a tab that is a peer: the page sends its requests to the peer in this tab's worker instead of
 * to a daemon. The dashboard itself is loaded once the peer has joined. If the peer cannot join, the page shows the reason.
 */
import { leavePlace, openMarks } from './marks.ts'
import type { FromPeer, ToPeer } from './messages.ts'
import { pageLines } from './page-lines.ts'
import { MARK_MS, takePlace } from './places.ts'

/** The sessionStorage key of this tab's slot number (see places.ts). sessionStorage belongs to one tab and survives a reload. */
const PLACE = 'grapevine-place'
/** The localStorage key of the share of one core that each tab of this origin may use. */
const SHARE = 'grapevine-share'
const SHARES = { 'a quarter': 0.25, half: 0.5, all: 1 } as const

/** The dashboard's main module, which imports this module. */
const PAGE = '/main.js'

const worker = new Worker('/peer.js', { type: 'module', name: 'peer' })
const post = (message: ToPeer, given: Transferable[] = []) => worker.postMessage(message, given)
const line = pageLines(post)
const joined = Promise.withResolvers<void>()
const waiting = new Map<number, { readonly resolve: (value: unknown) => void; readonly reject: (error: Error) => void }>()
const streams = new Map<string, Readonly<Record<string, (data: unknown) => void>>>()
let last = 0

worker.onmessage = ({ data }: MessageEvent<FromPeer>) => {
  if ('joined' in data) {
    joined.resolve()
    offerShares()
    void import(PAGE)
  } else if ('ended' in data) end(data.ended)
  else if ('line' in data) line(data)
  else if ('stream' in data) streams.get(data.stream)?.[data.name]?.(data.data)
  else {
    const asked = waiting.get(data.answer)
    waiting.delete(data.answer)
    if (data.error === undefined) asked?.resolve(data.value)
    else asked?.reject(new Error(data.error))
  }
}
worker.onerror = ({ message }) =>
  end(`The peer in this tab has failed: ${message ?? 'it could not be loaded'}. Reload the page to restart it.`)

document.addEventListener('visibilitychange', () => post({ keep: true }))
const invitationHash = location.hash
addEventListener('hashchange', () => {
  // A link to a place in the page, such as the skip link, must not replace the invitation. Any other change is a new invitation.
  if (document.getElementById(location.hash.slice(1)) === null) location.reload()
  else history.replaceState(null, '', invitationHash)
})
void begin()

export async function read(path: string): Promise<unknown> {
  await joined.promise
  return asked((ask) => ({ ask, path }))
}

/** Subscribes to the dashboard stream at `path`. Returns a function that unsubscribes. */
export function follow(path: string, handlers: Readonly<Record<string, (data: unknown) => void>>): () => void {
  const name = path === '/api/policy' ? 'policy' : 'peer'
  streams.set(name, handlers)
  post({ follow: name, on: true })
  return () => {
    streams.delete(name)
    post({ follow: name, on: false })
  }
}

export async function command(name: string, body: { readonly peer?: string } = {}): Promise<boolean> {
  const value = await asked((number) => ({ command: number, name, peer: body.peer ?? '' }))
  if (value instanceof Uint8Array) save(value)
  return true
}

async function begin(): Promise<void> {
  // A copied link may end in a stop or a shell's %, or have escaped white space. An invitation has none of these.
  const invitation = invitationHash.replace(/%[\da-f]{2}|[^\w-]/gi, '')
  if (invitation === '') {
    end('This link has lost its end: take the whole one that the daemon printed, from http to the last letter.')
    return
  }
  post({ begin: { invitation: `grapevine:${invitation}`, place: await place().catch(randomPlace), share: share() } })
}

/** Sends a numbered request to the peer in the worker, and resolves with the answer that carries the same number. */
function asked(message: (number: number) => ToPeer): Promise<unknown> {
  const number = ++last
  return new Promise((resolve, reject) => {
    waiting.set(number, { resolve, reject })
    post(message(number))
  })
}

function end(reason: string): void {
  joined.promise.catch(() => undefined)
  joined.reject(new Error(reason))
  const notice = document.getElementById('notice')!
  notice.textContent = reason
  notice.hidden = false
  document.getElementById('state')!.textContent = 'not taking part'
  for (const id of ['run-line', 'invite']) document.getElementById(id)!.hidden = true
}

/** Acquires a slot number (see places.ts), which this tab holds until it is closed. */
async function place(): Promise<number> {
  const kept = Number(sessionStorage.getItem(PLACE))
  const name = String(Math.random())
  const time = { now: Date.now, wait: (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms)) }
  const marks = await openMarks()
  const taken = await takePlace(new BroadcastChannel(PLACE), marks, name, kept > 0 ? kept : null, time)
  sessionStorage.setItem(PLACE, String(taken))
  setInterval(() => void marks.replace(taken, name, { name, atMs: Date.now() }), MARK_MS)
  addEventListener('pagehide', () => leavePlace(taken, name))
  return taken
}

/**
 * Returns a random slot number that no other tab has, for use if slot leases cannot be stored. The peer then warns that nothing is saved.
 */
function randomPlace(): number {
  return Math.ceil(Math.random() * Number.MAX_SAFE_INTEGER)
}

function share(): number {
  const kept = Number(localStorage.getItem(SHARE))
  return Object.values(SHARES).find((one) => one === kept) ?? 1
}

/** Adds a menu to the page's header with which the user limits the CPU time of this tab. */
function offerShares(): void {
  const select = document.createElement('select')
  for (const [name, value] of Object.entries(SHARES)) select.add(new Option(name, String(value), false, value === share()))
  select.addEventListener('change', () => {
    localStorage.setItem(SHARE, select.value)
    post({ share: Number(select.value) })
  })
  const label = document.createElement('label')
  label.append('CPU time', select)
  const place = document.createElement('div')
  place.className = 'filter'
  place.append(label)
  document.querySelector('header .buttons')!.before(place)
}

function save(bytes: Uint8Array): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob([bytes as Uint8Array<ArrayBuffer>]))
  link.download = 'policy.safetensors'
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000)
}
