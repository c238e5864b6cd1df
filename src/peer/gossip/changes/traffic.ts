/**
 * Congestion control for gossiped parameter deltas. It fits this peer's messages to its own uplink, and to the uplinks of the peers that
 * forward them. The allowed rate rises while most of it is used, and falls when the network reports congestion. As bandwidth shrinks, a
 * peer first quantises to one bit per value instead of two, then sends only some of the delta's blocks, and finally sends less often.
 */
import { type Bits, blockBytes } from '../../../engines/wasm/kernels/bits.ts'
import { valueBytes } from '../../../wire/change.ts'
import { MAX_GOSSIP_FRAME_BYTES } from '../limits.ts'
import { LEAST_BLOCK_SHARE, RATE } from './limits.ts'

/**
 * The contents of an untruncated message: the number of quantised `blocks` of the delta, the number of parameter values that are sent to
 * correct drift (the "piece"), and `otherBytes` of overhead that cannot be left out.
 */
export interface Contents {
  readonly blocks: number
  readonly pieceValues: number
  readonly otherBytes: number
}

export class Traffic {
  /** The time in which the link carries the smallest message to all receivers. */
  leastRoundMs = 0
  /** The bytes per millisecond that the slowest forwarder can carry for this peer. */
  forwardedBytesPerMs = Number.POSITIVE_INFINITY
  /** Whether `forwardedBytesPerMs` was too low for the whole of the last message, even at one bit per value. */
  isCutByForwarder = false
  #bytesPerMs: number = RATE.first
  #rise: number = RATE.firstRise
  /** The last message's rate in bytes per millisecond. `congested` sets it to null, so that each message lowers the limit at most once. */
  #used: number | null = null

  congested(): void {
    if (this.#used === null) return
    this.#bytesPerMs = Math.max(RATE.least, RATE.fall * Math.min(this.#used, this.#bytesPerMs))
    this.#rise = RATE.rise
    this.#used = null
  }

  /**
   * Chooses the bits per value for the message that ends a round of `ms`, and updates the allowed rate. `share` is the fraction of `blocks`
   * and of `pieceValues` that fits into the message.
   */
  plan({ blocks, pieceValues, otherBytes }: Contents, receivers: number, ms: number): { readonly bits: Bits; readonly share: number } {
    const whole = (bits: Bits): number => blocks * blockBytes(bits) + valueBytes(blocks) * pieceValues
    const least = LEAST_BLOCK_SHARE * whole(1)
    const eachRate = (): number => Math.min(this.#bytesPerMs / receivers, this.forwardedBytesPerMs)
    const room = Math.min(MAX_GOSSIP_FRAME_BYTES - otherBytes, Math.max(least, eachRate() * ms - otherBytes))
    const bits = whole(2) <= room ? 2 : 1
    const share = Math.min(1, room / whole(1))
    this.#used = ((otherBytes + share * whole(bits)) * receivers) / ms
    if (this.#used > RATE.fall * this.#bytesPerMs || bits === 1) this.#bytesPerMs = Math.min(RATE.most, this.#rise * this.#bytesPerMs)
    this.leastRoundMs = (otherBytes + least) / eachRate()
    this.isCutByForwarder = otherBytes + whole(1) > this.forwardedBytesPerMs * ms
    return { bits, share }
  }
}
