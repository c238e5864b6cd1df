/**
 * TCP for libp2p, watched: bytes of all sockets are counted, and a dial that fails says how far it came. Public addresses are dialled from one local
 * port, so that a NAT shows the same port to all peers, and a hole punched for one peer leads to the socket that dials it. Everything written to a
 * socket in one turn of the event loop leaves in one system call, because libp2p hands over each length, header and tag by itself. The count begins
 * when a socket is connected and covers both directions: handshakes, encryption and multiplexing included, TCP and IP headers not.
 */
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import process from 'node:process'
import type { Connection, DialTransportOptions, MultiaddrConnection, Transport, Upgrader } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { NetworkCounters } from '../../ports/network.ts'
import { networkOf } from '../../util/addresses/address-range.ts'
import { messageOf } from '../../util/errors.ts'
import { makeInbound, type SocketConnection, socketConnectionOf } from '../libp2p-internals.ts'
import { LISTEN_BACKLOG, SOCKET_SILENCE_MS, STREAM_WINDOW_BYTES } from '../limits.ts'
import { sharePort, type WebDoor } from './shared-port.ts'

/** A dial that failed. `heard`: bytes that came from the other side; null when there was no connection at all. */
export class TransportDialError extends Error {
  readonly heard: number | null

  constructor(cause: unknown, heard: number | null) {
    super(messageOf(cause), { cause })
    this.name = 'TransportDialError'
    this.heard = heard
  }
}

type SocketBytes = Pick<Socket, 'bytesRead' | 'bytesWritten'>

export class CountedTcp {
  readonly #web: WebDoor | null
  readonly #open = new Set<SocketBytes>()
  /** Where dials to public addresses come from; 0 before the first. */
  #punchPort = 0
  #closedIn = 0
  #closedOut = 0

  /** `web`: who is given what speaks HTTP; null: it is turned away. */
  constructor(web: WebDoor | null = null) {
    this.#web = web
  }

  counters(): NetworkCounters {
    let bytesIn = this.#closedIn
    let bytesOut = this.#closedOut
    for (const socket of this.#open) {
      bytesIn += socket.bytesRead
      bytesOut += socket.bytesWritten
    }
    return { bytesIn, bytesOut }
  }

  /** What goes into libp2p's `transports`. */
  transport(components: TCPComponents): Transport {
    const inner = tcp({
      inboundSocketInactivityTimeout: SOCKET_SILENCE_MS,
      outboundSocketInactivityTimeout: SOCKET_SILENCE_MS,
      backlog: LISTEN_BACKLOG,
    })(components)
    const outer: Transport = Object.create(inner)
    outer.dial = (address, options) => this.#dial(inner, address, options)
    outer.createListener = (options) => {
      const listener = inner.createListener({ ...options, upgrader: watched(options.upgrader, (connection) => this.#count(connection)) })
      if (this.#web !== null) sharePort(listener, this.#web)
      return listener
    }
    return outer
  }

  /** `onSocket` is called when the other machine has taken the connection. */
  async #dial(
    inner: Transport,
    address: Multiaddr,
    options: DialTransportOptions & { readonly onSocket?: () => void },
  ): Promise<Connection> {
    let socket: SocketBytes | undefined
    const upgrader = watched(options.upgrader, (connection) => {
      socket = this.#count(connection)
      options.onSocket?.()
    })
    const localPort = isPublic(address) ? await this.#localPort() : 0
    try {
      if (localPort === 0) return await inner.dial(address, { ...options, upgrader })
      return await inner.dial(address, { ...options, upgrader, localPort } as DialTransportOptions).catch((error: unknown) => {
        // That pair of ports is in use, or was just now; another does as well, but for punching.
        if (socket !== undefined || !isTaken(error)) throw error
        return inner.dial(address, { ...options, upgrader })
      })
    } catch (error) {
      throw new TransportDialError(error, socket?.bytesRead ?? null)
    }
  }

  /** One that was free just now. */
  async #localPort(): Promise<number> {
    if (this.#punchPort === 0) {
      const server = createServer().listen(0)
      await once(server, 'listening')
      const address = server.address()
      server.close()
      await once(server, 'close')
      this.#punchPort = typeof address === 'object' && address !== null ? address.port : 0
    }
    return this.#punchPort
  }

  #count(connection: MultiaddrConnection): SocketBytes {
    const { socket } = gathering(socketConnectionOf(connection))
    this.#open.add(socket)
    connection.addEventListener('close', () => {
      if (!this.#open.delete(socket)) return
      this.#closedIn += socket.bytesRead
      this.#closedOut += socket.bytesWritten
    })
    return socket
  }
}

/** `connection`, which from now on writes all pieces of this turn of the event loop together. */
function gathering(connection: SocketConnection): SocketConnection {
  const { socket } = connection
  connection.sendData = (pieces) => {
    if (socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    for (const piece of pieces) socket.write(piece)
    // By Node's own mark every full frame would pause and resume all streams of the connection.
    return { sentBytes: pieces.byteLength, canSendMore: !socket.writableNeedDrain || socket.writableLength < STREAM_WINDOW_BYTES }
  }
  return connection
}

function isPublic(address: Multiaddr): boolean {
  return networkOf(address.toString())?.isPublic === true
}

function isTaken(error: unknown): boolean {
  return error instanceof Error && 'code' in error && ['EADDRINUSE', 'EADDRNOTAVAIL'].includes(String(error.code))
}

/** `upgrader`, with a look at each raw connection before it is upgraded. */
function watched(upgrader: Upgrader, look: (connection: MultiaddrConnection) => void): Upgrader {
  const outer: Upgrader = Object.create(upgrader)
  outer.upgradeOutbound = (connection: MultiaddrConnection, options: Parameters<Upgrader['upgradeOutbound']>[1]) => {
    look(connection)
    // Both sides of a punched hole have dialled; the multiplexer must know which of them answers, as the handshake does.
    if (options.initiator === false) makeInbound(connection)
    return upgrader.upgradeOutbound(connection, options)
  }
  outer.upgradeInbound = (connection: MultiaddrConnection, options: Parameters<Upgrader['upgradeInbound']>[1]) => {
    look(connection)
    return upgrader.upgradeInbound(connection, options)
  }
  return outer
}
