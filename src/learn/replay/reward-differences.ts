/**
 * Judges the differences between real rewards and those of `compute_reward`. A difference, such as a rare penalty, is taken to be independent of the
 * goal, and is kept under other goals. If differences come with reaching the goal, or with missing it, they depend on it and relabelling must stop.
 */
import type { GoalWarning } from '../../ports/goals.ts'
import type { StateFields } from '../state.ts'

/** Differing steps before a warning. Rounding at the edge of a goal, or a crashed episode, explains fewer. */
const WARNING_STEPS = 5

/** Steps that reached their goal, and steps that did not, before the two kinds are compared. */
const COMPARED_STEPS = 10

/** The shares of differing steps among those two kinds are at least this far apart where the difference depends on the goal. */
const DEPENDENT_GAP = 0.8

/** Steps before it is a fault that `compute_reward` gave no number for most of them. A lost process explains fewer. */
const UNANSWERED_STEPS = 1_000

/** Places in `#counts`. The two kinds of steps each have their number, and behind it the number of those that differed. */
const [MISSED, REACHED, UNANSWERED, REAL, COMPUTED] = [0, 2, 4, 5, 6]

export class RewardDifferences {
  /** Also the two rewards of the last step that differed. */
  readonly #counts = new Float64Array(7)

  /** `computed` equals `real` unless the step differed. Notes nothing once relabelling has stopped. */
  note(real: number, computed: number, hasReached: boolean): void {
    if (this.stopsRelabelling) return
    const [counts, kind] = [this.#counts, hasReached ? REACHED : MISSED]
    counts[Number.isFinite(computed) ? kind : UNANSWERED]!++
    if (computed === real || !Number.isFinite(computed)) return
    counts[kind + 1]!++
    counts[REAL] = real
    counts[COMPUTED] = computed
  }

  get stopsRelabelling(): boolean {
    return this.#dependsOnGoal || this.#isUnanswered
  }

  get warning(): GoalWarning | undefined {
    const counts = this.#counts
    const [real, computed] = [counts[REAL]!, counts[COMPUTED]!].map((reward) => Number(reward.toPrecision(6)))
    const example = `step gave a reward of ${real} where compute_reward gives ${computed}`
    if (this.#isUnanswered) return { stopped: true, reason: 'compute_reward gave no finite number for most real steps' }
    if (this.#dependsOnGoal) return { stopped: true, reason: `${example}, and such differences depend on whether the goal is reached` }
    return counts[MISSED + 1]! + counts[REACHED + 1]! < WARNING_STEPS ? undefined : { stopped: false, reason: example }
  }

  /** Checkpoints of 0.3.0 have none of this. */
  state(fields: StateFields): void {
    if (!fields.restoring || fields.has('rewardDifferences')) fields.array('rewardDifferences', this.#counts)
  }

  get #dependsOnGoal(): boolean {
    const counts = this.#counts
    if (Math.min(counts[MISSED]!, counts[REACHED]!) < COMPARED_STEPS) return false
    return Math.abs(counts[REACHED + 1]! / counts[REACHED]! - counts[MISSED + 1]! / counts[MISSED]!) >= DEPENDENT_GAP
  }

  get #isUnanswered(): boolean {
    const counts = this.#counts
    return counts[UNANSWERED]! >= Math.max(UNANSWERED_STEPS, counts[MISSED]! + counts[REACHED]!)
  }
}
