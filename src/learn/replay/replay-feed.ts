/**
 * Feeds actors' rollouts into the replay buffer as n-step transitions, and counts their steps and episodes. Initial priorities come from
 * the actors' own Q values; actors without Q values must use uniform replay. In a multi-agent environment, the rows of agents that took no
 * part in a step are left out.
 *
 * Steps in which the wrapper screenOutliers replaced a value that grew too fast (`Experience.held`) are left out too. If an episode's
 * values explode (`HELD.runaway`), its preceding steps are also discarded. Otherwise a critic would bootstrap from such transitions for as
 * long as the buffer keeps them.
 */

import { boxSpace } from '../../envs/contract/spaces.ts'
import { readGoalInfo } from '../../envs/javascript/adapting/goal-infos.ts'
import { HELD } from '../../envs/wrappers/layer.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { Experience } from '../collect/experience.ts'
import { listField, type StateFields } from '../state.ts'
import { NStepTransitions } from './n-step.ts'
import type { PrioritisedReplay } from './replay.ts'
import type { RewardUnits } from './units.ts'

/** The range of stored continuous actions, which are not yet scaled to the environment's bounds. */
const SQUASHED = boxSpace([1], -1, 1)

/**
 * When an episode's values explode, at least this many of its last steps are discarded. Values that grow by 3 % per step need fewer steps
 * than this to count as exploding.
 */
const DISCARDED_STEPS = 256

export interface ReplayFeedOptions {
  /** The total environments of all actors. */
  readonly rows: number
  readonly nStep: number
  readonly gamma: number
  /**
   * Whether a return ends before an action that is not the greedy one. Otherwise the cost of exploring is charged to the actions before it.
   * [Watkins's Q(lambda): Sutton and Barto 2018, 12.10]
   */
  readonly greedyReturns?: boolean
  readonly replay: PrioritisedReplay
  readonly episodes: Episodes
  /** Converts the actors' TD errors to the network's units. Absent if they are in those units already. */
  readonly units?: RewardUnits
}

export class ReplayFeed {
  /** Rewards so far that were not finite. */
  badRewards = 0
  readonly #replay: PrioritisedReplay
  readonly #episodes: Episodes
  readonly #transitions: NStepTransitions
  readonly #units: RewardUnits | undefined
  readonly #greedyReturns: boolean
  /** For each row, the slots of its running episode's last steps. */
  readonly #recentSlots: readonly number[][]

  constructor({ rows, nStep, gamma, greedyReturns = false, replay, episodes, units }: ReplayFeedOptions) {
    this.#replay = replay
    this.#episodes = episodes
    this.#units = units
    this.#greedyReturns = greedyReturns
    this.#recentSlots = Array.from({ length: rows }, () => [])
    this.#transitions = new NStepTransitions(rows, nStep, gamma, {
      transition: (slot, action, reward, discount, nextSlot, tdError) =>
        replay.transition(slot, action, reward, discount, nextSlot, units?.tdError(tdError, reward, discount) ?? tdError),
    })
  }

  /** `isWarmUp` is true before the first update. The greedy action is then arbitrary, so every action counts as exploring. */
  take(experience: Experience, isWarmUp = false): void {
    const { firstRow, fresh, shape, steps, actions: taken, finalObservations, finalMasks, finalQ } = experience
    const transitions = this.#transitions
    const { hindsight } = this.#replay
    const count = shape.environments
    if (fresh) {
      this.#episodes.forget(firstRow, count)
      for (let i = 0; i < count; i++) {
        transitions.forget(firstRow + i)
        this.#recentSlots[firstRow + i]!.length = 0
        hindsight?.end(firstRow + i)
      }
    }
    if (!shape.discrete) this.#episodes.signs.noteActions(taken, SQUASHED)
    let final = 0
    for (const { observations, actions, masks, rawRewards, held, bestQ, actionQ, out, team, finalInfo, goalInfos } of steps) {
      const { rewards, terminated, truncated } = out
      for (let i = 0; i < count; i++) {
        if (team?.absent[i] === 1) continue
        const slot = this.#replay.push(observations, i, masks, transitions.lastSlot(firstRow + i))
        hindsight?.follow(firstRow + i, this.#replay.pushed - 1)
        this.#replay.act(slot, actions, i)
        transitions.follow(firstRow + i, slot, bestQ[i] ?? 0)
        const explores = this.#greedyReturns && (isWarmUp || actionQ[i]! < bestQ[i]!)
        if (explores || held[i] !== 0 || (terminated[i] === 1 && this.#units?.countsSteps)) transitions.cut(firstRow + i, bestQ[i] ?? 0)
        if (held[i] === 0) transitions.act(firstRow + i, actions[i]!, actionQ[i] ?? 0)
        const recent = this.#recentSlots[firstRow + i]!
        if (recent.push(slot) >= 2 * DISCARDED_STEPS) recent.splice(0, DISCARDED_STEPS)
        if (held[i] === HELD.runaway) for (const each of recent.splice(0)) this.#replay.discard(each)
        if ((terminated[i]! | truncated[i]!) !== 0) recent.length = 0
      }
      hindsight?.countGoals(observations)
      this.#episodes.recordFrom(firstRow, rawRewards, terminated, truncated, team, finalInfo)
      for (let i = 0; i < count; i++) {
        if (team?.absent[i] === 1) continue
        if (!Number.isFinite(rewards[i]!)) this.badRewards++
        transitions.reward(firstRow + i, rewards[i]!)
        hindsight?.step(firstRow + i, { reward: rewards[i]!, truncated: truncated[i] === 1, info: readGoalInfo(goalInfos, i) })
        if (terminated[i] === 1) transitions.terminate(firstRow + i)
      }
      for (let i = 0; i < count; i++) {
        const isTerminal = terminated[i] === 1
        if (truncated[i] !== 1 && !(isTerminal && shape.keepsTerminal)) continue
        if (!isTerminal || hindsight !== null) {
          const slot = this.#replay.push(finalObservations, final, finalMasks, transitions.lastSlot(firstRow + i))
          transitions.truncate(firstRow + i, slot, finalQ[final] ?? 0)
          hindsight?.follow(firstRow + i, this.#replay.pushed - 1, isTerminal)
          hindsight?.end(firstRow + i)
        }
        final++
      }
    }
    hindsight?.realSteps.compare()
  }

  /** Saves or restores the steps that are not yet complete transitions, and the slots that a running episode may yet discard. */
  state(fields: StateFields): void {
    this.#transitions.state(fields)
    // Each row's list is saved as its length, followed by its slots.
    listField(
      fields,
      'recentSlots',
      () => Float64Array.from(this.#recentSlots.flatMap((slots) => [slots.length, ...slots])),
      (numbers) => {
        let at = 0
        for (const slots of this.#recentSlots) {
          const length = numbers[at++]!
          slots.splice(0, slots.length, ...numbers.subarray(at, at + length))
          at += length
        }
      },
    )
    this.#replay.hindsight?.runningState(fields)
  }
}
