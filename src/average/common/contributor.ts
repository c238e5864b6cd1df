/** One peer's side of the common step: it turns an iteration into a contribution, and keeps what the rule remembers from round to round. */
import type { PolicyMoves } from '../../ports/learner.ts'
import type { CommonStep, Contribution, ParameterGroup } from './step.ts'

export class Contributor {
  readonly #change: Float32Array
  #last: CommonStep | null = null

  constructor(groups: readonly ParameterGroup[]) {
    this.#change = new Float32Array(groups.flatMap(({ slices }) => slices).reduce((sum, { length }) => sum + length, 0))
  }

  /** Of an iteration of `steps` that led from `start` to `end`. Its arrays hold until the next call. */
  contribute(start: Float32Array, end: Float32Array, steps: number, moves: PolicyMoves | null): Contribution {
    const change = this.#change
    for (let i = 0; i < change.length; i++) change[i] = end[i]! - start[i]!
    const report = moves === null || this.#last === null ? [] : [moves.own, moves.common, this.#last.factor]
    return { change, steps, report: Float32Array.from(report) }
  }

  /** The step that the replica took after the last contribution; null: it took none, or was replaced or averaged instead. */
  took(step: CommonStep | null): void {
    this.#last = step
  }
}
