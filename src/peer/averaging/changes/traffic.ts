/**
 * Fits a peer's messages to its link, and to those of its forwarders. The allowed rate rises while it is used up, and falls when the network reports a queue. With less room,
 * a peer first sends one bit instead of two, then only a part of the blocks, and then makes longer rounds.
 */
import { type Bits, blockBytes } from '../../../engines/wasm/kernels/bits.ts'
import { valueBytes } from '../../../wire/change.ts'
import { MAX_GOSSIP_FRAME_BYTES } from '../limits.ts'
import { LEAST_BLOCK_SHARE, RATE } from './limits.ts'

/** What a whole message would hold. `otherBytes` cannot be left out. */
export interface Contents {
  readonly blocks: number
  readonly pieceValues: number
  readonly otherBytes: number
}

export class Traffic {
  /** The time in which the link carries the smallest message to all receivers. */
  leastRoundMs = 0
  /** The bytes per millisecond that the narrowest forwarder can carry for this peer. */
  forwardedBytesPerMs = Number.POSITIVE_INFINITY
  /** Whether that limit cut the last message short. */
  isCutByForwarder = false
  #bytesPerMs: number = RATE.first
  #rise: number = RATE.firstRise
  /** The rate that the last message used, or null once that message has been blamed for a queue. */
  #used: number | null = null

  congested(): void {
    if (this.#used === null) return
    this.#bytesPerMs = Math.max(RATE.least, RATE.fall * Math.min(this.#used, this.#bytesPerMs))
    this.#rise = RATE.rise
    this.#used = null
  }

  /** The form of the message that ends a round of `ms`. `share` is the fraction of the blocks and of the piece that the message holds. */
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
