/** What a search found, as the values of a settings file: a run of the same task with the winner's values, and no search. */
import { optionsHere } from '../../envs/python/tasks/arguments.ts'
import { sourceOf } from '../../envs/source.ts'
import { scaledFinals } from '../../learn/algorithms/finals.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { withDefaults } from '../../learn/algorithms/rules.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { environmentSet } from '../printed.ts'

/** What a manifest does not hold, as this machine's user named it. */
export interface NamedHere {
  /** The file or Python id of a custom environment, and the module of a custom model. */
  readonly env?: string | undefined
  readonly network?: string | undefined
  readonly options: Readonly<Record<string, unknown>>
}

/** It names every hyperparameter, the wrappers and the network, so that no later default changes it; but no seed, and nothing of averaging. */
export function foundSettings({ environment, algorithm, wrappers, network }: Manifest, values: SearchValues, here: NamedHere): object {
  const given = withDefaults(algorithmNamed(algorithm.id).hyperparameters, algorithm.hyperparameters)
  const found = { ...values, ...scaledFinals(algorithm.id, given, values) }
  const { inPython } = sourceOf(environment.id)
  // A member's gamma also discounts in its normaliser of rewards.
  const withGamma = (wrapper: Manifest['wrappers'][number]) =>
    wrapper.id === 'normaliseRewards' && 'gamma' in values ? { ...wrapper, options: { ...wrapper.options, gamma: values.gamma } } : wrapper
  return {
    env: here.env ?? environment.id,
    algo: algorithm.id,
    ...(network.own === undefined ? {} : { network: here.network }),
    set: {
      // What was found comes first.
      ...{ ...found, ...given, ...found, horizonSteps: algorithm.horizonSteps },
      ...environmentSet(inPython ? optionsHere(environment, here.options) : environment.options, inPython),
      ...(environment.opponent === undefined ? {} : { opponent: environment.opponent }),
      ...{ wrappers: wrappers.map(withGamma), ...(network.own === undefined ? { network } : {}) },
    },
  }
}
