/**
 * Messages of /grapevine/exchange/2, by which two peers swap their model parameters, encoded as frames (frame.ts). Each then moves its
 * parameters by half the difference. Either both do so or neither does, unless the initiator never learns the result. Each request gets one
 * response. A message carries at most RANGE_BYTES of a frame at first; the receiver of a larger frame fetches the rest in ranges of up to
 * EXCHANGE_RANGE_BYTES.
 *
 * 1. `open` offers the initiator's frame and carries its first range. `accept` does the same for the responder's frame.
 * 2. Each side fetches the rest of the other's frame with `range`.
 * 3. `commit` carries the initiator's clip factor, a number in [0, 1] that scales down a suspiciously large difference. The responder
 *    applies its half, and replies `done` with the factor that both must use.
 *
 * If `done` is lost, `outcome` asks for the result, and cancels the exchange if it was never committed. `settled` lets the responder forget
 * results. `abort` cancels an uncommitted exchange. `push` carries one message of push-sum (one-way weighted averaging), which `done`
 * acknowledges. `wait` tells the requester to repeat its request. Any request may be answered by `error`.
 *
 * An exchange is identified by the initiator's incarnation (a number that rises with each restart) and a number that is unique within that
 * incarnation. The connection identifies the initiator. A message is one byte for its kind, followed by its fields in little-endian order.
 */
import { joined } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { decodeWhole, type Reader, Writer } from './binary.ts'
import {
  EXCHANGE_RANGE_BYTES,
  MAX_EXCHANGE_RESPONSE_BYTES,
  MAX_FRAME_BYTES,
  MAX_RESPONSE_BYTES,
  MAX_SETTLED,
  MAX_SETTLED_WITH_OPEN,
  RANGE_BYTES,
} from './limits.ts'

export interface ExchangeId {
  readonly incarnation: number
  readonly number: number
}

export type ExchangeRequest =
  | {
      readonly kind: 'open'
      readonly id: ExchangeId
      /** A round number. If the codec sends only some of the parameters, this number selects which ones, in both frames. */
      readonly draw: number
      /**
       * True if the run's rule for choosing partners pairs the two peers in round `draw`. The responder then holds the request until it
       * reaches that round.
       */
      readonly patient: boolean
      readonly frameBytes: number
      /** The frame's first range. */
      readonly head: Uint8Array
      /** Earlier exchanges whose results the responder may forget. */
      readonly settled: readonly ExchangeId[]
    }
  | { readonly kind: 'range'; readonly id: ExchangeId; readonly offset: number; readonly length: number }
  | { readonly kind: 'commit'; readonly id: ExchangeId; readonly factor: number }
  | { readonly kind: 'outcome'; readonly id: ExchangeId }
  | { readonly kind: 'settled'; readonly settled: readonly ExchangeId[] }
  | { readonly kind: 'abort'; readonly id: ExchangeId }
  | {
      readonly kind: 'push'
      readonly id: ExchangeId
      readonly weight: number
      readonly frameBytes: number
      readonly head: Uint8Array
    }

/**
 * Why a request was refused:
 * - `busy`: the responder is already in an exchange.
 * - `gone`: the responder does not know this exchange. If it has not restarted since accepting the exchange, it never applied it.
 * - `forgotten`: the exchange may have been applied, but its result is no longer stored.
 * - `refused`: the request is not allowed for this peer, invalid, or out of range.
 * - `unknown_request`: the responder's version does not know this kind of request.
 */
export type ExchangeRefusal = 'busy' | 'gone' | 'forgotten' | 'refused' | 'unknown_request'

export type ExchangeResponse =
  | { readonly kind: 'accept'; readonly frameBytes: number; readonly head: Uint8Array }
  | { readonly kind: 'range'; readonly bytes: Uint8Array }
  | { readonly kind: 'done'; readonly factor: number }
  | { readonly kind: 'ok' }
  | { readonly kind: 'wait' }
  /** `incarnation` is the responder's. */
  | { readonly kind: 'error'; readonly code: ExchangeRefusal; readonly incarnation: number }

const OPEN = 1
const RANGE = 2
const COMMIT = 3
const OUTCOME = 4
const SETTLED = 5
const ABORT = 6
const PUSH = 7
const WAIT = 254
const ERROR = 255

const REFUSALS: readonly ExchangeRefusal[] = ['busy', 'gone', 'forgotten', 'refused', 'unknown_request']

const ID_BYTES = 16

export function encodeExchangeRequest(request: ExchangeRequest): Uint8Array {
  switch (request.kind) {
    case 'open': {
      const writer = writerFor(OPEN, 2 * ID_BYTES + 2 + ID_BYTES * request.settled.length + request.head.length)
      writeId(writer, request.id)
      writer.u53(request.draw)
      writer.u53(request.frameBytes)
      writer.u8(request.patient ? 1 : 0)
      writer.u8(request.settled.length)
      for (const id of request.settled) writeId(writer, id)
      writer.set(request.head)
      return writer.bytes
    }
    case 'range': {
      const writer = writerFor(RANGE, ID_BYTES + 12)
      writeId(writer, request.id)
      writer.u53(request.offset)
      writer.u32(request.length)
      return writer.bytes
    }
    case 'commit': {
      const writer = writerFor(COMMIT, ID_BYTES + 8)
      writeId(writer, request.id)
      writer.f64(request.factor)
      return writer.bytes
    }
    case 'settled': {
      const writer = writerFor(SETTLED, 4 + ID_BYTES * request.settled.length)
      writer.u32(request.settled.length)
      for (const id of request.settled) writeId(writer, id)
      return writer.bytes
    }
    case 'push': {
      const writer = writerFor(PUSH, ID_BYTES + 16 + request.head.length)
      writeId(writer, request.id)
      writer.f64(request.weight)
      writer.u53(request.frameBytes)
      writer.set(request.head)
      return writer.bytes
    }
    case 'outcome':
    case 'abort': {
      const writer = writerFor(request.kind === 'outcome' ? OUTCOME : ABORT, ID_BYTES)
      writeId(writer, request.id)
      return writer.bytes
    }
  }
}

/**
 * Throws `unknown_request` for a request kind from a later version, and `bad_message` (the sender's fault) for anything malformed. `head`
 * must be the first RANGE_BYTES of the frame, or the whole frame if that is shorter.
 */
export function decodeExchangeRequest(bytes: Uint8Array): ExchangeRequest {
  return decodeWhole(bytes, 'a request', MAX_RESPONSE_BYTES, badMessage, readRequest)
}

function readRequest(kind: number, reader: Reader): ExchangeRequest | null {
  switch (kind) {
    case OPEN: {
      const id = readId(reader)
      const draw = reader.u53()
      const frameBytes = reader.u53()
      const patience = reader.u8()
      if (patience > 1) throw badMessage(`it is patient to a degree of ${patience}`)
      const settled = readIds(reader, reader.u8(), MAX_SETTLED_WITH_OPEN)
      return { kind: 'open', id, draw, patient: patience === 1, frameBytes, head: readHead(reader, frameBytes), settled }
    }
    case RANGE: {
      const id = readId(reader)
      const offset = reader.u53()
      const length = reader.u32()
      if (length < 1 || length > EXCHANGE_RANGE_BYTES)
        throw badMessage(`a range of ${length} bytes is not between 1 and ${EXCHANGE_RANGE_BYTES}`)
      return { kind: 'range', id, offset, length }
    }
    case COMMIT:
      return { kind: 'commit', id: readId(reader), factor: readFactor(reader) }
    case OUTCOME:
      return { kind: 'outcome', id: readId(reader) }
    case SETTLED:
      return { kind: 'settled', settled: readIds(reader, reader.u32(), MAX_SETTLED) }
    case ABORT:
      return { kind: 'abort', id: readId(reader) }
    case PUSH: {
      const id = readId(reader)
      const weight = reader.f64()
      if (!(weight > 0 && Number.isFinite(weight))) throw badMessage('a weight is not a positive number')
      const frameBytes = reader.u53()
      return { kind: 'push', id, weight, frameBytes, head: readHead(reader, frameBytes) }
    }
    default:
      return null
  }
}

export function encodeExchangeResponse(response: ExchangeResponse): Uint8Array {
  switch (response.kind) {
    case 'accept': {
      const writer = writerFor(OPEN, 8 + response.head.length)
      writer.u53(response.frameBytes)
      writer.set(response.head)
      return writer.bytes
    }
    case 'range':
      return joined(exchangeResponseParts(response))
    case 'done': {
      const writer = writerFor(COMMIT, 8)
      writer.f64(response.factor)
      return writer.bytes
    }
    case 'ok':
      return writerFor(SETTLED, 0).bytes
    case 'wait':
      return writerFor(WAIT, 0).bytes
    case 'error': {
      const writer = writerFor(ERROR, 9)
      writer.u8(REFUSALS.indexOf(response.code))
      writer.u53(response.incarnation)
      return writer.bytes
    }
  }
}

/** Encodes a response as a list of buffers, so that the bytes of a range need not be copied. */
export function exchangeResponseParts(response: ExchangeResponse): readonly Uint8Array[] {
  return response.kind === 'range' ? [Uint8Array.of(RANGE), response.bytes] : [encodeExchangeResponse(response)]
}

/** The number of bytes that precede the data in a `range` response. */
export const RANGE_HEAD_BYTES = 1

/** Throws `bad_message` (the sender's fault). Byte arrays in the result are views of `bytes`, not copies. */
export function decodeExchangeResponse(bytes: Uint8Array): ExchangeResponse {
  return decodeWhole(bytes, 'an answer', MAX_EXCHANGE_RESPONSE_BYTES, badMessage, readResponse)
}

function readResponse(kind: number, reader: Reader): ExchangeResponse | null {
  switch (kind) {
    case OPEN: {
      const frameBytes = reader.u53()
      return { kind: 'accept', frameBytes, head: readHead(reader, frameBytes) }
    }
    case RANGE:
      return { kind: 'range', bytes: reader.bytes(reader.remaining) }
    case COMMIT:
      return { kind: 'done', factor: readFactor(reader) }
    case SETTLED:
      return { kind: 'ok' }
    case WAIT:
      return { kind: 'wait' }
    case ERROR: {
      // An unknown error code, from a later version, is treated as `refused`.
      const code = REFUSALS[reader.u8()] ?? 'refused'
      return { kind: 'error', code, incarnation: reader.u53() }
    }
    default:
      return null
  }
}

function writerFor(kind: number, bytes: number): Writer {
  const writer = new Writer(1 + bytes)
  writer.u8(kind)
  return writer
}

function writeId(writer: Writer, id: ExchangeId): void {
  writer.u53(id.incarnation)
  writer.u53(id.number)
}

function readId(reader: Reader): ExchangeId {
  return { incarnation: reader.u53(), number: reader.u53() }
}

function readIds(reader: Reader, length: number, most: number): readonly ExchangeId[] {
  if (length > most || length * ID_BYTES > reader.remaining) throw badMessage(`it names ${length} exchanges`)
  return Array.from({ length }, () => readId(reader))
}

function readFactor(reader: Reader): number {
  const factor = reader.f64()
  if (!(factor >= 0 && factor <= 1)) throw badMessage('a factor is not between 0 and 1')
  return factor
}

/** Reads the rest of the message as the frame's first range. The result is a view, not a copy. */
function readHead(reader: Reader, frameBytes: number): Uint8Array {
  if (frameBytes > MAX_FRAME_BYTES) throw badMessage(`a frame of ${frameBytes} bytes is over the limit of ${MAX_FRAME_BYTES}`)
  const expected = Math.min(frameBytes, RANGE_BYTES)
  if (reader.remaining !== expected) throw badMessage(`it brings ${reader.remaining} bytes of a frame where ${expected} belong`)
  return reader.bytes(expected)
}

function badMessage(problem: string): GrapevineError {
  return new GrapevineError('bad_message', 'peer', `A message about an exchange was refused: ${problem}.`)
}
