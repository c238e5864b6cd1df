/**
 * Reads and writes one message body on a libp2p stream: a four-byte big-endian length, then the bytes. The reader rejects a length over its
 * limit, and bounds what it buffers by that limit. It never throws inside an event listener, where the exception would be uncaught. The
 * writer respects backpressure.
 */

import type { Stream, StreamMessageEvent } from '@libp2p/interface'
import { concat } from 'uint8arrays/concat'
import type { Body, NetworkErrorCode } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import { setBytes } from '../../util/memory.ts'
import { PROGRESS_BYTES } from '../../wire/limits.ts'
import { REQUEST_PIECE_BYTES } from '../limits.ts'
import type { Deadline, Operation } from '../operation.ts'

export const LENGTH_BYTES = 4

/** The number of whole pieces of REQUEST_PIECE_BYTES that fit in PROGRESS_BYTES. */
const PROGRESS_PIECES = Math.floor(PROGRESS_BYTES / REQUEST_PIECE_BYTES)

/** Starts buffering a stream's data as soon as it is constructed. `read` returns the body. */
export class BodyReader {
  readonly #stream: Stream
  readonly #maxBytes: number
  readonly #chunks: Uint8Array[] = []
  #received = 0
  /** Bytes that `read` waits for. */
  #wanted = 0
  /** The caller's buffers, into which the body is written as it arrives. If null, the body is collected in `#chunks`. */
  #destination: BufferFiller | null = null
  /** The byte count at which the silence deadline is next restarted. It starts at 1, so that the first byte counts as progress. */
  #due = 1
  #ended = false
  #wake = () => {}
  #silence: Deadline | null = null

  constructor(stream: Stream, maxBytes: number) {
    this.#stream = stream
    this.#maxBytes = maxBytes
    // The stream may have ended before the listeners are attached.
    this.#ended = stream.readableEnded || stream.status === 'reset' || stream.status === 'aborted' || stream.status === 'closed'
    stream.addEventListener('message', this.#onMessage)
    stream.addEventListener('end', this.#onEnd)
    stream.addEventListener('close', this.#onEnd)
  }

  /**
   * Reads the whole body. Throws `too_large`, or `reset` if the stream ends early or carries extra bytes. `silence`, the inactivity
   * deadline, is restarted by the first byte and then by every PROGRESS_BYTES, so that a trickle does not count as progress. If the body's
   * length equals the total length of `into`, the body is written into those buffers, and the first of them is returned.
   */
  async read(operation: Operation, silence: Deadline, into: readonly Uint8Array[] = []): Promise<Uint8Array> {
    this.#silence = silence
    try {
      await this.#until(operation, LENGTH_BYTES)
      const length = lengthIn(this.#chunks)
      if (length > this.#maxBytes) {
        throw new GrapevineError<NetworkErrorCode>(
          'too_large',
          'peer',
          `The other side sent ${length} bytes where at most ${this.#maxBytes} are allowed.`,
          {
            length,
            maxBytes: this.#maxBytes,
          },
        )
      }
      if (into.length > 0 && length === sizeOf(into)) {
        this.#destination = new BufferFiller(into, LENGTH_BYTES)
        for (const chunk of this.#chunks.splice(0)) this.#destination.put(chunk)
      }
      await this.#until(operation, LENGTH_BYTES + length)
      if (this.#received > LENGTH_BYTES + length) throw brokenOff('The other side sent more than it announced.')
      return this.#destination === null ? concat(this.#chunks).subarray(LENGTH_BYTES) : into[0]!
    } finally {
      this.detach()
    }
  }

  detach(): void {
    this.#silence = null
    this.#stream.removeEventListener('message', this.#onMessage)
    this.#stream.removeEventListener('end', this.#onEnd)
    this.#stream.removeEventListener('close', this.#onEnd)
  }

  async #until(operation: Operation, bytes: number): Promise<void> {
    this.#wanted = bytes
    while (this.#received < bytes) {
      if (this.#ended) throw brokenOff('The other side broke off.')
      const more = Promise.withResolvers<void>()
      this.#wake = more.resolve
      await operation.race(more.promise)
    }
  }

  #onMessage = (event: StreamMessageEvent): void => {
    const lengthIsKnown = this.#received >= LENGTH_BYTES
    this.#received += event.data.byteLength
    // Bytes over the limit are counted, so that `read` fails, but they are not stored.
    if (this.#received <= LENGTH_BYTES + this.#maxBytes || !lengthIsKnown) {
      for (const chunk of event.data instanceof Uint8Array ? [event.data] : event.data) {
        if (this.#destination === null) this.#chunks.push(chunk)
        else this.#destination.put(chunk)
      }
    }
    if (this.#received >= this.#due) {
      this.#due = this.#received + PROGRESS_BYTES
      this.#silence?.restart()
    }
    if (this.#received >= this.#wanted) this.#wake()
  }

  #onEnd = (): void => {
    this.#ended = true
    this.#wake()
  }
}

/** Reads the length prefix. `chunks` must hold at least LENGTH_BYTES. */
function lengthIn(chunks: Uint8Array[]): number {
  const head = chunks[0]!.length >= LENGTH_BYTES ? chunks[0]! : concat(chunks)
  return new DataView(head.buffer, head.byteOffset).getUint32(0)
}

function sizeOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0)
}

/** Fills a list of buffers in order. Bytes that do not fit are dropped. */
class BufferFiller {
  readonly #parts: readonly Uint8Array[]
  #part = 0
  #at = 0
  #skip: number

  /** The first `skip` bytes are dropped. */
  constructor(parts: readonly Uint8Array[], skip: number) {
    this.#parts = parts
    this.#skip = skip
  }

  put(chunk: Uint8Array): void {
    let from = Math.min(this.#skip, chunk.length)
    this.#skip -= from
    while (from < chunk.length && this.#part < this.#parts.length) {
      const part = this.#parts[this.#part]!
      const piece = chunk.subarray(from, from + part.length - this.#at)
      setBytes(part, piece, this.#at)
      from += piece.length
      this.#at += piece.length
      if (this.#at < part.length) continue
      this.#part++
      this.#at = 0
    }
  }
}

/**
 * Resolves when the whole body has been passed to the connection. `silence`, the inactivity deadline, is restarted after every
 * PROGRESS_PIECES pieces that the stream accepts.
 */
export async function writeBody(stream: Stream, body: Body, operation: Operation, silence: Deadline): Promise<void> {
  const parts = body instanceof Uint8Array ? [body] : body
  const length = new Uint8Array(LENGTH_BYTES)
  new DataView(length.buffer).setUint32(0, sizeOf(parts))
  let written = 0
  for (const piece of piecesOf([length, ...parts])) {
    await writePiece(stream, piece, operation)
    if (++written % PROGRESS_PIECES === 0) silence.restart()
  }
}

/**
 * Regroups `parts` into pieces of REQUEST_PIECE_BYTES and a shorter last one, because a small write costs about as much as a full one. A
 * piece that lies within one part is a view, not a copy.
 */
function* piecesOf(parts: readonly Uint8Array[]): Generator<Uint8Array> {
  let gathered: Uint8Array[] = []
  let bytes = 0
  const piece = () => (gathered.length === 1 ? gathered[0]! : concat(gathered, bytes))
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      const next = part.subarray(at, at + REQUEST_PIECE_BYTES - bytes)
      gathered.push(next)
      at += next.length
      bytes += next.length
      if (bytes < REQUEST_PIECE_BYTES) continue
      yield piece()
      gathered = []
      bytes = 0
    }
  }
  if (bytes > 0) yield piece()
}

async function writePiece(stream: Stream, piece: Uint8Array, operation: Operation): Promise<void> {
  operation.signal.throwIfAborted()
  let canSend = send(stream, piece)
  while (!canSend) {
    await operation.race(drained(stream))
    canSend = !stream.writableNeedsDrain
  }
}

/** Wraps `stream.send`, which throws if the stream has been reset. */
function send(stream: Stream, piece: Uint8Array): boolean {
  try {
    return stream.send(piece)
  } catch {
    throw brokenOff('The other side broke off.')
  }
}

/** Waits for the next `drain` event. libp2p's own `onDrain` caches the promise of the first drain forever, so it works only once. */
function drained(stream: Stream): Promise<void> {
  return new Promise((resolve, reject) => {
    const settle = (act: () => void) => () => {
      stream.removeEventListener('drain', onDrain)
      stream.removeEventListener('close', onClose)
      act()
    }
    const onDrain = settle(resolve)
    const onClose = settle(() => reject(brokenOff('The other side broke off.')))
    stream.addEventListener('drain', onDrain)
    stream.addEventListener('close', onClose)
  })
}

export function brokenOff(message: string, data: Readonly<Record<string, unknown>> = {}): GrapevineError<NetworkErrorCode> {
  return new GrapevineError('reset', 'network', message, data)
}
