/**
 * Paces the algorithms that learn from a replay buffer. The actors' rollouts go into the buffer, and after `learningStarts` every
 * environment step earns `updatesPerStep` updates.
 *
 *     while (intake.collect(parameters)) { ...one update...; intake.updates++ }
 */

import type { Arena } from '../../engines/engine.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { ExperienceSource } from '../collect/experience.ts'
import type { Overlap } from '../collect/lagging-actor.ts'
import { MAX_UPDATES_DUE } from '../limits.ts'
import { randomField, type StateFields } from '../state.ts'
import { ReplayFeed, type ReplayFeedOptions } from './replay-feed.ts'

export interface IntakeOptions extends ReplayFeedOptions {
  readonly source: ExperienceSource
  /** Environment steps before the first update. */
  readonly learningStarts: number
  readonly updatesPerStep: number
  /** Absent if the next rollout is collected only after the updates. */
  readonly overlap?: Overlap
  /** The random stream for sampling from the replay buffer. */
  readonly draws: SeededRandom
}

export class Intake {
  /** Updates taken so far. */
  updates = 0
  readonly #options: IntakeOptions
  readonly #feed: ReplayFeed
  /** The updates that have been earned but not yet made. */
  #due = 0
  /** The updates that other peers' steps have earned since this peer's last rollout. */
  #paidByOthers = 0
  /** The step count at which the replay buffer began to fill. Other peers' steps lower it, so that they count towards `learningStarts`. */
  #emptyAtSteps = 0
  #badRewards = 0
  #tuned: Pick<IntakeOptions, 'updatesPerStep'>

  constructor(options: IntakeOptions) {
    this.#options = options
    this.#tuned = options
    this.#feed = new ReplayFeed(options)
  }

  /**
   * Takes rollouts until an update is due, or just one rollout before `learningStarts`. Returns false if no update is due, including when
   * no rollout arrives in time.
   */
  collect(parameters: Arena): boolean {
    const { source, replay, episodes, learningStarts, overlap } = this.#options
    while (this.#due < 1) {
      source.publish(parameters, this.updates)
      const experience = source.take()
      if (experience === null) break
      this.#feed.take(experience)
      source.release(experience)
      if (episodes.steps - this.#emptyAtSteps < learningStarts || !replay.ready) break
      this.#due += experience.rewards.length * this.#tuned.updatesPerStep + this.#paidByOthers
      this.#paidByOthers = 0
    }
    if (this.#due < 1) return false
    this.#due--
    if (overlap?.isParallel && overlap.needsMore()) source.keepUp?.()
    return true
  }

  /**
   * Credits other peers' steps whose transitions are learned from here. They earn updates like own steps, but only with the next own
   * rollout, so that a peer that is busy updating keeps collecting.
   */
  pay(steps: number): void {
    this.#emptyAtSteps -= steps
    this.#paidByOthers = Math.min(this.#paidByOthers + steps * this.#tuned.updatesPerStep, MAX_UPDATES_DUE)
  }

  tune(values: Pick<IntakeOptions, 'updatesPerStep'>): void {
    this.#tuned = values
  }

  /** Whether any reward since the last call was not finite. */
  hadBadReward(): boolean {
    const before = this.#badRewards
    const { refused, hindsight } = this.#options.replay
    this.#badRewards = this.#feed.badRewards + refused + (hindsight?.badRewards ?? 0)
    return this.#badRewards > before
  }

  /** Saves or restores the counters. The replay buffer is saved if `withMemory` is true, and restored if it was saved. */
  state(fields: StateFields, withMemory: boolean): void {
    const { source, replay, episodes, draws } = this.#options
    const withReplay = fields.restoring ? fields.has('replay/counters') : withMemory
    fields.numbers(
      'counters',
      () => [this.#due, this.updates, this.#emptyAtSteps],
      ([due, updates, emptyAtSteps]) => {
        // Whole updates that were due cannot be made from an empty buffer.
        this.#due = withReplay ? due! : due! % 1
        this.updates = updates!
        this.#emptyAtSteps = withReplay ? emptyAtSteps! : episodes.steps
      },
    )
    randomField(fields, 'draws', draws)
    replay.hindsight?.realSteps.findingsState(fields)
    if (withReplay) replay.state(fields.under('replay'))
    if (source.state(fields)) {
      if (withReplay) this.#feed.state(fields.under('open'))
      episodes.runningState(fields)
    }
    if (fields.restoring) this.hadBadReward()
  }
}

/**
 * The most stored observations that may not yet be complete transitions: n + 1 per environment, and as many final observations if all its
 * episodes are short.
 */
export function unfinished(environments: number, n: number): number {
  return 2 * environments * (n + 1)
}

/** Returns `capacity`. Throws `hyperparameter` if it cannot hold the `unfinished` observations. */
export function requireCapacity(algorithm: string, capacity: number, environments: number, n: number): number {
  const least = unfinished(environments, n)
  if (capacity >= least) return capacity
  throw new GrapevineError(
    'hyperparameter',
    'local',
    `The hyperparameter replayCapacity of ${algorithm} must be at least ${least} for ${environments} environments${n === 1 ? '' : ` and nStep ${n}`}, not ${capacity}.`,
    { capacity, least },
  )
}
