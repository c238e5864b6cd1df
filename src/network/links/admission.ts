/**
 * Decides which connections are admitted, and tracks the connected peers. On every new connection, inbound or outbound, the two sides first
 * exchange agent versions (identify). The connection is closed unless the remote side is Grapevine with our major version. Only admitted
 * peers are listed, served and reported to `onPeer` listeners.
 */
import type { Identify } from '@libp2p/identify'
import type { Connection, IdentifyResult, Libp2p } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { NetworkErrorCode, PeerChange, PeerId, RemotePeer, TurnedAway } from '../../ports/network.ts'
import { readAddress, withPeer } from '../../util/addresses/address.ts'
import { asError, GrapevineError } from '../../util/errors.ts'
import { AGENT_VERSION } from '../../wire/protocol.ts'
import { CLOSE_TIMEOUT_MS, IDENTIFY_LATE_MS, IDENTIFY_TIMEOUT_MS, MAX_ADDRESSES_PER_PEER, TWIN_ANSWER_MS } from '../limits.ts'
import { inTime, Operation } from '../operation.ts'

/** A libp2p node whose identify runs only when it is called. */
type Identifying = Libp2p<{ identify: Identify }>

interface AdmissionOptions {
  readonly node: Identifying
  readonly clock: Clock
  readonly log: Log
  readonly self: PeerId
  readonly stopping: AbortSignal
  readonly listeners: ReadonlySet<(change: PeerChange) => void>
  /** Called for every admitted connection. */
  readonly onAdmitted: (connection: Connection, result: IdentifyResult) => void
  /** Called for a Grapevine peer that has dialled this one and is not admitted. */
  readonly onTurnedAway: (peer: PeerId, why: TurnedAway) => void
}

/** Returns null if the remote agent version is compatible with ours, and otherwise an error that says why not. */
export function judgeAgent(theirs: string | undefined, ours: string): GrapevineError<NetworkErrorCode> | null {
  const version = /^grapevine\/(\d{1,6})\.(\d{1,6})$/.exec(theirs ?? '')
  const own = /^grapevine\/(\d+)\.(\d+)$/.exec(ours)
  if (version === null) return foreign({ agent: (theirs ?? '').slice(0, 100) })
  if (version[1] === own?.[1]) return null
  const [there, here] = [`${version[1]}.${version[2]}`, `${own?.[1]}.${own?.[2]}`]
  const behind = Number(version[1]) < Number(own?.[1]) ? 'that' : 'this'
  const message = `protocol ${there} there, ${here} here; upgrade Grapevine on ${behind} machine.`
  return new GrapevineError('protocol_version', 'network', message, { there, here })
}

/** The error for a remote program that speaks libp2p but is not Grapevine. */
export function foreign(data: Readonly<Record<string, unknown>>): GrapevineError<NetworkErrorCode> {
  const message = 'The program at this address speaks libp2p but is not Grapevine; check the address.'
  return new GrapevineError('other_network', 'network', message, data)
}

interface Entry {
  /** Each connection, with the listening addresses that the peer reported on it. */
  readonly connections: Map<Connection, readonly string[]>
  readonly addresses: Set<string>
}

export class Admission {
  readonly #options: AdmissionOptions
  /** The admission result of every connection: null if it was admitted, and otherwise the reason for refusing it. */
  readonly #verdicts = new WeakMap<Connection, Promise<GrapevineError<NetworkErrorCode> | null>>()
  readonly #peers = new Map<PeerId, Entry>()
  readonly #tabs = new Set<PeerId>()

  constructor(options: AdmissionOptions) {
    this.#options = options
    this.#options.node.addEventListener('connection:open', (event) => void this.verdict(event.detail))
    this.#options.node.addEventListener('connection:close', (event) => this.#closed(event.detail))
  }

  /** Resolves once the connection is judged: null when admitted, else why it was closed. Never rejects. */
  verdict(connection: Connection): Promise<GrapevineError<NetworkErrorCode> | null> {
    let verdict = this.#verdicts.get(connection)
    if (verdict === undefined) {
      verdict = this.#judge(connection)
      this.#verdicts.set(connection, verdict)
    }
    return verdict
  }

  has(peer: PeerId): boolean {
    return this.#peers.has(peer)
  }

  /** Whether there is a connection to `peer` that does not go through a relay. */
  hasDirect(peer: PeerId): boolean {
    return this.connections(peer).some(isDirect)
  }

  connections(peer: PeerId): readonly Connection[] {
    return [...(this.#peers.get(peer)?.connections.keys() ?? [])]
  }

  /** The connected peers that have no dialable address, which are taken to be browser tabs. */
  get tabs(): ReadonlySet<PeerId> {
    return this.#tabs
  }

  peers(): readonly RemotePeer[] {
    return [...this.#peers].map(([id, entry]) => ({ id, addresses: [...entry.addresses], ...reachOf(entry) }))
  }

  directPeers(): readonly RemotePeer[] {
    return this.peers().filter(({ relayed }) => relayed !== true)
  }

  async hangUp(peer: PeerId): Promise<void> {
    await Promise.all(this.connections(peer).map((connection) => closeConnection(connection, this.#options.clock)))
  }

  async #judge(connection: Connection): Promise<GrapevineError<NetworkErrorCode> | null> {
    const operation = new Operation(this.#options.clock, this.#options.stopping)
    const startMs = this.#options.clock.now()
    operation.deadline(
      IDENTIFY_TIMEOUT_MS,
      () =>
        new GrapevineError<NetworkErrorCode>(
          'timeout',
          'network',
          `The peer at this address did not say who it is within ${IDENTIFY_TIMEOUT_MS / 1_000} s; try again, or check the address.`,
        ),
    )
    try {
      const result = await operation.race(this.#options.node.services.identify.identify(connection, { signal: operation.signal }))
      const refusal = judgeAgent(result.agentVersion, AGENT_VERSION) ?? (await this.#checkDuplicateIdentity(connection, result))
      if (refusal === null) this.#admit(connection, result)
      else await this.#refuse(connection, refusal)
      if (refusal !== null && refusal.code !== 'other_network' && connection.direction === 'inbound') {
        const why = refusal.code === 'protocol_version' ? refusal.code : 'same_identity'
        this.#options.onTurnedAway(connection.remotePeer.toString(), why)
      }
      return refusal
    } catch (error) {
      const refusal =
        operation.signal.aborted && operation.signal.reason instanceof GrapevineError
          ? operation.signal.reason
          : connection.status === 'open' && !isDisconnect(error)
            ? notGrapevine(error)
            : closedDuringIdentify(this.#options.self, this.#options.clock.now() - startMs, error)
      await this.#refuse(connection, refusal)
      return refusal
    } finally {
      operation.end()
    }
  }

  /**
   * Refuses a second process that uses the identity of a connected peer. libp2p would treat the two as one peer, and both would lose
   * messages. The first process keeps its connection unless it no longer responds. A single process that connects twice, as when both sides
   * dial, is recognised by its listening addresses.
   */
  async #checkDuplicateIdentity(connection: Connection, result: IdentifyResult): Promise<GrapevineError<NetworkErrorCode> | null> {
    const id = connection.remotePeer.toString()
    const here = new Set(result.listenAddrs.map(String))
    const isAnother = (addresses: readonly string[]) => addresses.length > 0 && !addresses.some((address) => here.has(address))
    const earlier = [...(this.#peers.get(id)?.connections ?? [])].filter(([{ status }]) => status === 'open')
    const others = earlier.filter(([, addresses]) => isAnother(addresses)).map(([other]) => other)
    if (here.size === 0 || others.length === 0) return null
    const answers = await Promise.all(others.map((other) => this.#responds(other)))
    if (answers.includes(true)) {
      return new GrapevineError('refused', 'peer', `Another process with the identity ${id} is connected already.`, { peer: id })
    }
    for (const other of others) other.abort(new Error('silent, and its peer is back'))
    // Run identify again, which makes gossipsub open a stream on the new connection. Its previous stream was on a connection that was just
    // closed.
    await this.#responds(connection)
    // Another process with this identity may have connected in the meantime.
    return this.#checkDuplicateIdentity(connection, result)
  }

  /** Runs identify again, and returns whether the remote side responds in time. Never rejects. */
  async #responds(connection: Connection): Promise<boolean> {
    const { clock, stopping, node } = this.#options
    try {
      await inTime(clock, TWIN_ANSWER_MS, [stopping], (signal) => node.services.identify.identify(connection, { signal }))
      return true
    } catch {
      return false
    }
  }

  #admit(connection: Connection, result: IdentifyResult): void {
    if (connection.status !== 'open') return
    const id = connection.remotePeer.toString()
    let entry = this.#peers.get(id)
    const isNew = entry === undefined
    if (entry === undefined) {
      entry = { connections: new Map(), addresses: new Set() }
      this.#peers.set(id, entry)
    }
    const announced = result.listenAddrs.map((address) => address.toString())
    entry.connections.set(connection, announced)
    const from = connection.remoteAddr.toString()
    // The remote address of a WebRTC link between browsers cannot be dialled, so it is not stored.
    const reached = connection.direction === 'outbound' && !('fault' in readAddress(from, 'dial')) ? [from] : []
    for (const address of [...reached, ...announced]) {
      if (entry.addresses.size >= MAX_ADDRESSES_PER_PEER) break
      entry.addresses.add(withPeer(address, id))
    }
    if (entry.addresses.size === 0) this.#tabs.add(id)
    else this.#tabs.delete(id)
    if (isNew) this.#announce({ id, state: 'connected' })
    if (isDirect(connection)) this.#closeRelayed(entry)
    this.#options.onAdmitted(connection, result)
  }

  /** Closes the relayed connections to a peer, once there is a direct one. */
  #closeRelayed({ connections }: Entry): void {
    for (const connection of connections.keys()) if (!isDirect(connection)) void closeConnection(connection, this.#options.clock)
  }

  async #refuse(connection: Connection, reason: GrapevineError): Promise<void> {
    this.#options.log.debug('connection refused', { peer: connection.remotePeer.toString(), code: reason.code })
    await closeConnection(connection, this.#options.clock)
  }

  #closed(connection: Connection): void {
    const id = connection.remotePeer.toString()
    const entry = this.#peers.get(id)
    if (entry === undefined || !entry.connections.delete(connection)) return
    const [other] = entry.connections.keys()
    if (other !== undefined) {
      // Gossipsub's stream may have been on the closed connection. Running identify makes it open a new one.
      void this.#responds(other)
      return
    }
    this.#peers.delete(id)
    this.#tabs.delete(id)
    this.#announce({ id, state: 'disconnected' })
  }

  #announce(change: PeerChange): void {
    for (const listener of [...this.#options.listeners]) {
      try {
        listener(change)
      } catch (error) {
        this.#options.log.error('a listener for peers failed', { error: String(error) })
      }
    }
  }
}

/** True if the connection does not go through a relay. libp2p sets `limits` only on relayed connections. */
export function isDirect(connection: Connection): boolean {
  return connection.limits === undefined
}

function reachOf({ connections }: Entry): Pick<RemotePeer, 'observed' | 'relayed'> {
  const direct = [...connections.keys()].find(isDirect)
  return direct === undefined ? { relayed: true } : { observed: direct.remoteAddr.toString() }
}

function isDisconnect(error: unknown): boolean {
  return (
    error instanceof Error && ['UnexpectedEOFError', 'StreamResetError', 'StreamStateError', 'ConnectionClosedError'].includes(error.name)
  )
}

/**
 * The error for a connection that the remote peer closed during identify. A peer that closed late timed out waiting for our identity. A
 * peer that closed promptly refused us.
 */
function closedDuringIdentify(self: PeerId, waitedMs: number, error: unknown): GrapevineError<NetworkErrorCode> {
  if (waitedMs >= IDENTIFY_LATE_MS) {
    return new GrapevineError(
      'timeout',
      'network',
      `The peer at this address hung up after ${Math.round(waitedMs / 1_000)} s without having heard who we are: it, or this machine, is too busy; try again in a moment.`,
      { waitedMs, cause: String(error) },
    )
  }
  return new GrapevineError(
    'not_admitted',
    'network',
    `The peer at this address closed the connection as soon as it knew who we are: it is leaving or full, or we are banned there or not on its allow-list, or another peer that runs on a copy of our data folder is connected to it already. Our peer id, for its owner: ${self}`,
    { cause: String(error) },
  )
}

function notGrapevine(error: unknown): GrapevineError<NetworkErrorCode> {
  return new GrapevineError(
    'other_network',
    'network',
    'The program at this address does not say who it is, as every Grapevine peer does; check the address.',
    {
      cause: String(error),
    },
  )
}

/** Closes a connection gracefully, or aborts it after CLOSE_TIMEOUT_MS. Never rejects. */
export async function closeConnection(connection: Connection, clock: Clock): Promise<void> {
  await inTime(clock, CLOSE_TIMEOUT_MS, [], (signal) => connection.close({ signal })).catch((error) => connection.abort(asError(error)))
}
