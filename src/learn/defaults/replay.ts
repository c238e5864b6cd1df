/** Turns off the rules of SAC's and Ape-X's general preset that do not suit a run. */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Preset } from '../algorithms/definition.ts'
import type { Task } from '../task.ts'

type Values = Readonly<Record<string, HyperValue>>

/**
 * A given `nStep` keeps Stable-Baselines3's meaning, so its returns are not cut. A trained network has the level of its values in its
 * weights already, and centring would disturb them. What the user gave stays.
 */
export function withSuitedRules(planned: Values, { given = [], source }: Task, { hyperparameters: usual }: Preset): Values {
  const unsuited = [...(planned.nStep === usual.nStep ? [] : ['greedyReturns']), ...(source === undefined ? [] : ['centreValues'])]
  const off = unsuited.filter((name) => name in planned && !given.includes(name))
  return { ...planned, ...Object.fromEntries(off.map((name) => [name, false])) }
}
