/**
 * The dashboard's HTTP server for one peer: the page, its JSON API, Server-Sent Events and `/metrics`. docs/dashboard.md describes the
 * routes. The server reads from `Observed`, and changes the peer only through its commands. Every request must first pass the access check
 * in guard.ts. `close` ends all connections.
 */

import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createRequire } from 'node:module'
import { isIPv6 } from 'node:net'
import { renderSVG } from 'uqr'
import { isLoopbackIp } from '../../util/addresses/address.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { parsedJson } from '../../util/json.ts'
import { MAX_BODY_BYTES, MAX_HEADER_BYTES, MAX_HTTP_CONNECTIONS, REQUEST_ARRIVAL_MS } from '../limits.ts'
import { createMetrics, type Metrics } from '../metrics/metrics.ts'
import { type PageFile, readPage } from './files.ts'
import { afterToken, type Door, judge } from './guard.ts'
import { Recorder } from './recorder.ts'
import { SearchRecorder } from './search.ts'
import { COMMANDS, type CommandName, type Observed } from './source.ts'
import { Streams } from './streams.ts'

// An `import` would read every export of node:http, and its WebSocket export loads Node's whole HTTP client, which adds 30 ms to every
// start.
const { createServer } = createRequire(process.execPath)('node:http') as typeof import('node:http')

export interface HttpAddress {
  /** An IP address; `0.0.0.0` and `::` are all interfaces. */
  readonly host: string
  /** The port, or 0 for any free one. */
  readonly port: number
}

export interface Dashboard {
  /** The page's URL for a browser on this machine, such as `http://127.0.0.1:8080/`. That of a private dashboard ends in `TOKEN/`. */
  readonly url: string
  close(): Promise<void>
}

/** Pages load nothing from elsewhere, run no foreign script, and may not be framed. */
const HEADERS: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cache-control': 'no-store',
}

/** With `isPrivate`, only those who have the token can read. Throws GrapevineError `http_address` if it cannot listen on `address`. */
export async function serveDashboard(observed: Observed, address: HttpAddress, token: string, isPrivate = false): Promise<Dashboard> {
  const files = await readPage()
  const server = createServer({
    maxHeaderSize: MAX_HEADER_BYTES,
    requestTimeout: REQUEST_ARRIVAL_MS,
    headersTimeout: REQUEST_ARRIVAL_MS,
  })
  server.maxConnections = MAX_HTTP_CONNECTIONS
  await once(server.listen({ host: address.host, port: address.port }), 'listening').catch((error) => {
    throw cannotServe(error, address)
  })
  // A failed accept (no file handles left) must not end the daemon.
  server.on('error', () => undefined)
  const bound = server.address()
  const port = bound !== null && typeof bound === 'object' ? bound.port : address.port
  const host = address.host === '0.0.0.0' || address.host === '::' ? '127.0.0.1' : address.host
  const routes = new Routes(observed, files, { open: !isLoopbackIp(address.host), isPrivate, token })
  server.on('request', (request, response) => void routes.answer(request, response))
  let closing: Promise<void> | null = null
  return {
    url: `http://${authority(host, port)}/${isPrivate ? `${token}/` : ''}`,
    close: () => {
      closing ??= routes.close().then(async () => {
        const closed = once(server.close(), 'close')
        server.closeAllConnections()
        await closed
      })
      return closing
    },
  }
}

class Routes {
  readonly #observed: Observed
  readonly #files: ReadonlyMap<string, PageFile>
  readonly #door: Door
  readonly #streams = new Streams()
  readonly #recorder: Recorder
  readonly #metrics: Metrics
  readonly #search: SearchRecorder
  readonly #policyViewers: Streams
  #stopPlay: (() => void) | null = null

  constructor(observed: Observed, files: ReadonlyMap<string, PageFile>, door: Door) {
    this.#observed = observed
    this.#files = files
    this.#door = door
    this.#recorder = new Recorder(observed, this.#streams)
    this.#metrics = createMetrics(observed)
    this.#search = new SearchRecorder(observed)
    this.#policyViewers = new Streams((watchers) => this.#playFor(watchers))
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value)
    const { method = 'GET', headers } = request
    const [asked = '/', query] = (request.url ?? '/').split('?')
    const inner = afterToken(asked, this.#door)
    // The page asks for its routes relative to its own address, which must therefore end in a slash.
    if (inner === '') return void response.writeHead(308, { location: `${asked}/` }).end()
    const path = inner ?? asked
    const isScript = this.#door.isPrivate === true && path !== '/' && this.#files.has(path)
    const refusal = judge(
      {
        method,
        path,
        hasPass: inner !== null || isScript,
        host: headers.host,
        origin: headers.origin,
        authorization: headers.authorization,
        contentType: headers['content-type'],
        fetchSite: headers['sec-fetch-site'],
        fetchMode: headers['sec-fetch-mode'],
      },
      this.#door,
    )
    try {
      if (refusal !== null) {
        if (refusal.status === 401) response.setHeader('www-authenticate', method !== 'POST' ? 'Basic realm="grapevine"' : 'Bearer')
        request.resume()
        json(response, refusal.status, { error: { code: refusal.code, message: refusal.message } })
      } else if (method === 'POST') await this.#command(path, request, response)
      else await this.#read(path, new URLSearchParams(query), response)
    } catch (error) {
      const [status, code] = error instanceof GrapevineError ? [error.code === 'not_running' ? 503 : 409, error.code] : [500, 'failed']
      if (response.headersSent) response.destroy()
      else json(response, status, { error: { code, message: messageOf(error) } })
    }
  }

  async close(): Promise<void> {
    this.#playFor(0)
    this.#recorder.close()
    this.#metrics.close()
    this.#search.close()
    await Promise.all([this.#streams.close(), this.#policyViewers.close()])
  }

  async #read(path: string, query: URLSearchParams, response: ServerResponse): Promise<void> {
    const observed = this.#observed
    const { routes } = this.#recorder
    if (Object.hasOwn(routes, path)) return json(response, 200, routes[path]!())
    switch (path) {
      case '/metrics': {
        const text = await this.#metrics.text()
        response.setHeader('content-type', this.#metrics.contentType)
        response.end(text)
        return
      }
      case '/api/search':
        return json(response, 200, this.#search.view())
      case '/api/invitation': {
        const offers = { commands: this.#commands(), plays: observed.watch !== null, board: Boolean(observed.board) }
        return json(response, 200, { invitation: observed.invitation(), ...offers })
      }
      case '/api/invitation.svg': {
        const invitation = observed.invitation()
        if (invitation === null) return notFound(response)
        response.setHeader('content-type', 'image/svg+xml')
        response.end(renderSVG(invitation.word, { border: 2 }))
        return
      }
      case '/api/stream':
        if (!this.#streams.add(response)) return tooMany(response)
        return
      case '/api/policy':
        if (observed.watch === null) return notFound(response)
        if (!this.#policyViewers.add(response)) return tooMany(response)
        return
      case '/api/board': {
        if (!observed.board) return notFound(response)
        const moves = query.get('moves') ?? ''
        if (!/^(\d+(,\d+)*)?$/.test(moves))
          return json(response, 400, { error: { code: 'usage', message: 'moves are columns from 0, as in /api/board?moves=3,3,4.' } })
        return json(response, 200, await observed.board(moves === '' ? [] : moves.split(',').map(Number)))
      }
    }
    const file = this.#files.get(path)
    if (file === undefined) return notFound(response)
    response.setHeader('content-type', file.type)
    response.end(file.bytes)
  }

  #commands(): CommandName[] {
    return COMMANDS.filter((name) => this.#observed.commands[name] !== undefined)
  }

  async #command(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await bodyOf(request)
    const name = COMMANDS.find((command) => path === `/api/${command}`)
    const command = name === undefined ? undefined : this.#observed.commands[name]
    if (command === undefined) return notFound(response)
    const peer = body === null ? '' : body.peer
    if (name === 'ban' && !/^[1-9A-HJ-NP-Za-km-z]{46,60}$/.test(peer)) {
      return json(response, 400, { error: { code: 'usage', message: 'ban needs the id of a peer: {"peer": "12D3KooW..."}.' } })
    }
    await command(peer)
    json(response, 200, { done: name })
  }

  #playFor(watchers: number): void {
    if (watchers === 0) {
      this.#stopPlay?.()
      this.#stopPlay = null
    } else {
      this.#stopPlay ??= this.#observed.watch!(
        (frame) => this.#policyViewers.send('frame', frame),
        (message) => this.#policyViewers.send('failed', { message }),
      )
    }
  }
}

function json(response: ServerResponse, status: number, value: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json; charset=utf-8' })
  response.end(JSON.stringify(value))
}

function notFound(response: ServerResponse): void {
  json(response, 404, { error: { code: 'not_found', message: 'There is nothing here; docs/dashboard.md lists the routes.' } })
}

function tooMany(response: ServerResponse): void {
  json(response, 503, { error: { code: 'busy', message: 'Too many pages are open; close one and reload.' } })
}

/** Parses a command's body. Returns null unless it is a JSON object with a string `peer`. */
async function bodyOf(request: IncomingMessage): Promise<{ readonly peer: string } | null> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > MAX_BODY_BYTES) throw new GrapevineError('too_large', 'local', `A command has at most ${MAX_BODY_BYTES} bytes.`)
    chunks.push(chunk)
  }
  const { peer } = Object(parsedJson(Buffer.concat(chunks).toString('utf8')))
  return typeof peer === 'string' ? { peer } : null
}

/** The error for a failure to listen on the dashboard's address. */
export function cannotServe(error: NodeJS.ErrnoException, { host, port }: HttpAddress): GrapevineError {
  const why = error.code === 'EADDRINUSE' ? 'another program listens there' : error.message
  const message = `Cannot serve the dashboard on ${authority(host, port)}: ${why}; choose another address with ${flag('http', 'ADDR:PORT')}, or ${flag('no-http', true)}.`
  return new GrapevineError('http_address', 'local', message)
}

function authority(host: string, port: number): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`
}
