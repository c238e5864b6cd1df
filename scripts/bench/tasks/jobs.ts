/** Ten jobs on one machine, each with a duration and a weight; finished ones are masked. The return is minus the weighted sum of completion times. */
import type { Environment } from '../../../src/envs/types.ts'
import { chance } from './chance.ts'

const JOBS = 10

/** Optimal: the highest weight per duration first. [Smith 1956] */
export function heuristic(observation: Float32Array): number {
  const ratios = Array.from({ length: JOBS }, (_, job) => observation[2 * job + 1]! / (observation[2 * job]! || 1))
  return ratios.indexOf(Math.max(...ratios))
}

export function make(): Environment {
  let random = chance(0)
  /** Duration and weight of each; 0 once it is finished. */
  const jobs = new Float32Array(2 * JOBS)
  const look = () => ({
    observation: jobs.slice(),
    info: { actionMask: Uint8Array.from({ length: JOBS }, (_, job) => Number(jobs[2 * job]! > 0)) },
  })
  return {
    observationSpace: { kind: 'box', shape: [JOBS, 2], low: new Float32Array(2 * JOBS), high: new Float32Array(2 * JOBS).fill(10) },
    actionSpace: { kind: 'discrete', n: JOBS },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      for (let i = 0; i < jobs.length; i++) jobs[i] = 1 + 9 * random()
      return look()
    },
    step(action) {
      const at = 2 * Number(action)
      const reward = -jobs[at]! * jobs.reduce((waiting, value, i) => waiting + (i % 2) * value, 0)
      jobs.fill(0, at, at + 2)
      return { ...look(), reward, terminated: jobs.every((value) => value === 0), truncated: false }
    },
    close() {},
  }
}
