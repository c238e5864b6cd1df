/**
 * One peer's side of the common step (step.ts): it turns an iteration into a contribution, and keeps what the rule remembers from round to round.
 *
 * Where the last step's factor was below reach x N, the outer step's momentum makes up the rest, as far as the new change repeats the earlier ones:
 *
 *   momentum = (1 - factor / (reach N)) cosine(change, earlier changes), and at least 0
 *
 * A drift, such as that of a falling log standard deviation, then adds up to nearly N times as much, and a change that turns gets no momentum. Each
 * peer applies it to its own changes, so a joiner needs no state. Without the check, and in shared layers, there is none.
 */
import type { PolicyMoves } from '../../ports/learner.ts'
import type { Slice } from '../../ports/model.ts'
import { outerStep } from '../outer.ts'
import { MAX_MOMENTUM } from './limits.ts'
import type { CommonStep, Contribution, ParameterGroup } from './step.ts'

export class Contributor {
  readonly #groups: readonly ParameterGroup[]
  readonly #change: Float32Array
  readonly #velocity: Float32Array
  #last: CommonStep | null = null

  constructor(groups: readonly ParameterGroup[]) {
    this.#groups = groups
    this.#change = new Float32Array(groups.flatMap(({ slices }) => slices).reduce((sum, { length }) => sum + length, 0))
    this.#velocity = new Float32Array(this.#change.length)
  }

  /** Of an iteration of `steps` that led from `start` to `end`. Its arrays hold until the next call. */
  contribute(start: Float32Array, end: Float32Array, steps: number, moves: PolicyMoves | null): Contribution {
    const last = this.#last
    const change = this.#change
    for (let i = 0; i < change.length; i++) change[i] = end[i]! - start[i]!
    for (const [group, { slices, isShared }] of this.#groups.entries()) {
      const rest = last?.reach == null || isShared ? 0 : 1 - last.groups[group]!.factor / (last.reach * last.peers)
      const settings = { learningRate: 1, momentum: rest > 0 ? Math.min(MAX_MOMENTUM, rest * this.#repetition(slices)) : 0 }
      for (const { offset, length } of slices) {
        const of = (vector: Float32Array) => vector.subarray(offset, offset + length)
        outerStep(settings, of(start), of(start), of(this.#velocity), of(change))
      }
    }
    const report = moves === null || last === null ? [] : [moves.own, moves.common, last.reach ?? last.factor / last.r]
    return { change, steps, report: Float32Array.from(report) }
  }

  /** The step that the replica took after the last contribution; null: it took none, or was replaced or averaged instead. */
  took(step: CommonStep | null): void {
    this.#last = step
    // One of the refused changes may be this peer's, and must not live on in its momentum.
    if (step === null || step.refused.length > 0) this.#velocity.fill(0)
  }

  /** The cosine between the change and the earlier ones, from 0 to 1. The velocity is a gradient, and points against them. */
  #repetition(slices: readonly Slice[]): number {
    const [change, velocity] = [this.#change, this.#velocity]
    let [along, now, earlier] = [0, 0, 0]
    for (const { offset, length } of slices) {
      for (let i = offset; i < offset + length; i++) {
        along -= change[i]! * velocity[i]!
        now += change[i]! * change[i]!
        earlier += velocity[i]! * velocity[i]!
      }
    }
    return along > 0 ? along / Math.sqrt(now * earlier) : 0
  }
}
