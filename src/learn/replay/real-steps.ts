/**
 * What hindsight replay must know about each real step in order to relabel it: its info, and how far its reward differed from
 * `compute_reward`. The differences are measured in batches, soon after the steps are stored. This class is also the only caller of the
 * environment's goal functions.
 */

import type { ComputeRewards, GoalRewards } from '../../envs/contract/types.ts'
import { isSameReward } from '../../envs/javascript/adapting/goals.ts'
import type { GoalWarning } from '../../ports/goals.ts'
import { allocateShared } from '../../util/memory.ts'
import { type StateFields, startedField, usedField } from '../state.ts'
import { GoalEndings } from './goal-endings.ts'
import type { GoalQuestions } from './goal-questions.ts'
import { RewardDifferences } from './reward-differences.ts'
import { StepInfos } from './step-infos.ts'

/**
 * The number of steps whose real rewards are compared with `compute_reward` in one call. It is enough to make the call's overhead small,
 * and still a tiny part of a replay buffer.
 */
const COMPARED_AT_ONCE = 64

/**
 * The steps that a training instance may take before it applies a `set_attr`: twice PATIENCE_STEPS in the Python bridge's attributes.py.
 */
const ATTRIBUTE_DELAY_STEPS = 2_000

/**
 * The goal pairs for comparing one step. Its achieved goal is paired with the desired goal before the step, the desired goal after it, and
 * itself.
 */
export const PAIRS_COMPARED = 3

export interface RealStepsOptions {
  /** The total environments of all actors. */
  readonly rows: number
  /** Called once, after the environments have begun to step. Returns the reward function, or a clause that says why there is none. */
  connect(): ComputeRewards | string
}

/** The outcome of a step. `info` is encoded (envs/javascript/adapting/goal-infos.ts). */
export interface RealStep {
  readonly reward: number
  readonly truncated: boolean
  readonly info: Uint8Array
}

/**
 * A step that awaits its comparison. `from` and `to` are observation numbers, as counted by the buffer's `pushed`. The flags are 0 or 1.
 */
type Waiting = readonly [from: number, to: number, reward: number, terminated: number, truncated: number]
const WAITING_NUMBERS = 5

export class RealSteps {
  /** For each slot, the real reward of its step minus the reward from `compute_reward`. NaN if unknown. */
  readonly differences: Float32Array
  readonly infos: StepInfos
  readonly #options: RealStepsOptions
  readonly #questions: GoalQuestions
  readonly #endings = new GoalEndings()
  readonly #judge = new RewardDifferences()
  /** For each environment, the reward of its last step and whether that step was truncated. */
  readonly #lastSteps: Float64Array
  #computeRewards: ComputeRewards | string | undefined
  #waiting: Waiting[] = []
  #newest = 0
  /**
   * Steps before this observation number may come from instances that had not yet applied the last `set_attr`, which can change the
   * rewards. A reward difference in such a step is not trusted.
   */
  #attributesSettleAt = 0

  constructor(options: RealStepsOptions, questions: GoalQuestions, capacity: number) {
    this.#options = options
    this.#questions = questions
    this.differences = new Float32Array(allocateShared(capacity * Float32Array.BYTES_PER_ELEMENT))
    this.infos = new StepInfos(capacity)
    this.#lastSteps = new Float64Array(2 * options.rows).fill(Number.NaN)
  }

  get warning(): GoalWarning | undefined {
    return typeof this.#computeRewards === 'string' ? { stopped: true, reason: this.#computeRewards } : this.#judge.warning
  }

  /** Whether transitions may be relabelled. The first call creates the environment instance that computes rewards. */
  allowsRelabelling(): boolean {
    if (this.#judge.stopsRelabelling) return false
    this.#computeRewards ??= this.#options.connect()
    return typeof this.#computeRewards !== 'string'
  }

  /** The number of the oldest observation whose step awaits its comparison; Infinity if there is none. */
  get oldestWaiting(): number {
    return this.#waiting.reduce((least, [from]) => Math.min(least, from), Number.POSITIVE_INFINITY)
  }

  /** Records the step that environment `row` made from the observation in `slot`. */
  note(row: number, slot: number, { reward, truncated, info }: RealStep): void {
    this.#lastSteps[2 * row] = reward
    this.#lastSteps[2 * row + 1] = Number(truncated)
    this.infos.set(slot, info)
  }

  /**
   * Records that observation number `to` was stored. The last step of environment `row` led to it from number `from`, which is null at the
   * start of an episode.
   */
  arrive(row: number, from: number | null, to: number, isTerminal: boolean): void {
    this.differences[to % this.differences.length] = Number.NaN
    this.#newest = to
    if (from !== null) this.#waiting.push([from, to, this.#lastSteps[2 * row]!, Number(isTerminal), this.#lastSteps[2 * row + 1]!])
  }

  /** Compares the rewards of the waiting steps with `compute_reward`, once there are enough of them. Passes on the environment's errors. */
  compare(): void {
    const [questions, capacity] = [this.#questions, this.differences.length]
    if (this.#waiting.length < Math.min(COMPARED_AT_ONCE, capacity / 4)) return
    const steps = this.#waiting.filter(([from, , reward]) => this.#newest - from < capacity && Number.isFinite(reward))
    this.#waiting = []
    if (!this.allowsRelabelling()) return
    for (let first = 0, end = 0; first < steps.length; first = end) {
      for (; end < steps.length && !questions.isFull; end++) {
        const [slot, next] = [steps[end]![0] % capacity, steps[end]![1] % capacity]
        const info = this.infos.get(slot) ?? new Uint8Array(0)
        questions.add(next, slot, 'desired', info)
        // After a step that reaches the goal, the observation may already show the next goal.
        questions.add(next, next, 'desired', info)
        questions.add(next, next, 'achieved', info)
      }
      const answers = this.ask()
      for (let i = first; i < end; i++) this.#noteDifference(steps[i]!, answers, PAIRS_COMPARED * (i - first))
    }
  }

  /** Computes the rewards of the goal pairs collected so far. `allowsRelabelling` must have returned true. */
  ask(): GoalRewards {
    const answers = this.#questions.ask(this.#computeRewards as ComputeRewards)
    if (answers.hasNewAttributes) this.#attributesSettleAt = this.#newest + ATTRIBUTE_DELAY_STEPS * this.#options.rows
    return answers
  }

  /** Whether the goal of a pair ends the episode. */
  ends({ rewards, terminated }: GoalRewards, pair: number): boolean {
    return terminated === null ? this.#endings.ends(rewards[pair]!) : terminated[pair] === 1
  }

  /** Saves or restores what has been found out about the environment's rewards. This is saved even without the replay buffer. */
  findingsState(fields: StateFields): void {
    this.#endings.state(fields)
    this.#judge.state(fields)
  }

  /** Saves or restores the state that belongs to the replay buffer's contents. */
  state(fields: StateFields, filled: number): void {
    usedField(fields, 'differences', this.differences, filled)
    this.infos.state(fields.under('infos'), filled)
    fields.bytes(
      'waiting',
      () => new Uint8Array(Float64Array.from(this.#waiting.flat()).buffer),
      (bytes) => {
        const numbers = [...new Float64Array(Uint8Array.from(bytes).buffer)]
        this.#waiting = []
        while (numbers.length > 0) this.#waiting.push(numbers.splice(0, WAITING_NUMBERS) as [...Waiting])
      },
    )
  }

  /** Saves or restores the state of the running episodes. Needed only if both the buffer and the environments are saved. */
  runningState(fields: StateFields): void {
    startedField(fields, 'lastSteps', this.#lastSteps)
  }

  /** `pair` is the index in `answers` of the step's first goal pair. */
  #noteDifference([from, , reward, terminated, truncated]: Waiting, answers: GoalRewards, pair: number): void {
    const [before, after, atGoal] = [answers.rewards[pair]!, answers.rewards[pair + 1]!, answers.rewards[pair + 2]!]
    const computed = isSameReward(before, reward) || isSameReward(after, reward) ? reward : before
    if (computed !== reward && from < this.#attributesSettleAt) return
    this.differences[from % this.differences.length] = reward - computed
    this.#endings.note(computed, terminated === 1, truncated === 1)
    this.#judge.note(reward, computed, isSameReward(before, atGoal) || (terminated === 1 && this.ends(answers, pair)))
  }
}
