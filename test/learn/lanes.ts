/** Environments in lanes on virtual time: a lane's step passes beside the caller, between `begin` and `finish`. */

import type { Space, VectorBuffers, VectorEnvironment } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'

const OBSERVED = { kind: 'box', shape: [2], low: Float32Array.of(-9, -9), high: Float32Array.of(9, 9) } as const

/** How long a step of a lane takes; `ends`: it ends an episode of the lane's first row, and so resets. */
export type StepMs = (lane: number, ends: boolean) => number

let worlds = 0

/**
 * A registered environment whose row i has episodes of 3 + i steps, truncated in odd rows, and shows i and its age; the reward is the first number of
 * the action. A vector has `lanes` lanes, and a whole step takes as long as its slowest lane.
 */
export class LaneWorld {
  readonly id = `gym:Lanes/${worlds++}-v0`
  nowMs = 0
  /** What its vectors save; null: they cannot. */
  state: Uint8Array | null = null
  readonly #lanes: number
  readonly #stepMs: StepMs

  constructor(lanes: number, stepMs: StepMs, actionSpace: Space = { kind: 'discrete', n: 2 }) {
    this.#lanes = lanes
    this.#stepMs = stepMs
    registerEnv(this.id, { make: () => this.#single(), makeVector: (count) => this.#vector(count, actionSpace) })
  }

  #single(): never {
    throw new Error('only vectors are made here')
  }

  #vector(count: number, actionSpace: Space): VectorEnvironment {
    const firsts = Array.from({ length: this.#lanes + 1 }, (_, lane) => Math.floor((lane * count) / this.#lanes))
    const counts = firsts.slice(1).map((end, lane) => end - firsts[lane]!)
    const [ages, given] = [new Int32Array(count), new Float32Array(count)]
    const doneAtMs = counts.map(() => Number.POSITIVE_INFINITY)
    const show = (row: number, to: Float32Array, at: number) => to.set([row / 8, ages[row]! / 8], 2 * at)
    const begin = (lane: number, actions: Int32Array | Float32Array) => {
      const first = firsts[lane]!
      given.set(actions, first)
      doneAtMs[lane] = this.nowMs + this.#stepMs(lane, ages[first] === 2 + first)
    }
    const finish = (lane: number, out: VectorBuffers, from = firsts[lane]!) => {
      this.nowMs = Math.max(this.nowMs, doneAtMs[lane]!)
      doneAtMs[lane] = Number.POSITIVE_INFINITY
      for (let row = firsts[lane]!; row < firsts[lane + 1]!; row++) {
        const over = Number(++ages[row]! === 3 + row)
        out.rewards[row - from] = given[row]!
        out.terminated[row - from] = over & ~row
        out.truncated[row - from] = over & row
        if (over === 1) show(row, out.finalObservations, row - from)
        ages[row]! *= 1 - over
        show(row, out.observations, row - from)
      }
    }
    return {
      ...{ count, observationSpace: OBSERVED, actionSpace, begin() {}, close() {} },
      ...(this.state === null ? {} : { saveState: () => this.state!, restoreState() {} }),
      reset(_, observations) {
        ages.fill(0)
        for (const row of ages.keys()) show(row, observations, row)
      },
      step(actions, out) {
        for (const lane of counts.keys()) begin(lane, actions.subarray(firsts[lane], firsts[lane + 1]))
        for (const lane of counts.keys()) finish(lane, out, 0)
      },
      lanes: { counts, begin, finish, next: () => doneAtMs.indexOf(Math.min(...doneAtMs)) },
    }
  }
}
