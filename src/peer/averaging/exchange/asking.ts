/**
 * Requests of the exchange protocol: one question and its answer, again while the answer is `wait`; and whole frames, pulled in ranges,
 * a few at a time. Partners that this peer is not connected to yet, as it heard of them through others, are dialled when they are needed.
 */
import type { Clock } from '../../../ports/clock.ts'
import type { Network, PeerId } from '../../../ports/network.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { reuseBytes } from '../../../util/memory.ts'
import {
  decodeExchangeResponse,
  type ExchangeId,
  type ExchangeRequest,
  type ExchangeResponse,
  encodeExchangeRequest,
  RANGE_HEAD_BYTES,
} from '../../../wire/exchange.ts'
import { EXCHANGE_RANGE_BYTES, MAX_EXCHANGE_RESPONSE_BYTES } from '../../../wire/limits.ts'
import { EXCHANGE_PROTOCOL } from '../../../wire/protocol.ts'
import type { Authors } from '../../membership/authors.ts'
import { REQUEST_TIMEOUT_MS } from '../../membership/limits.ts'
import { reachPeer } from '../../membership/reach-peer.ts'
import {
  EXCHANGE_BASE_MS,
  EXCHANGE_BYTES_PER_SECOND,
  FRAME_BYTES_PER_WORK_SECOND,
  PAIR_BASE_MS,
  RANGES_AT_ONCE,
  WAIT_FIRST_MS,
  WAIT_LAST_MS,
} from './limits.ts'

export interface AskingPorts {
  readonly network: Network
  readonly clock: Clock
  /** Of each frame of the run. */
  readonly frameBytes: number
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal
}

/** Time for a whole exchange of frames of so many bytes, in milliseconds. */
export function exchangeTimeoutMs(frameBytes: number): number {
  return EXCHANGE_BASE_MS + (2_000 * frameBytes) / EXCHANGE_BYTES_PER_SECOND
}

/** Time for a partner to come to the round that brings both together: the exchange that it may be in, at 1 MiB/s, and a second. */
export function pairTimeoutMs(frameBytes: number): number {
  return PAIR_BASE_MS + (2_000 * frameBytes) / EXCHANGE_BYTES_PER_SECOND
}

export async function ask(ports: AskingPorts, peer: PeerId, request: ExchangeRequest): Promise<ExchangeResponse> {
  return decodeExchangeResponse(await send(ports, peer, encodeExchangeRequest(request)))
}

/** Until the answer is another than `wait`, or `untilMs` on the clock. Throws a network failure, `bad_message`, or `timeout`. */
export async function askPatiently(ports: AskingPorts, peer: PeerId, request: ExchangeRequest, untilMs: number): Promise<ExchangeResponse> {
  const bytes = encodeExchangeRequest(request)
  for (let pauseMs = WAIT_FIRST_MS; ; pauseMs = Math.min(2 * pauseMs, WAIT_LAST_MS)) {
    const answer = decodeExchangeResponse(await send(ports, peer, bytes))
    if (answer.kind !== 'wait') return answer
    if (ports.clock.now() > untilMs) throw new GrapevineError('timeout', 'peer', `Peer ${peer} kept us waiting for too long.`)
    await ports.clock.sleep(pauseMs, ports.signal)
  }
}

/** The whole frame of exchange `id`, of which `head` came already: itself where that is all. May be given back (util/memory.ts). */
export async function pullFrame(
  ports: AskingPorts,
  peer: PeerId,
  id: ExchangeId,
  head: Uint8Array,
  frameBytes: number,
  wanted: () => boolean,
): Promise<Uint8Array> {
  if (head.length === frameBytes) return head
  const frame = reuseBytes(frameBytes)
  frame.set(head)
  let next = head.length
  const untilMs = ports.clock.now() + exchangeTimeoutMs(frameBytes)
  const pull = async () => {
    while (next < frameBytes) {
      const offset = next
      const length = Math.min(EXCHANGE_RANGE_BYTES, frameBytes - offset)
      next += length
      const [kind, range] = [new Uint8Array(RANGE_HEAD_BYTES), frame.subarray(offset, offset + length)]
      const bytes = await send(ports, peer, encodeExchangeRequest({ kind: 'range', id, offset, length }), [kind, range])
      // A range that is where it belongs left its head here.
      const answer = decodeExchangeResponse(bytes)
      if (answer.kind !== 'range') throw unexpected(peer)
      if (bytes !== kind) {
        if (answer.bytes.length !== length) throw unexpected(peer)
        range.set(answer.bytes)
      }
      if (!wanted() || ports.clock.now() > untilMs)
        throw new GrapevineError('stalled', 'peer', `Peer ${peer} sent its snapshot too slowly.`)
    }
  }
  await Promise.all(Array.from({ length: RANGES_AT_ONCE }, pull))
  return frame
}

function unexpected(peer: PeerId): GrapevineError {
  return new GrapevineError('bad_message', 'peer', `Peer ${peer} answered with something else than it was asked for.`)
}

function send(ports: AskingPorts, peer: PeerId, body: Uint8Array, into: readonly Uint8Array[] = []): Promise<Uint8Array> {
  const { network, signal, frameBytes } = ports
  const workMs = 1_000 * Math.floor(frameBytes / FRAME_BYTES_PER_WORK_SECOND)
  return network.request(peer, EXCHANGE_PROTOCOL, body, {
    into,
    maxResponseBytes: MAX_EXCHANGE_RESPONSE_BYTES,
    timeoutMs: REQUEST_TIMEOUT_MS + workMs,
    workMs,
    signal,
  })
}

interface ReachingContext extends AskingPorts {
  readonly authors: Authors
  /** Told of a peer that did not answer, or could not be connected to. */
  readonly unreached: (peer: PeerId) => void
}

/** Runs `work` on a connection to `peer`; where there is none, dials the addresses that its beacons tell, once. Throws `refused` where nothing was sent. */
export async function reaching<T>(context: ReachingContext, peer: PeerId, work: () => Promise<T>): Promise<T> {
  try {
    return await work().catch(async (error: unknown) => {
      if (!isUnconnected(error)) throw error
      const addresses = context.authors.get(peer)?.beacon?.addresses ?? []
      if (addresses.length === 0) throw error
      await reachPeer(context, addresses).catch(() => {
        throw error
      })
      return work()
    })
  } catch (error) {
    if (!context.signal.aborted && (isUnconnected(error) || isUnanswered(error))) context.unreached(peer)
    throw error
  }
}

function isUnanswered(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'timeout' && error.fault === 'network'
}

/** Is this the failure of a request that never left? */
export function isUnconnected(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'refused'
}
