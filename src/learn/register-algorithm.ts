/** Registers custom algorithms. A definition is validated once, here, so that mistakes are reported before a run is created. */
import { usageError } from '../util/errors.ts'
import type { AlgorithmDefinition } from './algorithms/definition.ts'
import { addAlgorithm, algorithmsWith } from './algorithms/registry.ts'
import { isValid } from './hyperparameters.ts'

/** Every algorithm needs these, because the rollout sizing and the update step read them. */
const REQUIRED_HYPERPARAMETERS = ['environments', 'rolloutLength', 'learningRate']

/**
 * Makes a custom algorithm known in this thread, for `algo` of `createPeer` and `simulate`; every peer of such a run must register it
 * before it joins. Other threads do not know the algorithm, so its learner runs in this thread too, and it has no actor threads. Throws
 * `usage` for an id that is taken and for an incomplete definition.
 */
export function registerAlgorithm<Values>(definition: Omit<AlgorithmDefinition<Values>, 'loadActor'>): void {
  const { id, aliases = [] } = definition ?? {}
  for (const name of [id].concat(aliases)) {
    if (typeof name !== 'string' || !/^[a-z][a-z0-9-]{0,31}$/.test(name)) {
      throw usageError(`"${name}" is not a valid id for an algorithm; choose a name in lower case.`)
    }
    if (algorithmsWith((known) => known.id === name || known.aliases?.includes(name)).length > 0) {
      throw usageError(`There is already an algorithm "${name}"; choose another id.`)
    }
  }
  const lacking = lackingOf(definition as AlgorithmDefinition)
  if (lacking.length > 0)
    throw usageError(`The definition of the algorithm "${id}" needs ${lacking.join('; ')}. See "Adding an algorithm" in docs/library.md.`)
  addAlgorithm({ ...definition, loadActor: undefined } as unknown as AlgorithmDefinition)
}

function lackingOf(definition: AlgorithmDefinition): readonly string[] {
  const { hyperparameters: rules = {}, presets, actions } = definition
  const isUsable = ({ network, horizonSteps, period, hyperparameters }: Partial<(typeof presets)['*']> = {}) =>
    Array.isArray(network?.torso) && Array.isArray(network.head) && Number(horizonSteps) >= 1 && Number(period) >= 1 && hyperparameters
  return [
    ...(['network', 'optimiser', 'load'] as const)
      .filter((name) => typeof definition[name] !== 'function')
      .map((name) => `a function ${name}`),
    ...(['any', 'discrete', 'bounded'].includes(actions) ? [] : ["actions: 'any', 'discrete' or 'bounded'"]),
    ...REQUIRED_HYPERPARAMETERS.filter((name) => !(name in rules)).map((name) => `the hyperparameter ${name}`),
    ...Object.entries(rules).flatMap(([name, rule]) =>
      rule && isValid(rule, rule.initial) ? [] : [`a valid default (initial) for ${name}`],
    ),
    ...[...new Set(['*', ...Object.keys(presets ?? {})])]
      .filter((name) => !isUsable(presets?.[name]))
      .map((name) => `a preset "${name}" with hyperparameters, network, horizonSteps and period`),
  ]
}
