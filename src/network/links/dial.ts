/**
 * Dials an address and finds out which peer is there; the address need not include a peer id. Every failure has a message for the user. A
 * direct dial takes at most DIAL_TIMEOUT_MS, plus either PROBE_TIMEOUT_MS or IDENTIFY_TIMEOUT_MS. A relayed one first dials the relay, and
 * so can take twice as long.
 */

import type { Connection, Libp2p } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import type { Clock } from '../../ports/clock.ts'
import type { NetworkErrorCode, PeerId } from '../../ports/network.ts'
import { readAddress } from '../../util/addresses/address.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { setLatest } from '../../util/latest.ts'
import { DIAL_TIMEOUT_MS, MAX_CONNECTIONS } from '../limits.ts'
import { ForeignIdentityError, UnwelcomeError } from '../node.ts'
import { Operation } from '../operation.ts'
import { TransportDialError } from '../streams/transport.ts'
import { type Admission, closeConnection, foreign, isDirect } from './admission.ts'
import { languageAt, NONCE_BYTES } from './probe.ts'

export interface Dialer {
  readonly node: Libp2p
  readonly self: PeerId
  readonly clock: Clock
  /** Lists the connected peers, and checks that each new connection leads to a compatible Grapevine. */
  readonly admission: Admission
  readonly stopping: AbortSignal
  /** Whether this peer belongs to a private swarm. */
  readonly hasKey: boolean
  /** False for a peer that is banned here, or is not on the allow-list. */
  readonly admits: (peer: PeerId) => boolean
  /** The peer that was found at each address, so that dialling a connected peer by an address without its id costs nothing. */
  readonly found: Map<string, PeerId>
}

/**
 * Connects to the address `text`, and returns the id of the peer there. Throws GrapevineError with a NetworkErrorCode, or the reason of
 * `signal`.
 */
export async function dial(dialer: Dialer, text: string, signal: AbortSignal): Promise<PeerId> {
  const address = readAddress(text, 'dial')
  if ('fault' in address) throw malformed(text, address.fault)
  const { target, peer } = address
  if (peer === dialer.self) throw selfError(text)
  if (peer !== null && !dialer.admits(peer)) throw unwelcome(text)
  const likely = peer ?? dialer.found.get(target)
  const isConnected = (id: PeerId) => (address.relay === undefined ? dialer.admission.hasDirect(id) : dialer.admission.has(id))
  if (likely !== undefined && isConnected(likely)) return likely
  const before = new Set(dialer.node.getConnections())
  if (before.size >= MAX_CONNECTIONS) {
    const message = `${text} was not dialled: this peer has its ${MAX_CONNECTIONS} connections already.`
    throw new GrapevineError<NetworkErrorCode>('refused', 'local', message, { address: text })
  }
  if (address.relay !== undefined) await reachRelay(dialer, address.relay, text, signal)
  const operation = new Operation(dialer.clock, signal, dialer.stopping)
  const deadline = operation.deadline(DIAL_TIMEOUT_MS, () => silentError(text))
  try {
    const connection =
      address.relay === undefined
        ? await connect(dialer, target, operation, (error) => explain(error, text, dialer.hasKey)).catch((error: unknown) =>
            diagnoseFailure(dialer, target, text, signal, error),
          )
        : await connect(dialer, `${target}/p2p/${peer}`, operation, (error) => relayError(error, text))
    deadline.cancel()
    const found = connection.remotePeer.toString()
    if (peer !== null && found !== peer) {
      if (!before.has(connection)) await closeConnection(connection, dialer.clock)
      throw new GrapevineError<NetworkErrorCode>(
        'wrong_peer',
        'network',
        `${target} is answered by peer ${found}, not by ${peer}: the peer meant has probably moved or has a new identity.`,
        { found },
      )
    }
    const other = before.has(connection) ? undefined : existingConnection(connection, dialer, before)
    if (other !== undefined) await closeConnection(connection, dialer.clock)
    const refusal = await operation.race(dialer.admission.verdict(other ?? connection))
    if (refusal !== null) throw refusal
    if (address.relay === undefined) setLatest(dialer.found, target, found, MAX_CONNECTIONS)
    return found
  } finally {
    operation.end()
  }
}

/**
 * Returns an open connection that makes the new `connection` redundant: one from before this dial, or an earlier concurrent dial of ours to
 * the same peer. A concurrent inbound connection does not count, because if both sides dialled at once, each would close its own and none
 * would remain. A relayed connection never replaces a direct one.
 */
function existingConnection(connection: Connection, { node, admission }: Dialer, before: ReadonlySet<Connection>): Connection | undefined {
  const all = node.getConnections(connection.remotePeer)
  const ours = all.slice(0, all.indexOf(connection)).filter(({ direction }) => direction === 'outbound')
  const others = [...admission.connections(connection.remotePeer.toString()).filter((older) => before.has(older)), ...ours]
  return others.find((other) => other.status === 'open' && (isDirect(other) || !isDirect(connection)))
}

async function reachRelay(dialer: Dialer, relay: string, text: string, signal: AbortSignal): Promise<void> {
  try {
    await dial(dialer, relay, signal)
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    const message = `The relay of ${text} was not reached: ${error.message}`
    throw new GrapevineError(error.code as NetworkErrorCode, error.fault, message, { ...error.data, address: text })
  }
}

/** The error for a relay that was reached but could not connect us to the peer behind it. */
function relayError(error: unknown, text: string): GrapevineError<NetworkErrorCode> {
  const cause = String(error)
  const name = error instanceof Error ? error.name : ''
  const why =
    name === 'UnsupportedProtocolError'
      ? `the peer there is no relay (one is started with ${flag('relay', true)})`
      : cause.includes('NO_RESERVATION')
        ? 'the target peer has no reservation there: it is gone, or has moved to another relay'
        : cause.includes('PERMISSION_DENIED')
          ? 'the relay does not let these two meet'
          : 'the peer behind it did not answer'
  const message = `${text} was not reached, although its relay was: ${why}; ask for another address.`
  return new GrapevineError('refused', 'network', message, { address: text, cause: cause.slice(0, 300) })
}

async function connect(dialer: Dialer, target: string, operation: Operation, explained: (error: unknown) => Error): Promise<Connection> {
  try {
    // A direct target is dialled without its peer id. With a wrong id, libp2p would only say that the handshake failed, and not which peer
    // answered.
    return await operation.race(dialer.node.dial(multiaddr(target), { signal: operation.signal }))
  } catch (error) {
    if (operation.signal.aborted) throw operation.signal.reason
    throw explained(error)
  }
}

/**
 * Always throws. If `error` does not explain why the dial failed, this probes the address, and reports another protocol or a swarm key
 * mismatch instead.
 */
async function diagnoseFailure(dialer: Dialer, target: string, text: string, signal: AbortSignal, error: unknown): Promise<never> {
  const isUnexplained = error instanceof GrapevineError && (error.code === 'timeout' || error.data.heardBytes !== undefined)
  if (!isUnexplained || signal.aborted || dialer.stopping.aborted) throw error
  const protocol = await languageAt(target, dialer.clock, signal, dialer.stopping)
  if (protocol !== 'silent' && dialer.hasKey) throw keyError(text, protocol === 'libp2p' ? PUBLIC : ANOTHER_KEY, error.data)
  if (protocol === 'private') throw keyError(text, PRIVATE, error.data)
  throw protocol === 'other' ? otherNetwork(text, error.data) : error
}

/** Turns a failed dial into an error for the user, based on how far the connection got. Exported for its test. */
export function explain(error: unknown, text: string, hasKey: boolean): GrapevineError<NetworkErrorCode> {
  const failure = error instanceof TransportDialError ? error : null
  const cause = failure?.cause ?? error
  const name = cause instanceof Error ? cause.name : ''
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : name
  const data = { address: text, cause: String(cause).slice(0, 300) }
  if (name === 'InvalidPeerIdError') return selfError(text)
  if (cause instanceof UnwelcomeError) return unwelcome(text)
  if (cause instanceof ForeignIdentityError) return foreign({ cause: name })
  if (name === 'TimeoutError' || name === 'AbortError' || code === 'ETIMEDOUT') return silentError(text)
  if (failure === null) {
    return new GrapevineError('refused', 'network', `${text} could not be dialled (${code || 'unknown reason'}).`, data)
  }
  // A peer with no free connection slots resets the connection before it sends anything.
  if (failure.heard === 0 || (failure.heard === null && code === 'ECONNRESET')) {
    return new GrapevineError(
      'refused',
      'network',
      `${text} accepted the connection and closed it without an answer: it is full, or it is not Grapevine.`,
      { ...data, heardBytes: 0 },
    )
  }
  // `heard` counts the bytes received, and is null if no TCP connection was made.
  if (failure.heard === null) {
    const why =
      code === 'ENOTFOUND' || code === 'EAI_AGAIN'
        ? 'no machine has this name'
        : code === 'ECONNREFUSED'
          ? 'nobody listens there'
          : `the machine cannot be reached (${code || 'unknown reason'})`
    return new GrapevineError(
      'refused',
      'network',
      `${text} refused the connection: ${why}. Is the other peer running, and is the address right?`,
      data,
    )
  }
  // A peer of a private swarm first sends a random nonce of NONCE_BYTES.
  if (hasKey && failure.heard >= NONCE_BYTES) return keyError(text, ANOTHER_KEY, data)
  return otherNetwork(text, failure.heard === NONCE_BYTES ? { ...data, heardBytes: NONCE_BYTES } : data)
}

const PRIVATE = `belongs to a private swarm: get the key of that swarm from its owner (${flag('swarm-key', 'FILE')}), or an invitation made with grapevine invite --with-key`
const ANOTHER_KEY = 'does not understand us: its swarm has another key than the one given here, or it is no Grapevine peer at all'
const PUBLIC = `belongs to a swarm without a key: leave out ${flag('swarm-key')}`

function keyError(text: string, what: string, data: Readonly<Record<string, unknown>>): GrapevineError<NetworkErrorCode> {
  return new GrapevineError('swarm_key', 'network', `The peer at ${text} ${what}.`, data)
}

/** The error for dialling a peer that this side does not admit. */
function unwelcome(text: string): GrapevineError<NetworkErrorCode> {
  const message = `The peer at ${text} is banned here or not on the allow-list given here; see grapevine peers, or add its id to that list.`
  return new GrapevineError('unwelcome', 'network', message, { address: text })
}

function otherNetwork(text: string, data: Readonly<Record<string, unknown>>): GrapevineError<NetworkErrorCode> {
  return new GrapevineError('other_network', 'network', `The program at ${text} does not speak libp2p; check the address and the port.`, {
    ...data,
    inHandshake: true,
  })
}

function malformed(text: string, fault: string): GrapevineError<NetworkErrorCode> {
  const message = `"${text}" is no address to dial: ${fault}${fault.endsWith('?') ? '' : '.'}`
  return new GrapevineError('malformed', 'local', message, { address: text })
}

function silentError(text: string): GrapevineError<NetworkErrorCode> {
  return new GrapevineError(
    'timeout',
    'network',
    `${text} did not answer within ${DIAL_TIMEOUT_MS / 1_000} s; check the address and any firewall between.`,
    {
      address: text,
    },
  )
}

function selfError(text: string): GrapevineError<NetworkErrorCode> {
  return new GrapevineError(
    'self',
    'local',
    `${text} is this very peer, or one that runs with a copy of its data folder: give the address of another one, or a folder of its own (${flag('data-dir')}).`,
    { address: text },
  )
}
