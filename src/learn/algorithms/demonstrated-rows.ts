/**
 * Adds demonstrations to an off-policy learner. They are kept in a separate replay buffer that is never overwritten, and fill the last rows
 * of every batch. On those rows an extra imitation gradient pulls the policy towards the demonstrated actions, because Q values alone say
 * nothing about actions that were never taken. That gradient is scaled by the learner's own, so the scale of rewards does not matter, and
 * it fades out over the first half of `horizonSteps` (the length of the learning rate schedule), or over `imitationUpdates` updates if
 * those take longer. Demonstrations without rewards give no TD targets, so only SAC's actor learns from them, not its critics. [After DQfD,
 * arXiv 1704.03732, and TD3+BC, arXiv 2106.06860]
 */

import type { Scaling } from '../../envs/wrappers/layer.ts'
import type { ReplayedDemonstrations } from '../../ports/demonstrations.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Random } from '../../ports/random.ts'
import { tanh } from '../../util/maths.ts'
import { FrameStore } from '../frames/store.ts'
import { linearSchedule } from '../maths/schedules.ts'
import type { Actions } from '../networks/heads/head.ts'
import { NStepTransitions } from '../replay/n-step.ts'
import { PrioritisedReplay, type ReplayBatch } from '../replay/replay.ts'
import { rowsOfBatch } from '../sharing/transitions.ts'

/** The share of `horizonSteps` over which imitation fades. */
const IMITATED_SHARE = 0.5

/** The imitation gradient for a continuous action that is off by 1, as a multiple of the mean magnitude of the critics' gradient. */
const ACTION_PULL = 40

/** The imitation gradient for a Q value within the margin, as a multiple of the mean magnitude of the TD loss's gradient. */
const MARGIN_PULL = 4

interface Options {
  readonly demonstrationShare: number
  readonly imitationUpdates?: number
  readonly nStep: number
  /** The discount factor with which n-step transitions are stored. */
  readonly gamma: number
  /** True if a terminating step must be stored as a one-step transition. `RewardUnits.countsSteps` gives the reason. */
  readonly countsSteps?: boolean
}

/** A learner's progress, which decides how far imitation has faded. */
interface Position {
  readonly scheduleSteps: number
  readonly updates: number
}

export class DemonstratedRows {
  /** The rows that the learner fills: those before the demonstrated ones, or all of them if the demonstrations have no rewards. */
  readonly rest: ReplayBatch<Actions>
  readonly #rows: ReplayBatch<Actions>
  readonly #replay: PrioritisedReplay
  /** The action masks by replay slot. Empty without masks. */
  readonly #masks: Uint8Array[] = []
  readonly #fadingSteps: number
  readonly #fadingUpdates: number
  readonly #lacksRewards: boolean

  /** Returns null if this peer has no demonstrations, or if the batch is too small to give them a row. */
  static of({ demonstrations, algorithm }: LearnerSettings, batch: ReplayBatch<Actions>, options: Options): DemonstratedRows | null {
    const { length } = batch.slots
    const first = Math.max(1, Math.floor(length * (1 - options.demonstrationShare)))
    if (demonstrations === undefined || first === length) return null
    return new DemonstratedRows(demonstrations, batch, first, { ...options, ...algorithm })
  }

  private constructor(
    { episodes, space, observations }: ReplayedDemonstrations,
    batch: ReplayBatch<Actions>,
    first: number,
    options: Options & { horizonSteps: number },
  ) {
    const { length } = batch.slots
    const maskSize = (batch.nextMasks?.length ?? 0) / length
    this.#lacksRewards = episodes[0]!.lacksRewards === true
    this.rest = this.#lacksRewards ? batch : rowsOfBatch(batch, 0, first)
    this.#rows = rowsOfBatch(batch, first, length)
    this.#fadingSteps = IMITATED_SHARE * options.horizonSteps
    this.#fadingUpdates = options.imitationUpdates ?? 0
    const replay = new PrioritisedReplay({
      ...{ alpha: 0, maskSize, space },
      capacity: episodes.reduce((sum, { rewards }) => sum + rewards.length + 1, 0),
      actionWidth: batch.actions instanceof Int32Array ? 0 : batch.actions.length / length,
    })
    this.#replay = replay
    const [shown, row] = [new FrameStore(space, replay.capacity), new Float32Array(batch.observations.length / length)]
    shown.unpack(observations)
    const push = (number: number, masks: Uint8Array | null, step: number): number => {
      shown.read(number, row, 0)
      return replay.push(row, 0, masks?.subarray(step * maskSize) ?? null, replay.pushed - 1)
    }
    let begins = 0
    const transitions = new NStepTransitions(1, options.nStep, options.gamma, replay)
    for (const { actions, rewards, masks, terminated } of episodes) {
      for (const [step, reward] of rewards.entries()) {
        const slot = push(begins + step, masks, step)
        if (masks !== null) this.#masks[slot] = masks.subarray(step * maskSize, (step + 1) * maskSize)
        replay.act(slot, actions, step)
        transitions.follow(0, slot, 0)
        if (options.countsSteps && terminated && step === rewards.length - 1) transitions.cut(0, 0)
        transitions.act(0, actions[step]!, 0)
        transitions.reward(0, reward)
      }
      if (terminated) transitions.terminate(0)
      else transitions.truncate(0, push(begins + rewards.length, masks, rewards.length), 0)
      begins += rewards.length + 1
    }
  }

  /** Draws the demonstrated rows of the critics' batch. */
  sample(random: Random): void {
    if (!this.#lacksRewards) this.#replay.sample(random, 0, this.#rows)
  }

  /**
   * Draws the rows of demonstrations without rewards. Call this after the critics have learned from the batch. `scaling` normalises these
   * rows, as it has already normalised the others. Returns whether any rows were replaced.
   */
  sampleForActor(random: Random, scaling: Scaling | null, position: Position): boolean {
    if (!this.#lacksRewards || this.#weight(position) === 0) return false
    // Draw into a copy of `slots`, because the learner reports sample ages from the slots of its own replay buffer.
    this.#replay.sample(random, 0, { ...this.#rows, slots: this.#rows.slots.slice() })
    scaling?.apply(this.#rows.observations)
    return true
  }

  /**
   * Adds to `dMean` a gradient that pulls tanh(mean) towards the demonstrated actions. `dActions` is the critics' gradient. All are [n, a].
   */
  imitateActions(mean: Float32Array, dActions: Float32Array, dMean: Float32Array, position: Position): void {
    const { actions } = this.#rows
    const first = mean.length - actions.length
    const pull = (this.#weight(position) * ACTION_PULL * totalSize(dActions)) / dActions.length
    for (let i = 0; i < actions.length; i++) dMean[first + i]! += pull * (tanh(mean[first + i]!) - actions[i]!)
  }

  /**
   * Adds to `dQ` the gradient of a margin loss, which keeps a demonstrated action's Q value above the others by the mean magnitude of
   * `tdErrors` [n]. `q` and `dQ` are [n, A].
   */
  imitateChoices(q: Float32Array, tdErrors: Float32Array, dQ: Float32Array, scheduleSteps: number): void {
    const { actions, slots } = this.#rows
    const width = q.length / tdErrors.length
    const margin = totalSize(tdErrors) / tdErrors.length
    const pull = (this.#weight({ scheduleSteps, updates: 0 }) * MARGIN_PULL * totalSize(dQ)) / tdErrors.length
    for (let i = 0; i < actions.length && pull > 0; i++) {
      const [row, mask] = [(this.rest.slots.length + i) * width, this.#masks[slots[i]!]]
      const shown = row + actions[i]!
      let [rival, highest] = [shown, q[shown]! - margin]
      for (let at = row; at < row + width; at++)
        if (at !== shown && mask?.[at - row] !== 0 && q[at]! > highest) [rival, highest] = [at, q[at]!]
      if (rival === shown) continue
      dQ[rival]! += pull
      dQ[shown]! -= pull
    }
  }

  #weight({ scheduleSteps, updates }: Position): number {
    const byUpdates = updates < this.#fadingUpdates ? 1 - updates / this.#fadingUpdates : 0
    return Math.max(byUpdates, linearSchedule(1, 0, this.#fadingSteps, scheduleSteps))
  }
}

function totalSize(values: Float32Array): number {
  let sum = 0
  for (let i = 0; i < values.length; i++) sum += Math.abs(values[i]!)
  return sum
}
