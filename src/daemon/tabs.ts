/**
 * Serves browsers on the swarm's port: the page that turns a tab into a peer, and the WebSocket over which that peer connects. The page is
 * the same for everyone and contains nothing about the run. What a tab needs to join is in its link after the `#`, which browsers do not
 * send. A WebSocket is accepted only from those who know the run id, so no other page can reach the swarm through a visitor's browser.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { HttpHandler } from '../network/streams/shared-port.ts'
import { readTabPage, type TabFile } from '../platform/browser/files.ts'
import { BAN_QUERY, tabPath } from '../platform/browser/path.ts'
import { TabSocket } from '../platform/node/tab-socket.ts'
import { isLoopback } from '../util/addresses/address.ts'
import { invitation } from './control/inviting.ts'
import type { AccessControl } from './control/keeping-out.ts'
import { MAX_TAB_HEADER_BYTES, MAX_TAB_MESSAGE_BYTES, TAB_REQUEST_MS } from './limits.ts'

const HEADERS: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; style-src 'self'; img-src 'self' blob: data:; connect-src 'self' ws:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'cache-control': 'no-store',
}

export interface Tabs {
  /** Handles the HTTP connections that arrive on the swarm's port. */
  readonly door: HttpHandler
  /** Lets tabs join `run` from now on. A tab that knows the run can ask whether it `isBanned`. */
  open(run: string, isBanned: (peer: string) => boolean): void
  close(): void
}

/**
 * The link that turns a browser tab into a peer, including `swarmKey` if that is not null. Without the key, a link to a private swarm opens
 * the page but cannot join.
 */
export function tabLink(access: AccessControl, swarmKey: Uint8Array | null): string | null {
  const addresses = access.network.addresses().filter((address) => address.startsWith('/ip4/'))
  const [best] = [...addresses].sort((a, b) => Number(isLoopback(a)) - Number(isLoopback(b)))
  const [, , host, , port] = best?.split('/') ?? []
  if (port === undefined) return null
  const word = invitation(access, swarmKey !== null, swarmKey)
  return `http://${host}:${port}/join#${word.slice(word.indexOf(':') + 1)}`
}

/** Creates the server for browser tabs. Throws GrapevineError `page_missing` if their page was never built. */
export async function serveTabs(): Promise<Tabs> {
  // Imported on demand, because most daemons do not serve browsers.
  const [files, { createServer }, { WebSocketServer }] = await Promise.all([readTabPage(), import('node:http'), import('ws')])
  const accepted = new WeakMap<Socket, (inside: Socket) => void>()
  const sockets = new Set<Socket>()
  let path: string | null = null
  let isBanned = (_: string) => false
  const http = createServer({ maxHeaderSize: MAX_TAB_HEADER_BYTES, requestTimeout: TAB_REQUEST_MS, headersTimeout: TAB_REQUEST_MS })
  http.on('request', (request, response) => {
    const [asked, peer] = (request.url ?? '').split(BAN_QUERY)
    if (asked === path && peer !== undefined) response.writeHead(200, HEADERS).end(JSON.stringify(isBanned(peer)))
    else answer(files, request, response)
  })
  const webSockets = new WebSocketServer({ noServer: true, perMessageDeflate: false, maxPayload: MAX_TAB_MESSAGE_BYTES })
  http.on('upgrade', (request, stream, head) => {
    const socket = stream as Socket
    const accept = accepted.get(socket)
    if (path === null || accept === undefined || request.url !== path) {
      socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n')
      return
    }
    webSockets.handleUpgrade(request, socket, head, (web) => accept(new TabSocket(web, socket) as unknown as Socket))
  })
  return {
    door: (socket, accept) => {
      accepted.set(socket, accept)
      sockets.add(socket)
      socket.once('close', () => sockets.delete(socket))
      http.emit('connection', socket)
    },
    open: (run, bans) => {
      isBanned = bans
      path = tabPath(run)
    },
    close: () => {
      for (const socket of sockets) socket.destroy()
    },
  }
}

function answer(files: ReadonlyMap<string, TabFile>, request: IncomingMessage, response: ServerResponse): void {
  for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value)
  const file = files.get((request.url ?? '').split('?')[0] ?? '')
  if (file === undefined || (request.method !== 'GET' && request.method !== 'HEAD')) {
    response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' })
    response.end('There is nothing here; the page to join with a browser is /join, with the link that the daemon printed.\n')
    return
  }
  response.setHeader('content-type', file.type)
  response.setHeader('vary', 'accept-encoding')
  if (!/\bgzip\b/.test(String(request.headers['accept-encoding']))) {
    response.end(file.bytes)
    return
  }
  response.setHeader('content-encoding', 'gzip')
  response.end(file.compressed)
}
