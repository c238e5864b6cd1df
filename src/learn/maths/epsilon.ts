/**
 * The exploration rate of each of a peer's environments. Ape-X gives actor i of N epsilon = base^(1 + exponent i / (N - 1)) [Horgan et al.
 * 2018, arXiv 1803.00933, 4.1]. A swarm has no fixed N, so here i / (N - 1) becomes u = (offset + van der Corput(j)) mod 1 for environment
 * j, with one offset per peer. Every peer then covers the whole range of epsilons (the ladder) by itself, and peers that join or leave
 * change no other peer's epsilons. With DQN's schedule, all environments share one epsilon instead.
 */

import { pow } from '../../util/maths.ts'
import { seededRandom } from '../../util/random.ts'
import { linearSchedule } from './schedules.ts'

/** Stable-Baselines3's defaults. */
export const DQN_EXPLORATION = { fraction: 0.1, initial: 1, final: 0.05 }

interface Schedule {
  readonly explorationFraction: number | null
  readonly explorationInitialEps: number | null
  readonly explorationFinalEps: number | null
  readonly learningStarts: number
}

/**
 * Epsilon at `steps`, or null if no exploration schedule is set. As in Stable-Baselines3, epsilon is 1 before `learningStarts`. A
 * `pretrained` policy skips that random phase, and begins at the final epsilon unless the initial one is given.
 */
export function scheduledEpsilon(schedule: Schedule, steps: number, horizonSteps: number, pretrained = false): number | null {
  const { explorationFraction: fraction, explorationInitialEps: initial, explorationFinalEps: final } = schedule
  if ((fraction ?? initial ?? final) === null) return null
  if (steps < schedule.learningStarts && !pretrained) return 1
  const fallingSteps = (fraction ?? DQN_EXPLORATION.fraction) * horizonSteps
  const last = final ?? DQN_EXPLORATION.final
  return linearSchedule(initial ?? (pretrained ? last : DQN_EXPLORATION.initial), last, fallingSteps, steps)
}

interface LadderShape {
  readonly epsilonBase: number
  readonly epsilonExponent: number
}

/** The radical inverse of `index` in base 2: 0, 1/2, 1/4, 3/4, 1/8, ... [van der Corput 1935] */
export function vanDerCorput(index: number): number {
  let value = 0
  for (let rest = index, weight = 0.5; rest > 0; rest = Math.floor(rest / 2), weight /= 2) value += (rest % 2) * weight
  return value
}

/** Ape-X's epsilon at the relative position `u`, 0 <= u <= 1. With the paper's base 0.4 and exponent 7, it falls from 0.4 to 0.4^8. */
export function ladderEpsilon(u: number, { epsilonBase, epsilonExponent }: LadderShape): number {
  return pow(epsilonBase, 1 + epsilonExponent * u)
}

/**
 * One epsilon per row [count], for the peer whose actors have `seed`. The `agents` rows of one environment share an epsilon, because they
 * share a return.
 */
export function ladder(count: number, seed: number, shape: LadderShape, agents = 1): Float64Array {
  const offset = seededRandom(seed, 'epsilon').uniform()
  return Float64Array.from({ length: count }, (_, j) => ladderEpsilon((offset + vanDerCorput(Math.floor(j / agents))) % 1, shape))
}

/** Flags [n] with 1 for the third (rounded up) of the rows with the lowest `epsilons`. Their returns are reported as the policy's. */
export function lowestThird(epsilons: Float64Array): Uint8Array {
  const order = Array.from(epsilons.keys()).sort((a, b) => epsilons[a]! - epsilons[b]!)
  const flags = new Uint8Array(epsilons.length)
  for (const index of order.slice(0, Math.ceil(epsilons.length / 3))) flags[index] = 1
  return flags
}
