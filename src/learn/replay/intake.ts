/**
 * The rhythm of algorithms that learn from a replay memory: rollouts of their actors go into it, and every environment step pays for so many updates
 * once the memory has some to begin with.
 *
 *   while (intake.collect(parameters)) { ...one update...; intake.updates++ }
 */

import type { Arena } from '../../engines/engine.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { Episodes } from '../collect/episodes.ts'
import type { ExperienceSource } from '../collect/experience.ts'
import { MAX_UPDATES_DUE } from '../limits.ts'
import { randomField, type StateFields } from '../state.ts'
import type { PrioritisedReplay } from './replay.ts'
import { ReplayFeed } from './replay-feed.ts'
import type { RewardUnits } from './units.ts'

export interface IntakeOptions {
  readonly source: ExperienceSource
  readonly replay: PrioritisedReplay
  readonly episodes: Episodes
  /** Environments of all actors. */
  readonly rows: number
  readonly nStep: number
  readonly gamma: number
  /** Of the actors' first priorities; absent: actors give none. */
  readonly units?: RewardUnits
  /** Environment steps before the first update. */
  readonly learningStarts: number
  readonly updatesPerStep: number
  /** What draws from the memory. */
  readonly draws: SeededRandom
}

export class Intake {
  /** Updates taken so far. */
  updates = 0
  readonly #options: IntakeOptions
  readonly #feed: ReplayFeed
  /** Updates that the steps so far have paid for. */
  #due = 0
  /** Updates that others' steps have paid for since. */
  #paidByOthers = 0
  /** Steps made before the memory began to fill. */
  #emptyAtSteps = 0
  #badRewards = 0
  #tuned: Pick<IntakeOptions, 'updatesPerStep'>

  constructor(options: IntakeOptions) {
    this.#options = options
    this.#tuned = options
    this.#feed = new ReplayFeed(options)
  }

  /** Takes rollouts until an update is due (before `learningStarts`: one). False: none is, also where no rollout came for a while. */
  collect(parameters: Arena): boolean {
    const { source, replay, episodes, learningStarts } = this.#options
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
    return true
  }

  /**
   * Steps that others made, and whose transitions are learned from here, pay as own ones do: once the next own rollout is there, so that a peer that is busy
   * with updates goes on collecting.
   */
  pay(steps: number): void {
    this.#emptyAtSteps -= steps
    this.#paidByOthers = Math.min(this.#paidByOthers + steps * this.#tuned.updatesPerStep, MAX_UPDATES_DUE)
  }

  tune(values: Pick<IntakeOptions, 'updatesPerStep'>): void {
    this.#tuned = values
  }

  /** Whether there were rewards since the last call that are not finite. */
  hadBadReward(): boolean {
    const before = this.#badRewards
    const { refused, hindsight } = this.#options.replay
    this.#badRewards = this.#feed.badRewards + refused + (hindsight?.badRewards ?? 0)
    return this.#badRewards > before
  }

  /** With the memory where it is wanted, or was saved. */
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

/** Each environment may hold n + 1 observations that are not complete transitions yet, and as many final ones where all its episodes are short. */
export function unfinished(environments: number, n: number): number {
  return 2 * environments * (n + 1)
}

/** The capacity, which must hold those. Throws `hyperparameter`. */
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
