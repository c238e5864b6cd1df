/**
 * The algorithms that this thread knows. A new built-in one adds its definition to the list below and touches nothing else.
 * Definitions lead to the algorithms' code, so nothing that an algorithm imports (collect, replay, sharing) may import this file: that is a cycle.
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

/** Ids of all known algorithms; it grows with each registration. */
export const ALGORITHMS: readonly string[] = ids

/** Where none is named, the presets of these compete; the earlier one wins a tie. */
export const PREFERRED_ALGORITHMS: readonly string[] = [a2c.id, ppo.id, apex.id]

/** It learns most environments without tuning. */
export const DEFAULT_ALGORITHM = ppo.id

/** For slow environments with continuous actions. */
export const FEWEST_STEPS_ALGORITHM = sac.id

/** The default of release 3afa0c7 for every environment; its command lines still mean it. */
export const FIRST_DEFAULT_ALGORITHM = a2c.id

/** Undefined for an id that is not known here, such as that of another peer's manifest. */
export function findAlgorithm(id: string): AlgorithmDefinition | undefined {
  return definitions.find((definition) => definition.id === id)
}

/** Throws `algorithm` for an unknown id. */
export function algorithmNamed(id: string): AlgorithmDefinition {
  const found = findAlgorithm(id)
  if (found !== undefined) return found
  throw new GrapevineError('algorithm', 'local', `There is no algorithm '${id}'; there are: ${ALGORITHMS.join(', ')}.`, { algorithm: id })
}

/** Ids of the algorithms that have an ability, for messages. */
export function algorithmsWith(ability: (definition: AlgorithmDefinition) => unknown): readonly string[] {
  return definitions.filter(ability).map(({ id }) => id)
}

/** For `registerAlgorithm`, which has checked the definition. */
export function addAlgorithm(definition: AlgorithmDefinition): void {
  definitions.push(definition)
  ids.push(definition.id)
}

/** Whether a program registered it, so that no other thread knows it. */
export function isCustomAlgorithm(id: string): boolean {
  return ids.indexOf(id) >= BUILT_IN_COUNT
}
