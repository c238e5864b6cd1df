/**
 * Demonstrations in an off-policy learner. They lie in a replay buffer of their own, which is never overwritten, and fill the last rows of every
 * batch. On those rows a further gradient holds the policy to the demonstrated actions, since values alone say nothing of actions that nobody took.
 * It is scaled by the learner's own gradient, so that the size of rewards does not matter, and fades over the first half of the schedules.
 * [After DQfD, arXiv 1704.03732, and TD3+BC, arXiv 2106.06860]
 */
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Random } from '../../ports/random.ts'
import { tanh } from '../../util/maths.ts'
import { linearSchedule } from '../maths/schedules.ts'
import type { Actions } from '../networks/heads/head.ts'
import { NStepTransitions } from '../replay/n-step.ts'
import { PrioritisedReplay, type ReplayBatch } from '../replay/replay.ts'
import { rowsOfBatch } from '../sharing/transitions.ts'

/** Share of the schedules over which imitation fades. */
const IMITATED_SHARE = 0.5

/** Pull on a continuous action that is off by 1, over the mean pull of the critics. */
const ACTION_PULL = 40

/** Pull on a Q value within the margin, over the mean pull of the temporal-difference errors. */
const MARGIN_PULL = 4

interface Options {
  readonly demonstrationShare: number
  readonly nStep: number
  /** With which transitions are stored. */
  readonly gamma: number
}

export class DemonstratedRows {
  /** The rows before them, which the learner fills. */
  readonly rest: ReplayBatch<Actions>
  readonly #rows: ReplayBatch<Actions>
  readonly #replay: PrioritisedReplay
  /** By slot; empty without masks. */
  readonly #masks: Uint8Array[] = []
  readonly #fadingSteps: number

  /** Null: this peer has no demonstrations, or the batch no row for them. */
  static of({ demonstrations, algorithm }: LearnerSettings, batch: ReplayBatch<Actions>, options: Options): DemonstratedRows | null {
    const { length } = batch.slots
    const first = Math.max(1, Math.floor(length * (1 - options.demonstrationShare)))
    if (demonstrations === undefined || first === length) return null
    return new DemonstratedRows(demonstrations, batch, first, { ...options, ...algorithm })
  }

  private constructor(
    episodes: readonly Demonstration[],
    batch: ReplayBatch<Actions>,
    first: number,
    options: Options & { horizonSteps: number },
  ) {
    const { length } = batch.slots
    const maskSize = (batch.nextMasks?.length ?? 0) / length
    this.rest = rowsOfBatch(batch, 0, first)
    this.#rows = rowsOfBatch(batch, first, length)
    this.#fadingSteps = IMITATED_SHARE * options.horizonSteps
    const replay = new PrioritisedReplay({
      ...{ bytes: false, alpha: 0, maskSize, observationSize: batch.observations.length / length },
      capacity: episodes.reduce((sum, { rewards }) => sum + rewards.length + 1, 0),
      actionWidth: batch.actions instanceof Int32Array ? 0 : batch.actions.length / length,
    })
    this.#replay = replay
    const transitions = new NStepTransitions(1, options.nStep, options.gamma, replay)
    for (const { observations, actions, rewards, masks, terminated } of episodes) {
      for (const [step, reward] of rewards.entries()) {
        const slot = replay.push(observations, step, masks)
        if (masks !== null) this.#masks[slot] = masks.subarray(step * maskSize, (step + 1) * maskSize)
        replay.act(slot, actions, step)
        transitions.follow(0, slot, 0)
        transitions.act(0, actions[step]!, 0)
        transitions.reward(0, reward)
      }
      if (terminated) transitions.terminate(0)
      else transitions.truncate(0, replay.push(observations, rewards.length, masks), 0)
    }
  }

  sample(random: Random): void {
    this.#replay.sample(random, 0, this.#rows)
  }

  /** Adds to `dMean` what draws tanh(mean) to the demonstrated actions. `dActions`: the critics' gradient. All are [n, a]. */
  imitateActions(mean: Float32Array, dActions: Float32Array, dMean: Float32Array, scheduleSteps: number): void {
    const { actions } = this.#rows
    const first = this.rest.actions.length
    const pull = (this.#weight(scheduleSteps) * ACTION_PULL * totalSize(dActions)) / dActions.length
    for (let i = 0; i < actions.length; i++) dMean[first + i]! += pull * (tanh(mean[first + i]!) - actions[i]!)
  }

  /** Adds to `dQ` what keeps a demonstrated action ahead of the others, by the mean size of `tdErrors` [n]. `q` and `dQ` are [n, A]. */
  imitateChoices(q: Float32Array, tdErrors: Float32Array, dQ: Float32Array, scheduleSteps: number): void {
    const { actions, slots } = this.#rows
    const width = q.length / tdErrors.length
    const margin = totalSize(tdErrors) / tdErrors.length
    const pull = (this.#weight(scheduleSteps) * MARGIN_PULL * totalSize(dQ)) / tdErrors.length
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

  #weight(scheduleSteps: number): number {
    return linearSchedule(1, 0, this.#fadingSteps, scheduleSteps)
  }
}

function totalSize(values: Float32Array): number {
  let sum = 0
  for (let i = 0; i < values.length; i++) sum += Math.abs(values[i]!)
  return sum
}
