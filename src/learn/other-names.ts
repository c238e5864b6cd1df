/**
 * Guesses which hyperparameter a mistyped word or an unknown flag means, so that an error message can suggest it. The names that `--set`
 * really accepts are translated in settings/hyperparameters.ts.
 */
import { ALGORITHMS, algorithmNamed } from './algorithms/registry.ts'

/** Short forms and spellings that no library uses. The keys are normalised as by `bareName`. */
const INFORMAL: Readonly<Record<string, string>> = { batch: 'batchSize', lr: 'learningRate', optimizer: 'optimiser' }

/** Matches what other libraries call the inputs that only a critic reads, such as `critic_obs`, `obs_groups` or `privileged_obs`. */
const CRITIC_INPUTS = /^(critic|value)(obs|state|key|input)|obs(ervation)?groups|privileged|asymmetric|centralvalue/

/** Normalises a name for comparison: lower case, without hyphens and underscores. */
export function bareName(word: string): string {
  return word.toLowerCase().replace(/[-_]/g, '')
}

/** The hyperparameter, of any algorithm, that `word` means in any spelling. Null if there is none. */
export function hyperparameterMeant(word: string): string | null {
  const bare = bareName(word)
  const rules = ALGORITHMS.flatMap((id) => Object.entries(algorithmNamed(id).hyperparameters))
  const found = rules.find(([name, { sb3 = name, cleanRl = name }]) => [name, sb3, cleanRl].map(bareName).includes(bare))
  return found?.[0] ?? (Object.hasOwn(INFORMAL, bare) ? INFORMAL[bare]! : CRITIC_INPUTS.test(bare) ? 'criticOnly' : null)
}
