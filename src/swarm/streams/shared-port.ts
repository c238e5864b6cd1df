/**
 * One port for daemons and browsers, told apart by what they say first: libp2p's greeting (or the random bytes of a private swarm), or `GET `. A
 * browser speaks HTTP, and libp2p again within a WebSocket that it opens there.
 */
import type { Socket } from 'node:net'
import type { Listener } from '@libp2p/interface'
import { serverOf } from '../libp2p-internals.ts'
import { HANDSHAKE_TIMEOUT_MS } from '../limits.ts'

/** Is given each connection that speaks HTTP; `accept` takes one that libp2p comes over, the inside of a WebSocket. */
export type WebDoor = (socket: Socket, accept: (inside: Socket) => void) => void

const HTTP = [...'GET '].map((letter) => letter.charCodeAt(0))

export function sharePort(listener: Listener, door: WebDoor): void {
  const server = serverOf(listener)
  const [libp2p] = server.listeners('connection') as ((socket: Socket) => void)[]
  if (libp2p === undefined) throw new Error('a listener of libp2p without connections')
  server.removeListener('connection', libp2p)
  server.on('connection', (socket: Socket) => {
    const drop = () => void socket.destroy()
    const patience = setTimeout(drop, HANDSHAKE_TIMEOUT_MS)
    socket.once('error', drop)
    socket.once('close', () => clearTimeout(patience))
    const look = () => {
      const bytes: Buffer | null = socket.read()
      if (bytes === null) return void socket.once('readable', look)
      const isWeb = HTTP.every((letter, i) => bytes.length <= i || bytes[i] === letter)
      socket.unshift(bytes)
      // One letter of a slow line is not enough to tell.
      if (isWeb && bytes.length < HTTP.length) return void socket.once('readable', look)
      clearTimeout(patience)
      socket.removeListener('error', drop)
      if (isWeb) door(socket, libp2p)
      else libp2p(socket)
    }
    socket.once('readable', look)
  })
}
