/** Creates the instances in which an evaluation plays. */

import { RESTS } from '../../envs/contract/options/internal.ts'
import type { Options } from '../../envs/contract/options/options.ts'
import { hasTrials } from '../../envs/contract/options/trials.ts'
import type { FaultTeller, VectorEnvironment } from '../../envs/contract/types.ts'
import { RULE, ruleError, ruleParts } from '../../envs/identity/rule.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { vectorOfSingles } from '../../envs/javascript/vector.ts'
import { isOwnVector, makeInstances, type Placed } from '../../envs/placement.ts'
import { findEnvironment, makeEnv, makeVectorEnv, takesTurns } from '../../envs/registry.ts'
import { describedVector } from '../../envs/rehearsal/fit/described.ts'
import { Faults } from './broken.ts'

export interface EvaluatedVector extends VectorEnvironment {
  /** True if an instance whose episode has ended waits for the caller's reset (envs/javascript/wrappers/resting.ts). */
  readonly rests?: boolean | undefined
  /** The faults after which an instance was made anew. */
  readonly faults?: Faults | undefined
  /** True for a user's own vector that takes one seed for all its rows. */
  readonly sharesSeed?: boolean | undefined
}

export interface Placing {
  readonly copies: number
  readonly workers?: number | undefined
  readonly faults?: FaultTeller | undefined
  /** The user's rule, which then chooses all actions in place of the caller. */
  readonly rule?: string | undefined
  /** The wrappers that the caller adds. */
  readonly wrappers?: readonly { readonly id: string }[]
}

/** Throws `rule` if the rule cannot play in this environment. */
export function evaluatedInstances(
  placed: Placed,
  given: Options,
  { copies, workers, faults: told, rule, wrappers = [] }: Placing,
): EvaluatedVector {
  const { id } = placed
  const { inPython, kind } = sourceOf(id)
  if (rule !== undefined) requirePlayable(rule, id, given)
  const faults = new Faults(told)
  // An instance does not see the ends that the wrapper timeLimit makes.
  const seesEnds = !wrappers.some((wrapper) => wrapper.id === 'timeLimit')
  const isSingle = inPython ? isPlain(id, given) : kind !== 'builtin' && !hasTrials(given)
  const rests = isSingle && seesEnds
  const options = { ...given, ...(rests && { [RESTS]: true }), ...(rule !== undefined && { [RULE]: rule }) }
  // A rule may keep its state anywhere, also in a global variable. So in Python each copy gets a process, and otherwise one copy plays.
  const vector =
    rule === undefined
      ? makeInstances(placed, copies, options, kind === 'builtin' ? undefined : faults, workers)
      : inPython
        ? makeVectorEnv(id, copies, { ...options, processes: copies }, faults)
        : vectorOfSingles(id, () => makeEnv(id, options), { masked: describedVector(id, given).actionMasks !== undefined }, faults)
  // In TypeScript only an instance shows whether it has several agents or players, and such a one does not rest.
  const isResting = rests && (inPython || (vector.team ?? vector.movers) === undefined)
  const sharesSeed = kind !== 'builtin' && isOwnVector(id, options) && findEnvironment(id, given).vector?.seedsRows !== true
  return Object.assign(vector, { rests: isResting, faults, sharesSeed })
}

/** Whether the environment is a single one with one agent, whose episodes are the caller's. */
function isPlain(id: string, options: Options): boolean {
  const { agents = describedVector(id, options).count, vector } = findEnvironment(id, options)
  return agents === 1 && vector === undefined && !hasTrials(options) && !takesTurns(id, options)
}

/** Throws `rule` unless the rule can play in the environment `id`. */
export function requirePlayable(rule: string, id: string, options: Options): void {
  const { inPython, kind } = sourceOf(id)
  if (ruleParts(rule).inPython !== inPython) {
    const gymnasium = kind === 'builtin' ? `, or name Gymnasium's environment, such as gym:${id}` : ''
    throw ruleError(rule, `must be in the language of ${id}; write it in ${inPython ? 'Python' : `TypeScript${gymnasium}`}`)
  }
  if (takesTurns(id, options)) throw ruleError(rule, `cannot play the game ${id}; make it one of the game's opponents`)
  if (!isPlain(id, options)) throw ruleError(rule, `needs a single environment with one agent and without trials, and ${id} is none`)
}
