/**
 * Pure functions that choose the best algorithm for an environment: by its presets' results or, without a preset, by its spaces and step
 * time.
 */
import type { VectorEnvironment } from '../../envs/types.ts'
import { algorithmNamed, DEFAULT_ALGORITHM, PREFERRED_ALGORITHMS } from '../algorithms/registry.ts'
import { hasPicture } from '../networks/pictures.ts'
import { CLASSIC_PRESET, hasBoundedActions, hasPreset, preset } from '../presets.ts'

/**
 * Why an algorithm was chosen. `settings`: the usual algorithm does not accept the given settings. `policy`: it trained the policy that the
 * run starts from.
 */
export type AlgorithmReason = 'given' | 'best_result' | 'general' | 'classic' | 'settings' | 'slow_steps' | 'policy' | 'goals'

/** Returns within this share of the best one count as a tie, because seeds differ by as much. */
const TIED_WITHIN = 0.05

/**
 * The time of one environment step from which SAC is faster than PPO: the steps that SAC saves then outweigh its slower updates, even with
 * eight environments in parallel. It is a rough estimate: PPO needs about 1.5 times the steps, and SAC about 1.7 ms more for each.
 */
export const SLOW_STEP_MS = 20

/** The algorithm that version 0.2.0 chose by default. */
export function classicAlgorithm(environment: string): string {
  return PREFERRED_ALGORITHMS.find((algorithm) => hasPreset(algorithm, environment, CLASSIC_PRESET)) ?? DEFAULT_ALGORITHM
}

/**
 * The algorithm whose preset reached the highest return; ties go to the preferred one. Epsilon-greedy algorithms report the returns of
 * greedy evaluations, and the others those of training, so only algorithms of the same kind as the first are compared.
 */
export function bestAlgorithm(environment: string): string {
  const tuned = PREFERRED_ALGORITHMS.filter((algorithm) => hasPreset(algorithm, environment))
  const isGreedy = (algorithm: string) => algorithmNamed(algorithm).epsilon !== undefined
  const comparable = tuned.filter((algorithm) => isGreedy(algorithm) === isGreedy(tuned[0]!))
  const returnOf = (algorithm: string) => preset(algorithm, environment).result?.returnMean ?? Number.NEGATIVE_INFINITY
  const best = Math.max(...comparable.map(returnOf))
  return comparable.find((algorithm) => returnOf(algorithm) >= best - TIED_WITHIN * Math.abs(best)) ?? DEFAULT_ALGORITHM
}

/**
 * Whether SAC reaches a given return sooner than PPO. This was measured only for one agent and dense networks; convolutions make each
 * update far slower.
 */
export function replayPays(stepMs: number, one: Pick<VectorEnvironment, 'observationSpace' | 'actionSpace' | 'count'>): boolean {
  return stepMs >= SLOW_STEP_MS && one.count === 1 && hasBoundedActions(one.actionSpace) && !hasPicture(one.observationSpace)
}
