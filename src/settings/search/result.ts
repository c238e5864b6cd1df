/**
 * The result of a search as the values of a settings file: a run of the same task with the winner's hyperparameters, and without a search.
 */
import { optionsHere } from '../../envs/identity/arguments/arguments.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { scaledFinals } from '../../learn/algorithms/finals.ts'
import { algorithmNamed } from '../../learn/algorithms/registry.ts'
import { withDefaults } from '../../learn/algorithms/rules.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { environmentSet } from '../printed.ts'

/** The settings that a manifest does not hold, as the user gave them on this machine. */
export interface NamedHere {
  /** The file or Python id of a custom environment, and the module of a custom model. */
  readonly env?: string | undefined
  readonly network?: string | undefined
  readonly options: Readonly<Record<string, unknown>>
}

/**
 * Builds the settings from the winner's hyperparameters `values`. The settings name every hyperparameter, the wrappers and the network, so
 * that later changes of defaults do not affect them. They include no seed and no averaging settings.
 */
export function foundSettings({ environment, algorithm, wrappers, network }: Manifest, values: SearchValues, here: NamedHere): object {
  const given = withDefaults(algorithmNamed(algorithm.id).hyperparameters, algorithm.hyperparameters)
  const found = { ...values, ...scaledFinals(algorithm.id, given, values) }
  const { inPython } = sourceOf(environment.id)
  // A candidate's gamma is also the discount of its reward normaliser.
  const withGamma = (wrapper: Manifest['wrappers'][number]) =>
    wrapper.id === 'normaliseRewards' && 'gamma' in values ? { ...wrapper, options: { ...wrapper.options, gamma: values.gamma } } : wrapper
  return {
    env: here.env ?? environment.id,
    algo: algorithm.id,
    ...(network.own === undefined ? {} : { network: here.network }),
    set: {
      // `found` is spread twice, so that its keys come first and its values win.
      ...{ ...found, ...given, ...found, horizonSteps: algorithm.horizonSteps },
      ...environmentSet(inPython ? optionsHere(environment, here.options) : environment.options, inPython),
      ...(environment.opponent === undefined ? {} : { opponent: environment.opponent }),
      ...{ wrappers: wrappers.map(withGamma), ...(network.own === undefined ? { network } : {}) },
    },
  }
}
