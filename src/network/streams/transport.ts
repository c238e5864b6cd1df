/**
 * Wraps libp2p's TCP transport, and adds the following:
 * - It counts the bytes of all sockets in both directions. The count includes handshakes, encryption and multiplexing, but not TCP and IP
 *   headers.
 * - The name `localhost` leads only to this machine.
 * - A failed dial reports how many bytes it received.
 * - Public addresses are all dialled from one local port. A NAT then shows the same external port to all peers, which hole punching needs.
 * - All writes to a socket in one turn of the event loop become one system call, because libp2p writes each length, header and tag
 *   separately.
 */

import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import process from 'node:process'
import type { Connection, DialTransportOptions, MultiaddrConnection, Transport, Upgrader } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { NetworkCounters } from '../../ports/network.ts'
import { isLoopback } from '../../util/addresses/address.ts'
import { networkOf } from '../../util/addresses/address-range.ts'
import { messageOf } from '../../util/errors.ts'
import { makeInbound, type SocketConnection, socketConnectionOf } from '../libp2p-internals.ts'
import { LISTEN_BACKLOG, SOCKET_SILENCE_MS, STREAM_WINDOW_BYTES } from '../limits.ts'
import { lookUpLoopback } from './loopback-lookup.ts'
import { type HttpHandler, sharePort } from './shared-port.ts'

/** A failed dial. `heard` is the number of bytes received from the other side, or null if no TCP connection was made. */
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
  readonly #web: HttpHandler | null
  readonly #open = new Set<SocketBytes>()
  /** The local port from which public addresses are dialled. It is 0 before the first such dial. */
  #punchPort = 0
  #closedIn = 0
  #closedOut = 0

  /** `web` handles connections that start with HTTP. If it is null, they are refused. */
  constructor(web: HttpHandler | null = null) {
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

  /** The factory for libp2p's `transports` option. */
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

  /** `onSocket` is called when the remote machine accepts the TCP connection. */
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
    const resolving = isLoopback(address.toString()) ? { lookup: lookUpLoopback } : {}
    try {
      if (localPort === 0) return await inner.dial(address, { ...options, ...resolving, upgrader })
      return await inner.dial(address, { ...options, upgrader, localPort } as DialTransportOptions).catch((error: unknown) => {
        // This pair of local and remote ports is in use, or was recently. Any other local port works too, except for hole punching.
        if (socket !== undefined || !isTaken(error)) throw error
        return inner.dial(address, { ...options, upgrader })
      })
    } catch (error) {
      throw new TransportDialError(error, socket?.bytesRead ?? null)
    }
  }

  /** The local port for dials to public addresses. The first call picks one that is free at that moment. */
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
    const { socket } = batchWrites(socketConnectionOf(connection))
    this.#open.add(socket)
    connection.addEventListener('close', () => {
      if (!this.#open.delete(socket)) return
      this.#closedIn += socket.bytesRead
      this.#closedOut += socket.bytesWritten
    })
    return socket
  }
}

/** Patches `connection` so that all writes in one turn of the event loop are sent together. */
function batchWrites(connection: SocketConnection): SocketConnection {
  const { socket } = connection
  connection.sendData = (pieces) => {
    if (socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    for (const piece of pieces) socket.write(piece)
    // Use a higher limit than Node's high-water mark, with which every full frame would pause and resume all streams of the connection.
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

/** Wraps `upgrader` so that `look` is called with each raw connection before it is upgraded. */
function watched(upgrader: Upgrader, look: (connection: MultiaddrConnection) => void): Upgrader {
  const outer: Upgrader = Object.create(upgrader)
  outer.upgradeOutbound = (connection: MultiaddrConnection, options: Parameters<Upgrader['upgradeOutbound']>[1]) => {
    look(connection)
    // In hole punching both sides dial. The side that answers the handshake must also count as inbound for the multiplexer.
    if (options.initiator === false) makeInbound(connection)
    return upgrader.upgradeOutbound(connection, options)
  }
  outer.upgradeInbound = (connection: MultiaddrConnection, options: Parameters<Upgrader['upgradeInbound']>[1]) => {
    look(connection)
    return upgrader.upgradeInbound(connection, options)
  }
  return outer
}
