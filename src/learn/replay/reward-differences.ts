/**
 * Hindsight replay (HER) relabels a step with another goal, and gets the new reward from the environment's `compute_reward`. This class
 * watches for real steps whose reward differs from what `compute_reward` gives. Such a difference, for example a rare penalty, is assumed
 * to be independent of the goal, and is kept when the step is relabelled. If differences coincide with reaching or with missing the goal,
 * they depend on it, and relabelling must stop.
 */
import type { GoalWarning } from '../../ports/goals.ts'
import type { StateFields } from '../state.ts'

/** The number of differing steps that triggers a warning. Rounding at the edge of a goal, or a crashed episode, can explain fewer. */
const WARNING_STEPS = 5

/** The fewest steps that reached their goal, and the fewest that missed it, before the two kinds of step are compared. */
const COMPARED_STEPS = 10

/**
 * Reward differences count as depending on the goal if their frequencies in steps that reached the goal and in steps that missed it are at
 * least this far apart.
 */
const DEPENDENT_GAP = 0.8

/**
 * Relabelling stops if `compute_reward` gave no finite number for this many steps, and for at least half of all. A crash of the
 * environment's process can explain fewer.
 */
const UNANSWERED_STEPS = 1_000

/** Indices into `#counts`. MISSED and REACHED each index a step count, which is followed by the count of those steps that differed. */
const [MISSED, REACHED, UNANSWERED, REAL, COMPUTED] = [0, 2, 4, 5, 6]

export class RewardDifferences {
  /** The step counts, followed by the real and the computed reward of the last step that differed. */
  readonly #counts = new Float64Array(7)

  /** Records a step. `computed` equals `real` unless the step differed. Does nothing once relabelling has stopped. */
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

  /** Saves or restores the counts. */
  state(fields: StateFields): void {
    fields.array('rewardDifferences', this.#counts)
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
