/** Keeps a recent stretch of a few environments' steps, in which learn/hidden-state.ts looks for what the observations hide. */
import type { Transitions } from '../../ports/learner.ts'
import type { Experience } from './experience.ts'

/** The transitions of a recording, and the most environments that they come from. */
const RECORDED = { transitions: 4_096, environments: 8 }
/** The most values of an observation. A recording is too short to predict anything from more. */
const MOST_VALUES = 128
/** The steps of each environment before the first recording, in which the observation normaliser settles. */
const FIRST_STEP = 256

export class Recorder {
  /** The last complete recording. */
  latest: Transitions | null = null
  #open: Transitions | null = null
  #filled = 0
  #steps = 0
  /** Each recording begins at twice the steps at which the last one ended, so that recording costs a long run nothing. */
  #nextAt = FIRST_STEP

  /** Takes the first `length` steps of a rollout that continues the last one. */
  note(rollout: Experience, length: number): void {
    const { environments: all, observationSize: size, actionWidth: width } = rollout.shape
    this.#steps += length
    if (this.#steps < this.#nextAt || size > MOST_VALUES || rollout.absent !== null) return
    const environments = Math.min(all, RECORDED.environments)
    const count = RECORDED.transitions - (RECORDED.transitions % environments)
    if (this.#open?.environments !== environments) {
      const floats = (each: number) => new Float32Array(count * each)
      this.#open = { environments, observations: floats(size), actions: floats(width), rewards: floats(1), ends: new Uint8Array(count) }
      this.#filled = 0
    }
    const { observations, actions, rewards, ends } = this.#open
    for (let from = 0; from < length * all && this.#filled < count; from += all) {
      const to = from + environments
      observations.set(rollout.observations.subarray(from * size, to * size), this.#filled * size)
      actions.set(rollout.actions.subarray(from * width, to * width), this.#filled * width)
      rewards.set(rollout.rawRewards.subarray(from, to), this.#filled)
      for (let row = from; row < to; row++) ends[this.#filled++] = rollout.terminated[row]! | rollout.truncated[row]!
    }
    if (this.#filled === count) [this.latest, this.#open, this.#nextAt] = [this.#open, null, 2 * this.#steps]
  }
}
