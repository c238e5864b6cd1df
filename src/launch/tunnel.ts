/**
 * Tunnels TCP connections through the ssh connection, for a host that cannot dial the launcher. The host's peers join through a loopback
 * port on the host. Each end has one Tunnel, which needs no buffer limit, because libp2p's stream windows already limit the data in flight.
 */
import type { Socket } from 'node:net'

/** Sends data of one connection to the other end. A null `base64` means that the connection has closed. */
export type Carry = (connection: number, base64: string | null) => void

export class Tunnel {
  readonly #send: Carry
  /**
   * The sockets by connection number. A closed connection stays in the map as null, so that late data for it does not open a new socket.
   */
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

  /** Handles data from the other end. `open` creates the socket for a new connection. */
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
