import { algorithmNamed, DEFAULT_ALGORITHM, PREFERRED_ALGORITHMS } from '../algorithms/registry.ts'
import { CLASSIC_PRESET, hasPreset, preset } from '../presets.ts'

/**
 * Why an algorithm was chosen. `settings` means that the usual algorithm does not accept the given settings. `policy` means that the chosen
 * algorithm trained the policy that the run starts from.
 */
export type AlgorithmReason = 'given' | 'best_result' | 'general' | 'classic' | 'settings' | 'policy' | 'goals'

/** Returns within this fraction of the best return count as a tie, because seeds differ by as much. */
const TIED_WITHIN = 0.05

/** The algorithm for `--preset classic`: the first of PREFERRED_ALGORITHMS that is tuned for the environment, whatever its result. */
export function classicAlgorithm(environment: string): string {
  return PREFERRED_ALGORITHMS.find((algorithm) => hasPreset(algorithm, environment, CLASSIC_PRESET)) ?? DEFAULT_ALGORITHM
}

/**
 * The algorithm whose preset reached the highest return; a tie goes to the earlier one in PREFERRED_ALGORITHMS. Epsilon-greedy algorithms
 * report the returns of greedy evaluations, and the others those of training. So only algorithms of the same kind as the first tuned one
 * are compared.
 */
export function bestAlgorithm(environment: string): string {
  const tuned = PREFERRED_ALGORITHMS.filter((algorithm) => hasPreset(algorithm, environment))
  const isGreedy = (algorithm: string) => algorithmNamed(algorithm).epsilon !== undefined
  const comparable = tuned.filter((algorithm) => isGreedy(algorithm) === isGreedy(tuned[0]!))
  const returnOf = (algorithm: string) => preset(algorithm, environment).result?.returnMean ?? Number.NEGATIVE_INFINITY
  const best = Math.max(...comparable.map(returnOf))
  return comparable.find((algorithm) => returnOf(algorithm) >= best - TIED_WITHIN * Math.abs(best)) ?? DEFAULT_ALGORITHM
}
