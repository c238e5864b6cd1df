/**
 * TCP connections through the ssh connection, for a host that cannot dial the launcher: its peers join through a loopback port there. One of these
 * stands at each end. It needs no bound of its own, because the windows of libp2p's streams bound what is under way.
 */
import type { Socket } from 'node:net'

/** `base64` null: that connection has ended. */
export type Carry = (connection: number, base64: string | null) => void

export class Tunnel {
  readonly #send: Carry
  /** An ended connection keeps its number, so that its late bytes open no other. */
  readonly #sockets = new Map<number, Socket | null>()

  constructor(send: Carry) {
    this.#send = send
  }

  add(socket: Socket, connection = this.#sockets.size): void {
    this.#sockets.set(connection, socket)
    socket.on('data', (bytes: Buffer) => this.#send(connection, bytes.toString('base64')))
    socket.on('error', () => socket.destroy())
    socket.on('close', () => {
      this.#sockets.set(connection, null)
      this.#send(connection, null)
    })
  }

  /** What the other end sent. `open` makes the socket of a connection that is new. */
  take(connection: number, base64: string | null, open?: () => Socket): void {
    if (open !== undefined && !this.#sockets.has(connection)) this.add(open(), connection)
    const socket = this.#sockets.get(connection)
    if (base64 === null) socket?.end()
    else socket?.write(base64, 'base64')
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket?.destroy()
  }
}
