/**
 * The algorithms that this thread knows. To add a built-in one, add its definition to the list below; nothing else changes. Definitions
 * import the algorithms' code, so no module that an algorithm imports (collect, replay, sharing) may import this file. That would be a
 * cycle.
 */
import { GrapevineError } from '../../util/errors.ts'
import { a2c } from './a2c/definition.ts'
import { a3c } from './a3c/definition.ts'
import { apex } from './apex/definition.ts'
import type { AlgorithmDefinition } from './definition.ts'
import { impala } from './impala/definition.ts'
import { ppo } from './ppo/definition.ts'
import { sac } from './sac/definition.ts'

const definitions = [a2c, a3c, apex, impala, ppo, sac] as AlgorithmDefinition<unknown>[] as AlgorithmDefinition[]

const ids = definitions.map(({ id }) => id)
const BUILT_IN_COUNT = ids.length

/** The ids of all known algorithms. The array grows with each registration. */
export const ALGORITHMS: readonly string[] = ids

/** If the user names no algorithm, the presets of these are compared. The earlier one wins a tie. */
export const PREFERRED_ALGORITHMS: readonly string[] = [a2c.id, ppo.id, apex.id]

/** PPO is the default because it learns most environments without tuning. */
export const DEFAULT_ALGORITHM = ppo.id

/** Maps the name of a network output that PPO lacks to the algorithm that has this output. */
export const ALGORITHM_OF_HEAD: Readonly<Record<string, string>> = { logStd: sac.id, advantage: apex.id }

/** The plainest algorithm. It is chosen if the user's settings are valid for it, but not for the usual algorithm. */
export const PLAIN_ALGORITHM = a2c.id

/** The algorithm that often needs the fewest steps for bounded continuous actions. */
export const SAMPLE_EFFICIENT_ALGORITHM = sac.id

/** Undefined for an id that this thread does not know, such as one from another peer's manifest. */
export function findAlgorithm(id: string): AlgorithmDefinition | undefined {
  return definitions.find((definition) => definition.id === id)
}

/** Throws `algorithm` for an unknown id. */
export function algorithmNamed(id: string): AlgorithmDefinition {
  const found = findAlgorithm(id)
  if (found !== undefined) return found
  throw new GrapevineError('algorithm', 'local', `There is no algorithm '${id}'; there are: ${ALGORITHMS.join(', ')}.`, { algorithm: id })
}

/** The ids of the algorithms for which `ability` is truthy, for messages. */
export function algorithmsWith(ability: (definition: AlgorithmDefinition) => unknown): readonly string[] {
  return definitions.filter(ability).map(({ id }) => id)
}

/** Adds a definition that `registerAlgorithm` has validated. */
export function addAlgorithm(definition: AlgorithmDefinition): void {
  definitions.push(definition)
  ids.push(definition.id)
}

/** Whether a user's program registered the algorithm, in which case no other thread knows it. */
export function isCustomAlgorithm(id: string): boolean {
  return ids.indexOf(id) >= BUILT_IN_COUNT
}
