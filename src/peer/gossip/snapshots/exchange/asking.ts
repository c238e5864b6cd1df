/**
 * Sends the requests with which two peers exchange their weights. A request is repeated while the response is `wait`, and a large frame
 * (the encoded weights) is fetched in ranges, a few at a time. A partner that is known only through gossip is dialled when it is needed.
 */
import type { Clock } from '../../../../ports/clock.ts'
import type { Network, PeerId } from '../../../../ports/network.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import { reuseBytes } from '../../../../util/memory.ts'
import {
  decodeExchangeResponse,
  type ExchangeId,
  type ExchangeRequest,
  type ExchangeResponse,
  encodeExchangeRequest,
  RANGE_HEAD_BYTES,
} from '../../../../wire/exchange.ts'
import { EXCHANGE_RANGE_BYTES, MAX_EXCHANGE_RESPONSE_BYTES } from '../../../../wire/limits.ts'
import { EXCHANGE_PROTOCOL } from '../../../../wire/protocol.ts'
import { REQUEST_TIMEOUT_MS } from '../../../membership/limits.ts'
import { reachPeer } from '../../../membership/reach-peer.ts'
import type { RemotePeers } from '../../../membership/remote-peers.ts'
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
  /** The size of every parameter frame in this run. */
  readonly frameBytes: number
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal
}

/** The timeout for a whole exchange of frames of this size, in milliseconds. */
export function exchangeTimeoutMs(frameBytes: number): number {
  return EXCHANGE_BASE_MS + (2_000 * frameBytes) / EXCHANGE_BYTES_PER_SECOND
}

/**
 * How long to wait for a partner to reach the round that pairs it with us: one second, plus the time to finish its current exchange at 1
 * MiB/s.
 */
export function pairTimeoutMs(frameBytes: number): number {
  return PAIR_BASE_MS + (2_000 * frameBytes) / EXCHANGE_BYTES_PER_SECOND
}

export async function ask(ports: AskingPorts, peer: PeerId, request: ExchangeRequest): Promise<ExchangeResponse> {
  return decodeExchangeResponse(await send(ports, peer, encodeExchangeRequest(request)))
}

/**
 * Repeats `request` until the response is not `wait`, or the clock passes `untilMs`. Throws a network error, `bad_message` or `timeout`.
 */
export async function askPatiently(ports: AskingPorts, peer: PeerId, request: ExchangeRequest, untilMs: number): Promise<ExchangeResponse> {
  const bytes = encodeExchangeRequest(request)
  for (let pauseMs = WAIT_FIRST_MS; ; pauseMs = Math.min(2 * pauseMs, WAIT_LAST_MS)) {
    const answer = decodeExchangeResponse(await send(ports, peer, bytes))
    if (answer.kind !== 'wait') return answer
    if (ports.clock.now() > untilMs) throw new GrapevineError('timeout', 'peer', `Peer ${peer} kept us waiting for too long.`)
    await ports.clock.sleep(pauseMs, ports.signal)
  }
}

/**
 * Fetches the rest of the frame of exchange `id`, whose first range is `head`. Returns `head` itself if that is the whole frame. The result
 * can be recycled with `giveBack` (util/memory.ts).
 */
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
      // If the network wrote the range directly into `frame`, `bytes` is only the response's header.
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
  readonly remotes: RemotePeers
  /** Called when a peer does not respond or cannot be connected to. */
  readonly unreached: (peer: PeerId) => void
}

/**
 * Runs `work`, which sends a request to `peer`. If the peer is not connected, this dials the addresses from its heartbeat and tries once
 * more. The error `refused` means that nothing was sent.
 */
export async function reaching<T>(context: ReachingContext, peer: PeerId, work: () => Promise<T>): Promise<T> {
  try {
    return await work().catch(async (error: unknown) => {
      if (!isUnconnected(error)) throw error
      const addresses = context.remotes.get(peer)?.heartbeat?.addresses ?? []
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

/** Whether `error` means that the request was never sent, because the peer is not connected. */
export function isUnconnected(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'refused'
}
