/** Which algorithm suits an environment best: by the presets' results, or without a preset by its spaces and the time of a step. Pure. */
import type { VectorEnvironment } from '../../envs/types.ts'
import { algorithmNamed, DEFAULT_ALGORITHM, PREFERRED_ALGORITHMS } from '../algorithms/registry.ts'
import { hasPicture } from '../networks/pictures.ts'
import { CLASSIC_PRESET, hasBoundedActions, hasPreset, preset } from '../presets.ts'

/** `settings`: the usual algorithm does not accept what was given. `policy`: it trained the policy that the run starts from. */
export type AlgorithmReason = 'given' | 'best_result' | 'general' | 'classic' | 'settings' | 'slow_steps' | 'policy' | 'goals'

/** Returns tie within this share of the best one: seeds differ by as much. */
const TIED_WITHIN = 0.05

/** Step time from which SAC's fewer steps outweigh its updates, even with eight environments in parallel (docs/measurements.md, "PPO or SAC"). */
export const SLOW_STEP_MS = 20

/** The default of version 0.2.0. */
export function classicAlgorithm(environment: string): string {
  return PREFERRED_ALGORITHMS.find((algorithm) => hasPreset(algorithm, environment, CLASSIC_PRESET)) ?? DEFAULT_ALGORITHM
}

/** The one whose preset reached the highest return; the preferred one in a tie. Greedy returns are not compared with those of training. */
export function bestAlgorithm(environment: string): string {
  const tuned = PREFERRED_ALGORITHMS.filter((algorithm) => hasPreset(algorithm, environment))
  const isGreedy = (algorithm: string) => algorithmNamed(algorithm).epsilon !== undefined
  const comparable = tuned.filter((algorithm) => isGreedy(algorithm) === isGreedy(tuned[0]!))
  const returnOf = (algorithm: string) => preset(algorithm, environment).result?.returnMean ?? Number.NEGATIVE_INFINITY
  const best = Math.max(...comparable.map(returnOf))
  return comparable.find((algorithm) => returnOf(algorithm) >= best - TIED_WITHIN * Math.abs(best)) ?? DEFAULT_ALGORITHM
}

/** Whether SAC reaches a return sooner than PPO. Measured for one agent and dense networks only; convolutions make each update far slower. */
export function replayPays(stepMs: number, one: Pick<VectorEnvironment, 'observationSpace' | 'actionSpace' | 'count'>): boolean {
  return stepMs >= SLOW_STEP_MS && one.count === 1 && hasBoundedActions(one.actionSpace) && !hasPicture(one.observationSpace)
}
