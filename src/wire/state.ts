/**
 * Messages of /grapevine/state/2, by which a joining peer downloads the run's shared settings (the manifest) and a snapshot of the model
 * from one source peer. Each request gets one response of at most MAX_RESPONSE_BYTES, so the joiner fetches the data in ranges.
 *
 * 1. `manifest` is repeated until the ranges add up to `totalBytes`.
 * 2. `snapshot` makes the source peer freeze a serialised copy of its model (the body), and reply with an offer that lists the chunks'
 *    digests.
 * 3. `range` is repeated until the body is complete. Each chunk is checked against its digest as soon as it has arrived.
 * 4. `done` lets the source peer discard the copy.
 *
 * A stored manifest may hold private text. Its request is answered by `private`, which names the run, unless the joiner is trusted or has
 * added a credential (credential.ts) that proves the run's secret.
 *
 * Any request may be answered by `error`. A body is identified by a digest of its length and its chunk digests. An inconsistent offer can
 * therefore be rejected, and ranges can come from any peer that holds the same body.
 *
 * Layout: one byte for the kind, then the fields, little-endian.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { joined } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { SHA256_BYTES, sha256 } from '../util/sha256.ts'
import { decodeWhole, type Reader, Writer } from './binary.ts'
import { CREDENTIAL_BYTES } from './credential.ts'
import { MAX_CHUNKS, MAX_PROGRAM_MANIFEST_BYTES, MAX_REQUEST_BYTES, MAX_RESPONSE_BYTES, RANGE_BYTES } from './limits.ts'

export type StateRequest =
  | { readonly kind: 'manifest'; readonly offset: number; readonly length: number; readonly credential?: Uint8Array }
  | { readonly kind: 'snapshot' }
  | { readonly kind: 'range'; readonly body: Uint8Array; readonly offset: number; readonly length: number }
  | { readonly kind: 'done'; readonly body: Uint8Array }

/**
 * Why a request was refused:
 * - `busy`: ask again later.
 * - `gone`: the source peer no longer holds that body.
 * - `refused`: the request is not allowed for this peer, or is out of range.
 * - `unknown_request`: the source peer's version does not know this kind of request.
 */
export type StateRefusal = 'busy' | 'gone' | 'refused' | 'unknown_request'

/** Describes a serialised model (the body) that a source peer holds ready for download. */
export interface Offer {
  /** The body's id: the `bodyDigest` of `bodyBytes` and `chunks`. */
  readonly body: Uint8Array
  readonly bodyBytes: number
  /** The SHA-256 of each chunk. Every chunk but the last has `chunkBytes(bodyBytes)` bytes. */
  readonly chunks: readonly Uint8Array[]
  /** SHA-256 of the parameters in the body. */
  readonly parameterDigest: Uint8Array
  /** The number of updates that produced the parameters. */
  readonly version: number
  readonly steps: number
  /** The environment steps that the model has learned from, including other peers'. */
  readonly learnedSteps: number
}

export type StateResponse =
  | { readonly kind: 'manifest'; readonly totalBytes: number; readonly bytes: Uint8Array }
  | { readonly kind: 'offer'; readonly offer: Offer }
  | { readonly kind: 'range'; readonly bytes: Uint8Array }
  | { readonly kind: 'done' }
  | { readonly kind: 'private'; readonly run: Uint8Array }
  | { readonly kind: 'error'; readonly code: StateRefusal }

const MANIFEST = 1
const SNAPSHOT = 2
const RANGE = 3
const DONE = 4
const PRIVATE = 5
const ERROR = 255

const REFUSALS: readonly StateRefusal[] = ['busy', 'gone', 'refused', 'unknown_request']

/** The chunk size of a body: the smallest multiple of RANGE_BYTES that gives at most MAX_CHUNKS chunks. */
export function chunkBytes(bodyBytes: number): number {
  return RANGE_BYTES * Math.max(1, Math.ceil(bodyBytes / (RANGE_BYTES * MAX_CHUNKS)))
}

/** The id of a body: the SHA-256 of its length (8 bytes) and the digests of its chunks. */
export function bodyDigest(bodyBytes: number, chunks: readonly Uint8Array[]): Uint8Array {
  const writer = new Writer(8 + chunks.length * SHA256_BYTES)
  writer.u53(bodyBytes)
  for (const chunk of chunks) writer.set(chunk)
  return sha256(writer.bytes)
}

export function encodeStateRequest(request: StateRequest): Uint8Array {
  if (request.kind === 'snapshot') return Uint8Array.of(SNAPSHOT)
  if (request.kind === 'done') return joined([Uint8Array.of(DONE), request.body])
  const writer = new Writer(request.kind === 'manifest' ? 9 : 13 + SHA256_BYTES)
  if (request.kind === 'manifest') {
    writer.u8(MANIFEST)
    writer.u32(request.offset)
  } else {
    writer.u8(RANGE)
    writer.set(request.body)
    writer.u53(request.offset)
  }
  writer.u32(request.length)
  return request.kind === 'manifest' && request.credential ? joined([writer.bytes, request.credential]) : writer.bytes
}

/**
 * Throws `unknown_request` for a request kind from a later version, and `bad_message` (the sender's fault) for anything malformed. A
 * requested length must be in [1, RANGE_BYTES].
 */
export function decodeStateRequest(bytes: Uint8Array): StateRequest {
  const request = decodeWhole(bytes, 'a request', MAX_REQUEST_BYTES, badMessage, readRequest)
  if ('length' in request && (request.length < 1 || request.length > RANGE_BYTES)) {
    throw badMessage(`a range of ${request.length} bytes is not between 1 and ${RANGE_BYTES}`)
  }
  return request
}

function readRequest(kind: number, reader: Reader): StateRequest | null {
  if (kind === MANIFEST) {
    const range = { kind: 'manifest', offset: reader.u32(), length: reader.u32() } as const
    return reader.remaining === CREDENTIAL_BYTES ? { ...range, credential: reader.bytes(CREDENTIAL_BYTES).slice() } : range
  }
  if (kind === SNAPSHOT) return { kind: 'snapshot' }
  if (kind === RANGE) return { kind: 'range', body: reader.bytes(SHA256_BYTES).slice(), offset: reader.u53(), length: reader.u32() }
  if (kind === DONE) return { kind: 'done', body: reader.bytes(SHA256_BYTES).slice() }
  return null
}

export function encodeStateResponse(response: StateResponse): Uint8Array {
  if (response.kind === 'offer') return encodeOffer(response.offer)
  if (response.kind === 'range') return joined([Uint8Array.of(RANGE), response.bytes])
  if (response.kind === 'done') return Uint8Array.of(DONE)
  if (response.kind === 'private') return joined([Uint8Array.of(PRIVATE), response.run])
  if (response.kind === 'error') return Uint8Array.of(ERROR, REFUSALS.indexOf(response.code))
  const writer = new Writer(5 + response.bytes.length)
  writer.u8(MANIFEST)
  writer.u32(response.totalBytes)
  writer.set(response.bytes)
  return writer.bytes
}

/** Throws `bad_message` (the sender's fault) for a malformed response, including an offer whose chunk digests do not match its body id. */
export function decodeStateResponse(bytes: Uint8Array): StateResponse {
  return decodeWhole(bytes, 'an answer', MAX_RESPONSE_BYTES, badMessage, readResponse)
}

function readResponse(kind: number, reader: Reader): StateResponse | null {
  if (kind === MANIFEST) {
    const totalBytes = reader.u32()
    if (totalBytes > MAX_PROGRAM_MANIFEST_BYTES)
      throw badMessage(`a manifest of ${totalBytes} bytes is over the limit of ${MAX_PROGRAM_MANIFEST_BYTES}`)
    return { kind: 'manifest', totalBytes, bytes: reader.bytes(reader.remaining).slice() }
  }
  if (kind === SNAPSHOT) return { kind: 'offer', offer: readOffer(reader) }
  if (kind === RANGE) return { kind: 'range', bytes: reader.bytes(reader.remaining).slice() }
  if (kind === DONE) return { kind: 'done' }
  if (kind === PRIVATE) return { kind: 'private', run: reader.bytes(SHA256_BYTES).slice() }
  if (kind !== ERROR) return null
  const code = REFUSALS[reader.u8()]
  // An unknown error code, from a later version, is treated as `refused`.
  return { kind: 'error', code: code ?? 'refused' }
}

const OFFER_BYTES = 4 * 8 + 2 * SHA256_BYTES + 4

function encodeOffer(offer: Offer): Uint8Array {
  const writer = new Writer(1 + OFFER_BYTES + offer.chunks.length * SHA256_BYTES)
  writer.u8(SNAPSHOT)
  writer.set(offer.body)
  writer.u53(offer.bodyBytes)
  writer.set(offer.parameterDigest)
  for (const value of [offer.version, offer.steps, offer.learnedSteps]) writer.u53(value)
  writer.u32(offer.chunks.length)
  for (const chunk of offer.chunks) writer.set(chunk)
  return writer.bytes
}

function readOffer(reader: Reader): Offer {
  const body = reader.bytes(SHA256_BYTES).slice()
  const bodyBytes = reader.u53()
  const parameterDigest = reader.bytes(SHA256_BYTES).slice()
  const version = reader.u53()
  const steps = reader.u53()
  const learnedSteps = reader.u53()
  const length = reader.u32()
  if (length > MAX_CHUNKS || length !== Math.ceil(bodyBytes / chunkBytes(bodyBytes))) {
    throw badMessage(`an offer has ${length} chunks for a body of ${bodyBytes} bytes`)
  }
  if (length * SHA256_BYTES > reader.remaining) throw badMessage('an offer ends within its chunk digests')
  const chunks = Array.from({ length }, () => reader.bytes(SHA256_BYTES).slice())
  if (!equalBytes(bodyDigest(bodyBytes, chunks), body)) throw badMessage('the digests of an offer contradict each other')
  return { body, bodyBytes, chunks, parameterDigest, version, steps, learnedSteps }
}

function badMessage(problem: string): GrapevineError {
  return new GrapevineError('bad_message', 'peer', `A message about the run's state was refused: ${problem}.`)
}
