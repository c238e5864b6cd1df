/** Records consecutive steps of a few environments, which learn/hidden-state.ts tests for partial observability. */
import type { Transitions } from '../../ports/learner.ts'
import type { Experience } from './experience.ts'

/** The number of transitions in a recording, and the most environments that they come from. */
const RECORDED = { transitions: 4_096, environments: 8 }
/** Observations with more values than this are not recorded, because a recording is too short to fit a model to them. */
const MOST_VALUES = 128
/** The first recording begins after this many steps of each environment, so that the observation normaliser has settled. */
const FIRST_STEP = 256

export class Recorder {
  /** The last complete recording. */
  latest: Transitions | null = null
  #open: Transitions | null = null
  #filled = 0
  #steps = 0
  /**
   * The step count at which the next recording begins. It is twice the count at which the last recording ended, so that recording takes a
   * negligible part of a long run.
   */
  #nextAt = FIRST_STEP

  /** Records from the first `length` steps of `rollout`, if a recording is due. Each rollout must continue the previous call's. */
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
