/**
 * Checks yamux frame headers before yamux buffers the frames. The yamux decoder collects a whole frame, of any claimed length up to 4 GiB,
 * before checking anything, and it does not limit the rate of new streams or pings. An oversized frame, or too many streams or pings,
 * closes the connection. [yamux specification]
 *
 * yamux multiplexes the streams of a connection, and its flag SYN opens a stream.
 */
import type { StreamMuxerFactory } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'
import { messageOf } from '../../util/errors.ts'
import { Gcra } from '../../util/gcra.ts'
import { MAX_STREAM_WINDOW_BYTES } from '../../wire/limits.ts'
import { yamuxOf } from '../libp2p-internals.ts'
import { PING_RATE, STREAM_RATE } from '../limits.ts'
import { sparing } from './window-updates.ts'

const HEADER_BYTES = 12
const DATA = 0
const PING = 2
const SYN = 1
const ACK = 2

/** Parses the incoming frames of one connection. `look` throws at the first frame that is not allowed. */
export class FrameGuard {
  readonly #clock: Clock
  readonly #header = new Uint8Array(HEADER_BYTES)
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #streams = new Gcra(STREAM_RATE)
  readonly #pings = new Gcra(PING_RATE)
  #headerBytes = 0
  /** Bytes of the current frame's body still to come. */
  #bodyBytes = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Inspects the next bytes of the connection. They may be split at any point, even within a header. */
  look(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#bodyBytes > 0) {
        const skipped = Math.min(this.#bodyBytes, bytes.length - at)
        this.#bodyBytes -= skipped
        at += skipped
        continue
      }
      const piece = bytes.subarray(at, at + HEADER_BYTES - this.#headerBytes)
      this.#header.set(piece, this.#headerBytes)
      this.#headerBytes += piece.length
      at += piece.length
      if (this.#headerBytes < HEADER_BYTES) return
      this.#headerBytes = 0
      this.#judge()
    }
  }

  #judge(): void {
    const view = new DataView(this.#header.buffer)
    const [type, flags, length] = [view.getUint8(1), view.getUint16(2), view.getUint32(8)]
    if (type === DATA) {
      if (length > MAX_STREAM_WINDOW_BYTES) throw new Error(`a frame of ${length} bytes is over any window`)
      this.#bodyBytes = length
    }
    const nowMs = this.#clock.now()
    if (type === PING) {
      if ((flags & ACK) === 0 && this.#pings.take(nowMs) > 0) throw new Error('too many pings')
    } else if ((flags & SYN) !== 0 && this.#streams.take(nowMs) > 0) throw new Error('too many streams')
  }
}

/**
 * Wraps `factory` so that each multiplexer's input passes through a FrameGuard first. `refused` is called with the reason when a frame is
 * rejected.
 */
export function guarded(factory: StreamMuxerFactory, clock: Clock, refused: (reason: string) => void): StreamMuxerFactory {
  const outer: StreamMuxerFactory = Object.create(factory)
  outer.createStreamMuxer = (connection) => {
    const muxer = yamuxOf(factory.createStreamMuxer(connection))
    const guard = new FrameGuard(clock)
    const take = muxer.onData.bind(muxer)
    muxer.onData = (bytes) => {
      try {
        if (bytes instanceof Uint8Array) guard.look(bytes)
        else for (const piece of bytes) guard.look(piece)
      } catch (error) {
        refused(messageOf(error))
        throw error
      }
      take(bytes)
    }
    // `sparing` makes each new stream send fewer window updates.
    const make = muxer._newStream.bind(muxer)
    muxer._newStream = (...details) => sparing(make(...details))
    return muxer
  }
  return outer
}
