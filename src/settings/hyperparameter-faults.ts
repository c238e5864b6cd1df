/** Validates the hyperparameters that the user gave, after they have been translated to our names. */
import { hyperparameterFaults, hyperparameterRules, replacementOf } from '../learn/hyperparameters.ts'
import { hyperparameterMeant } from '../learn/other-names.ts'
import { assignedName, spelled } from '../util/advice.ts'
import type { Assigned } from './assignments.ts'
import { type Faults, hint } from './faults.ts'

/** Refuses a value that differs from the default and the preset but has no effect, because another hyperparameter replaces it. */
export function checkEffects(algorithm: string, own: Assigned, all: Assigned, preset: Assigned, faults: Faults): void {
  for (const [name, value] of Object.entries(own)) {
    const other = replacementOf(algorithm, name, all)
    if (other !== undefined && value !== preset[name] && value !== hyperparameterRules(algorithm)[name]?.initial)
      faults.add('hyperparameter', `${assignedName(name)} has no effect while ${spelled(other)} is set; leave one of them out.`)
  }
}

/**
 * Whether all hyperparameters in `own` are valid. A fault is added for each that is not. `extra` lists the other names that `--set`
 * accepts, for suggestions.
 */
export function checkHyperparameters(algorithm: string, own: Assigned, extra: readonly string[], faults: Faults): boolean {
  const before = faults.count
  const names = [...Object.keys(hyperparameterRules(algorithm)), ...extra]
  for (const [name, value] of Object.entries(own)) {
    if (names.includes(name))
      for (const message of hyperparameterFaults(algorithm, { [name]: value })) faults.add('hyperparameter', message)
    else {
      const meant = hyperparameterMeant(name)
      const like = meant !== null && names.includes(meant) ? meant : name
      faults.add(
        'hyperparameter',
        `${assignedName(`"${name}"`)} is not a hyperparameter of ${algorithm}; ${hint(spelled(like), names.map(spelled))}`,
      )
    }
  }
  return faults.count === before
}
