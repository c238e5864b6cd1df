/**
 * Carries normaliser statistics between the learner and one actor thread. The two take turns, so neither waits and no lock outlives a
 * crash. The actor writes the samples that its normalisers have seen since its last turn, and its oldest pending warning about the
 * environment. The learner adds those samples to its own normalisers, and writes back the totals with which the actor normalises.
 */
import type { Warn } from '../../../envs/contract/types.ts'
import type { Moments, RunningMoments } from '../../../envs/wrappers/moments.ts'

/** The words at the start of the buffer: whose turn it is, and the length of the warning in bytes. */
const WORD = { turn: 0, warningBytes: 1, count: 2 } as const
const TURN = { learner: 0, actor: 1 } as const

/** The bytes reserved for one warning, as JSON. A warning has only a few fixed sentences and three numbers, so it always fits. */
const WARNING_BYTES = 1_024

const HEAD_BYTES = WORD.count * Int32Array.BYTES_PER_ELEMENT + WARNING_BYTES

export function mailboxBytes(moments: readonly RunningMoments[]): number {
  return HEAD_BYTES + moments.reduce((sum, { size }) => sum + 1 + 2 * size, 0) * Float64Array.BYTES_PER_ELEMENT
}

export class StatisticsMailbox {
  readonly #words: Int32Array
  readonly #warning: Uint8Array
  /** For each normaliser: its count, then its means, then its sums of squares. */
  readonly #slots: readonly Float64Array[]
  readonly #moments: readonly RunningMoments[]

  /** `moments` are the normalisers of the calling side. A new buffer begins with the learner's turn. */
  constructor(buffer: SharedArrayBuffer, moments: readonly RunningMoments[]) {
    this.#words = new Int32Array(buffer, 0, WORD.count)
    this.#warning = new Uint8Array(buffer, this.#words.byteLength, WARNING_BYTES)
    this.#moments = moments
    this.#slots = moments.map(({ size }, i) => new Float64Array(buffer, mailboxBytes(moments.slice(0, i)), 1 + 2 * size))
  }

  /** For the learner: if it is the learner's turn, takes the actor's samples and warning, and writes back the totals. */
  collect(warn: Warn): void {
    if (Atomics.load(this.#words, WORD.turn) !== TURN.learner) return
    for (const [i, moments] of this.#moments.entries()) {
      moments.addOwn(this.#read(i))
      this.#write(i, moments.all())
    }
    const length = this.#words[WORD.warningBytes]!
    if (length > 0) warn(...(JSON.parse(new TextDecoder().decode(this.#warning.slice(0, length))) as Parameters<Warn>))
    Atomics.store(this.#words, WORD.turn, TURN.actor)
  }

  /**
   * For the actor: if it is the actor's turn, takes the totals, and writes its new samples and the first of `warnings`, which is removed.
   */
  deliver(warnings: Parameters<Warn>[]): void {
    if (Atomics.load(this.#words, WORD.turn) !== TURN.actor) return
    for (const [i, moments] of this.#moments.entries()) {
      const seen = moments.own()
      moments.setOthers([this.#read(i), seen])
      moments.setOwn({ count: 0, mean: new Float64Array(moments.size), m2: new Float64Array(moments.size) })
      this.#write(i, seen)
    }
    const warning = new TextEncoder().encode(warnings.length > 0 ? JSON.stringify(warnings.shift()) : '')
    this.#warning.set(warning)
    this.#words[WORD.warningBytes] = warning.length
    Atomics.store(this.#words, WORD.turn, TURN.learner)
  }

  /** The moments in slot `i`, as views that the next write changes. */
  #read(i: number): Moments {
    const [slot, { size }] = [this.#slots[i]!, this.#moments[i]!]
    return { count: slot[0]!, mean: slot.subarray(1, 1 + size), m2: slot.subarray(1 + size) }
  }

  #write(i: number, { count, mean, m2 }: Moments): void {
    const slot = this.#slots[i]!
    slot[0] = count
    slot.set(mean, 1)
    slot.set(m2, 1 + mean.length)
  }
}
