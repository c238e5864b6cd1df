/**
 * Chooses the algorithm of a new run from its settings: the best algorithm for the environment among those that accept all given settings.
 */

import { algorithmNamed, DEFAULT_ALGORITHM, PLAIN_ALGORITHM } from '../learn/algorithms/registry.ts'
import { type AlgorithmReason, bestAlgorithm, classicAlgorithm } from '../learn/defaults/algorithm.ts'
import { hyperparameterFaults } from '../learn/hyperparameters.ts'
import { CLASSIC_PRESET, DEFAULT_PRESET, hasPreset, presetNames } from '../learn/presets.ts'
import type { Assigned } from './assignments.ts'
import { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'
import { underOurNames } from './hyperparameters.ts'
import { TASK_ASSIGNMENTS } from './readers.ts'
import { canSearch } from './search/choice.ts'

/**
 * Returns the algorithm and the reason for the choice. `sets` holds the hyperparameters from each source (flags or a settings file), under
 * the names that the user typed.
 */
export function chooseAlgorithm(
  environment: string,
  { algo, preset = DEFAULT_PRESET, search }: Pick<GivenSettings, 'algo' | 'preset' | 'search'>,
  sets: readonly Assigned[] = [],
  game = false,
): { readonly algorithm: string; readonly reason: AlgorithmReason } {
  const isClassic = preset === CLASSIC_PRESET
  const usual = isClassic ? classicAlgorithm(environment) : bestAlgorithm(environment)
  // `others` are the fallbacks if the usual algorithm refuses the settings. Except in a search, the plain preset `classic` prefers
  // the plainest algorithm.
  const others = isClassic && !search ? [PLAIN_ALGORITHM, DEFAULT_ALGORITHM] : [DEFAULT_ALGORITHM, PLAIN_ALGORITHM]
  const able = [usual, ...others].filter(
    (id) => (!game || algorithmNamed(id).games) && presetNames(id, environment).includes(preset) && canSearch(id, search),
  )
  // If no algorithm accepts the values, choose an algorithm that knows their names, because it gives the more useful error.
  const algorithm = algo ?? able.find((id) => accepts(id, sets)) ?? able.find((id) => knows(id, sets)) ?? able[0] ?? usual
  if (algorithm !== usual) return { algorithm, reason: algo === undefined ? 'settings' : 'given' }
  return { algorithm, reason: isClassic ? 'classic' : hasPreset(usual, environment) ? 'best_result' : 'general' }
}

function accepts(algorithm: string, sets: readonly Assigned[]): boolean {
  const faults = new Faults([])
  const values = hyperparametersOf(algorithm, sets, faults)
  return faults.count === 0 && hyperparameterFaults(algorithm, values).length === 0
}

function knows(algorithm: string, sets: readonly Assigned[]): boolean {
  const { hyperparameters } = algorithmNamed(algorithm)
  return Object.keys(hyperparametersOf(algorithm, sets)).every((name) => Object.hasOwn(hyperparameters, name))
}

function hyperparametersOf(algorithm: string, sets: readonly Assigned[], faults?: Faults): Assigned {
  return Object.fromEntries(Object.entries(underOurNames(algorithm, sets, faults)).filter(([name]) => !TASK_ASSIGNMENTS.includes(name)))
}
