/**
 * The joining peer's side of /grapevine/state/2. It reads another peer's manifest and downloads a fixed copy of its weights (a snapshot),
 * verifying each chunk on arrival. A dishonest or failing peer causes a GrapevineError within a deadline, and unverified data is never
 * returned. The source peer first sends an offer, with the size and digests of the encoded snapshot (the body). The joiner then requests
 * the body in byte ranges.
 *
 * In an offer or a request, the field `body` is the digest that identifies the body.
 */

import { pipe } from 'it-pipe'
import { equals as equalBytes } from 'uint8arrays/equals'
import { toString as encodeText } from 'uint8arrays/to-string'
import type { Clock } from '../../ports/clock.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { joined } from '../../util/bytes.ts'
import { GrapevineError } from '../../util/errors.ts'
import { sha256 } from '../../util/sha256.ts'
import { MAX_RESPONSE_BYTES, PROGRESS_BYTES, PROGRESS_MS, RANGE_BYTES } from '../../wire/limits.ts'
import { STATE_PROTOCOL } from '../../wire/protocol.ts'
import { chunkBytes, decodeStateResponse, encodeStateRequest, type Offer, type StateRequest, type StateResponse } from '../../wire/state.ts'
import { REQUEST_TIMEOUT_MS } from '../membership/limits.ts'
import {
  BUSY_RETRY_MS,
  DOWNLOAD_BASE_MS,
  DOWNLOAD_BYTES_PER_SECOND,
  FREEZE_BYTES_PER_SECOND,
  MOST_RANGES_AT_ONCE,
  QUICK_RANGE_MS,
  QUICK_RANGES,
  REPLICA_OVERHEAD_BYTES,
  RESET_RETRIES,
} from './limits.ts'

export interface DownloadPorts {
  readonly network: Network
  readonly clock: Clock
  /** The protocol to use instead of /grapevine/state/2. It must use the same messages. */
  readonly protocol?: string
}

/** Downloads the encoded manifest from `peer`. Throws `private_manifest`, with the `run`'s id, if that needs a `credential` with its secret. */
export async function downloadManifest(
  ports: DownloadPorts,
  peer: PeerId,
  signal: AbortSignal,
  credential?: Uint8Array,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  let received = 0
  for (;;) {
    const answer = await ask(
      ports,
      peer,
      { kind: 'manifest', offset: received, length: RANGE_BYTES, ...(credential && { credential }) },
      signal,
    )
    if (answer.kind === 'private') throw privateManifest(peer, encodeText(answer.run, 'base16'))
    if (answer.kind !== 'manifest' || answer.bytes.length === 0) throw unexpected(peer, answer)
    parts.push(answer.bytes)
    received += answer.bytes.length
    if (received === answer.totalBytes) return joined(parts)
    if (received > answer.totalBytes) throw unexpected(peer, answer)
  }
}

/**
 * The milliseconds that a source peer may need to copy and hash a snapshot. Every deadline that waits for an offer is extended by this
 * much.
 */
export function freezeMs(maxBodyBytes: number): number {
  return Math.floor((1_000 * Math.max(0, maxBodyBytes - REPLICA_OVERHEAD_BYTES)) / FREEZE_BYTES_PER_SECOND)
}

/**
 * Asks a source peer to offer a snapshot of at most `maxBodyBytes`, a bound derived from the manifest. Throws `busy` if the peer is still
 * serving others after `patienceMs`. By default, it retries until `signal` aborts.
 */
export async function requestOffer(
  ports: DownloadPorts,
  peer: PeerId,
  maxBodyBytes: number,
  signal: AbortSignal,
  patienceMs = Number.POSITIVE_INFINITY,
): Promise<Offer> {
  const untilMs = ports.clock.now() + patienceMs
  for (;;) {
    try {
      return await askForOffer(ports, peer, encodeStateRequest({ kind: 'snapshot' }), maxBodyBytes, signal)
    } catch (error) {
      if (!(error instanceof GrapevineError && error.code === 'busy')) throw error
    }
    if (ports.clock.now() >= untilMs) throw new GrapevineError('busy', 'peer', `Peer ${peer} serves others.`)
    await ports.clock.sleep(BUSY_RETRY_MS, signal)
  }
}

/** Sends `request` and returns the offer in the response. Throws the peer's refusal code, or `too_large`. */
export async function askForOffer(
  ports: DownloadPorts,
  peer: PeerId,
  request: Uint8Array,
  maxBodyBytes: number,
  signal: AbortSignal,
): Promise<Offer> {
  const answer = await ask(ports, peer, request, signal, freezeMs(maxBodyBytes))
  if (answer.kind !== 'offer') throw unexpected(peer, answer)
  if (answer.offer.bodyBytes <= maxBodyBytes) return answer.offer
  const message = `Peer ${peer} offers a snapshot of ${answer.offer.bodyBytes} bytes where the model needs at most ${maxBodyBytes}.`
  throw new GrapevineError('too_large', 'peer', message)
}

/** Downloads and verifies the body of `offer`, and then tells the source peer that it can discard its copy. */
export async function downloadBody(ports: DownloadPorts, peer: PeerId, offer: Offer, signal: AbortSignal): Promise<Uint8Array> {
  const overdue = new AbortController()
  const giveUp = (what: string) => () => overdue.abort(new GrapevineError('timeout', 'peer', `Peer ${peer} ${what}.`))
  const limitMs = DOWNLOAD_BASE_MS + (1_000 * offer.bodyBytes) / DOWNLOAD_BYTES_PER_SECOND
  const cancel = ports.clock.after(limitMs, giveUp(`took longer than ${Math.round(limitMs / 1_000)} s to send its snapshot`))
  // Allow extra time, because the source peer keeps processing its own model meanwhile and cannot respond during each pass over it.
  const progress = new Progress(
    ports.clock,
    PROGRESS_MS + freezeMs(offer.bodyBytes),
    giveUp('sent its snapshot at less than 64 KiB a second'),
  )
  try {
    const deadline = AbortSignal.any([signal, overdue.signal])
    const body = new Uint8Array(offer.bodyBytes)
    await pipe(
      pullRanges(ports, peer, offer, deadline, progress),
      (ranges) => wholeChunks(ranges, offer),
      (chunks) => verified(chunks, offer, peer),
      async (chunks) => {
        let offset = 0
        for await (const chunk of chunks) {
          body.set(chunk, offset)
          offset += chunk.length
        }
      },
    )
    await ask(ports, peer, { kind: 'done', body: offer.body }, deadline, freezeMs(offer.bodyBytes))
    return body
  } finally {
    cancel()
    progress.end()
    // Ends the requests that are still under way.
    overdue.abort()
  }
}

/** Calls `onStalled` if fewer than PROGRESS_BYTES arrive within `ms`. */
class Progress {
  readonly #clock: Clock
  readonly #ms: number
  readonly #onStalled: () => void
  #missing = PROGRESS_BYTES
  #cancel: () => void

  constructor(clock: Clock, ms: number, onStalled: () => void) {
    this.#ms = ms
    this.#clock = clock
    this.#onStalled = onStalled
    this.#cancel = clock.after(ms, onStalled)
  }

  took(bytes: number): void {
    this.#missing -= bytes
    if (this.#missing > 0) return
    this.#missing = PROGRESS_BYTES
    this.#cancel()
    this.#cancel = this.#clock.after(this.#ms, this.#onStalled)
  }

  end(): void {
    this.#cancel()
  }
}

/**
 * Yields the body's ranges in order. It starts with one request at a time, and adds more while responses are fast, so that a slow link is
 * never flooded.
 */
async function* pullRanges(
  ports: DownloadPorts,
  peer: PeerId,
  offer: Offer,
  signal: AbortSignal,
  progress: Progress,
): AsyncGenerator<Uint8Array> {
  const asked: { readonly atMs: number; readonly range: Promise<Uint8Array> }[] = []
  let [offset, atOnce, quick] = [0, 1, 0]
  while (offset < offer.bodyBytes || asked.length > 0) {
    for (; offset < offer.bodyBytes && asked.length < atOnce; offset += RANGE_BYTES) {
      const range = pullRange(ports, peer, offer, offset, signal)
      // Avoids an unhandled rejection: this promise is never awaited if an earlier range fails.
      range.catch(() => undefined)
      asked.push({ atMs: ports.clock.now(), range })
    }
    const { atMs, range } = asked.shift()!
    const bytes = await range
    if (ports.clock.now() - atMs >= QUICK_RANGE_MS) [atOnce, quick] = [Math.ceil(atOnce / 2), 0]
    else if (++quick % QUICK_RANGES === 0) atOnce = Math.min(MOST_RANGES_AT_ONCE, atOnce + 1)
    progress.took(bytes.length)
    yield bytes
  }
}

async function pullRange(ports: DownloadPorts, peer: PeerId, offer: Offer, offset: number, signal: AbortSignal): Promise<Uint8Array> {
  const length = Math.min(RANGE_BYTES, offer.bodyBytes - offset)
  for (let retries = RESET_RETRIES; ; retries--) {
    try {
      const answer = await ask(ports, peer, { kind: 'range', body: offer.body, offset, length }, signal, freezeMs(offer.bodyBytes))
      if (answer.kind !== 'range' || answer.bytes.length !== length) throw unexpected(peer, answer)
      return answer.bytes
    } catch (error) {
      if (retries === 0 || !(error instanceof GrapevineError && error.code === 'reset')) throw error
    }
  }
}

/** Joins ranges into chunks. A chunk consists of one or more whole ranges, and the last chunk may be shorter. */
async function* wholeChunks(ranges: AsyncIterable<Uint8Array>, offer: Offer): AsyncGenerator<Uint8Array> {
  const size = chunkBytes(offer.bodyBytes)
  let parts: Uint8Array[] = []
  let gathered = 0
  let total = 0
  for await (const range of ranges) {
    parts.push(range)
    gathered += range.length
    total += range.length
    if (gathered < size && total < offer.bodyBytes) continue
    yield joined(parts)
    parts = []
    gathered = 0
  }
}

async function* verified(chunks: AsyncIterable<Uint8Array>, offer: Offer, peer: PeerId): AsyncGenerator<Uint8Array> {
  let index = 0
  for await (const chunk of chunks) {
    const digest = offer.chunks[index++]
    if (digest === undefined || !equalBytes(sha256(chunk), digest)) {
      throw new GrapevineError('bad_digest', 'peer', `Peer ${peer} sent bytes of its snapshot that do not match their digest.`)
    }
    yield chunk
  }
}

/** Sends one request. `workMs` is the extra time that the source peer may compute before it answers. */
async function ask(
  ports: DownloadPorts,
  peer: PeerId,
  request: StateRequest | Uint8Array,
  signal: AbortSignal,
  workMs = 0,
): Promise<StateResponse> {
  const body = request instanceof Uint8Array ? request : encodeStateRequest(request)
  const bytes = await ports.network.request(peer, ports.protocol ?? STATE_PROTOCOL, body, {
    maxResponseBytes: MAX_RESPONSE_BYTES,
    timeoutMs: REQUEST_TIMEOUT_MS + workMs,
    workMs,
    signal,
  })
  return decodeStateResponse(bytes)
}

function privateManifest(peer: PeerId, run: string): GrapevineError {
  const message = `Peer ${peer} admits no guests, because the manifest of its run holds private arguments of the environment; join with the invite token that grapevine invite prints there, or ask for a new run that begins with its weights.`
  return new GrapevineError('private_manifest', 'peer', message, { run })
}

/** The id of the run whose manifest was refused with `error`, or null for any other error. */
export function privateRunOf(error: unknown): string | null {
  return error instanceof GrapevineError && error.code === 'private_manifest' ? String(error.data.run) : null
}

function unexpected(peer: PeerId, answer: StateResponse): GrapevineError {
  if (answer.kind === 'error') {
    return new GrapevineError(answer.code, 'peer', `Peer ${peer} refused to send its state (${answer.code}).`)
  }
  return new GrapevineError('bad_message', 'peer', `Peer ${peer} answered with something else than it was asked for.`)
}
