/**
 * The libp2p transport of a tab. It opens WebSockets to daemons, on the same port that daemons use for TCP. It also carries WebRTC
 * connections to other tabs (lines.ts), which both sides treat as outgoing. A tab never listens.
 */
import type { Connection, Transport } from '@libp2p/interface'
import { webSockets } from '@libp2p/websockets'
import { connectingOf, makeInbound, webSocketOf } from '../../../../network/libp2p-internals.ts'
import type { NetworkCounters } from '../../../../ports/network.ts'
import { messageOf } from '../../../../util/errors.ts'
import { tabPath } from '../../path.ts'

export class TransportDialError extends Error {
  /** The number of bytes received from the other side, or null if no connection was made. */
  readonly heard: number | null

  constructor(cause: unknown, heard: number | null) {
    super(messageOf(cause), { cause })
    this.name = 'TransportDialError'
    this.heard = heard
  }
}

let path = '/'

/** Sets the run whose URL path is used for dialling. Daemons accept WebSockets only from those who know the run id. */
export function setDialledRun(run: string): void {
  path = tabPath(run)
}

type Dial = Transport['dial']
type Upgrade = Parameters<Dial>[1]['upgrader']['upgradeOutbound']

/** Matches a daemon's address, such as /ip4/192.0.2.1/tcp/4001, optionally followed by a peer id. */
const DIALLED = /^\/(ip4|ip6|dns|dns4|dns6)\/([^/]+)\/tcp\/(\d+)(\/p2p\/[^/]+)?$/

/** Matches the address of a WebRTC connection to another tab. */
const LINE = /^\/webrtc\//

/** Counts the bytes sent and received. The class has the name of the Node class that it replaces, although it uses no raw TCP. */
export class CountedTcp {
  #in = 0
  #out = 0

  counters(): NetworkCounters {
    return { bytesIn: this.#in, bytesOut: this.#out }
  }

  transport(components: Parameters<ReturnType<typeof webSockets>>[0]): Transport {
    const inner = connectingOf(webSockets()(components))
    const outer: typeof inner = Object.create(inner)
    outer.dialFilter = (addresses) => addresses.filter((address) => DIALLED.test(address.toString()) || LINE.test(address.toString()))
    outer.listenFilter = () => []
    outer._connect = async (address, { signal, line }) => {
      if (line !== undefined) return this.#count(line as WebSocket)
      const [, kind, host, port] = DIALLED.exec(address.toString())!
      const socket = new WebSocket(`ws://${kind === 'ip6' ? `[${host}]` : host}:${port}${path}`)
      socket.binaryType = 'arraybuffer'
      await opened(socket, signal)
      return this.#count(socket)
    }
    outer.dial = async (address, options) => {
      const upgrader = Object.create(options.upgrader)
      let counts: Counts | null = null
      upgrader.upgradeOutbound = (...[connection, more]: Parameters<Upgrade>) => {
        counts = (webSocketOf(connection) as Counted).counts
        // Expose the byte counts as `socket`, as TCP connections do, so that silent connections can be detected.
        Object.assign(connection, { socket: counts })
        // In a WebRTC connection both tabs count as the dialler, but the multiplexer, like the handshake, needs one of them to be the
        // inbound side.
        if (more?.initiator === false) makeInbound(connection)
        return options.upgrader.upgradeOutbound(connection, more)
      }
      try {
        return (await Reflect.apply(inner.dial, outer, [address, { ...options, upgrader }])) as Connection
      } catch (error) {
        throw new TransportDialError(error, (counts as Counts | null)?.bytesRead ?? null)
      }
    }
    return outer
  }

  #count(socket: WebSocket): WebSocket {
    const counts: Counts = { bytesRead: 0, bytesWritten: 0 }
    socket.addEventListener('message', ({ data }: MessageEvent<ArrayBuffer>) => {
      counts.bytesRead += data.byteLength
      this.#in += data.byteLength
    })
    // Drop the close code, because browsers refuse to send the codes that mean an abnormal closure.
    const close = socket.close.bind(socket)
    socket.close = () => close()
    const send = socket.send.bind(socket)
    socket.send = (data) => {
      const { byteLength } = data as Uint8Array
      counts.bytesWritten += byteLength
      this.#out += byteLength
      send(data)
    }
    return Object.assign(socket, { counts })
  }
}

interface Counts {
  bytesRead: number
  bytesWritten: number
}

interface Counted extends WebSocket {
  readonly counts: Counts
}

function opened(socket: WebSocket, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = () => {
      socket.close()
      reject(signal?.aborted === true ? signal.reason : new Error('no WebSocket is taken there'))
    }
    socket.addEventListener('open', () => resolve(), { once: true })
    socket.addEventListener('error', fail, { once: true })
    signal?.addEventListener('abort', fail, { once: true })
  })
}
