/**
 * Serves daemons (peers that run as processes) and browsers on one port, and tells them apart by their first bytes. A daemon sends libp2p's
 * greeting, or the random nonce of a private swarm. A browser sends `GET `: it starts with HTTP, and then runs libp2p inside a WebSocket.
 */
import type { Socket } from 'node:net'
import type { Listener } from '@libp2p/interface'
import { serverOf } from '../libp2p-internals.ts'
import { HANDSHAKE_TIMEOUT_MS } from '../limits.ts'

/**
 * Handles each connection that starts with HTTP. After a WebSocket upgrade, it passes the WebSocket's inner stream to `accept`, which hands
 * it to libp2p.
 */
export type HttpHandler = (socket: Socket, accept: (inside: Socket) => void) => void

const HTTP = [...'GET '].map((letter) => letter.charCodeAt(0))

export function sharePort(listener: Listener, handleWeb: HttpHandler): void {
  const server = serverOf(listener)
  const [libp2p] = server.listeners('connection') as ((socket: Socket) => void)[]
  if (libp2p === undefined) throw new Error('a listener of libp2p without connections')
  server.removeListener('connection', libp2p)
  server.on('connection', (socket: Socket) => {
    const drop = () => void socket.destroy()
    const timeout = setTimeout(drop, HANDSHAKE_TIMEOUT_MS)
    socket.once('error', drop)
    socket.once('close', () => clearTimeout(timeout))
    let first = Buffer.alloc(0)
    const route = () => {
      const bytes: Buffer | null = socket.read()
      if (bytes !== null) first = Buffer.concat([first, bytes])
      const isWeb = HTTP.every((letter, i) => first.length <= i || first[i] === letter)
      // On a slow link the first bytes may arrive one by one. They are held here, because putting them back would raise `readable` at once.
      if (isWeb && first.length < HTTP.length) return void socket.once('readable', route)
      socket.unshift(first)
      clearTimeout(timeout)
      socket.removeListener('error', drop)
      if (isWeb) handleWeb(socket, libp2p)
      else libp2p(socket)
    }
    socket.once('readable', route)
  })
}
