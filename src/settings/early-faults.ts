/** Finds out, without the environment, that settings will be refused. Loading it creates an instance, which may be a real system. */
import { ALGORITHMS } from '../learn/algorithms/registry.ts'
import { hyperparameterRules } from '../learn/hyperparameters.ts'
import { withoutEvalEnv } from './eval-env.ts'
import { Faults } from './faults.ts'
import { readGiven } from './given.ts'
import { underOurNames } from './hyperparameters.ts'
import { EXTRA_ASSIGNMENTS, hyperparametersIn } from './new-run.ts'

/** These settings may name files, which are read later. */
const UNREAD = { env: undefined, partner: undefined, hosts: undefined }

/**
 * Whether one of `sources`, the values of a settings file and the flags of `start`, has an unknown name, a value that cannot be read, or a
 * `--set` name that no algorithm knows. `resolveSettings` then says what is wrong.
 */
export function hasEarlyFault(sources: readonly unknown[]): boolean {
  const faults = new Faults([])
  const sets = sources.map((values) => readGiven({ ...Object(values), ...UNREAD }, 'start', null, faults).set)
  const isKnownTo = (algorithm: string): boolean =>
    Object.keys(hyperparametersIn(underOurNames(algorithm, sets.map(withoutEvalEnv)))).every(
      (name) => name in hyperparameterRules(algorithm) || EXTRA_ASSIGNMENTS.includes(name),
    )
  return faults.count > 0 || !ALGORITHMS.some(isKnownTo)
}
