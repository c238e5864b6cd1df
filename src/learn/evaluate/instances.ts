/** Creates the instances in which an evaluation plays. */

import { describedVector } from '../../envs/fit/described.ts'
import type { Options } from '../../envs/options.ts'
import { findEnvironment, makeEnv, makeVectorEnv, takesTurns } from '../../envs/registry.ts'
import { isIsolated, makeInstances, type Placed } from '../../envs/rehearsal/instances.ts'
import { RULE, ruleError, ruleParts } from '../../envs/rules/option.ts'
import { vectorOfSingles } from '../../envs/singles/from-singles.ts'
import { Wrapper } from '../../envs/singles/wrapper.ts'
import { sourceOf } from '../../envs/source.ts'
import { hasTrials } from '../../envs/trials/option.ts'
import type { Environment, FaultTeller, ResetOptions, ResetResult, StepResult, VectorEnvironment } from '../../envs/types.ts'
import { GrapevineError } from '../../util/errors.ts'

export interface EvaluatedVector extends VectorEnvironment {
  /** While `rests` is true, an instance whose episode has ended waits for the caller's reset. Only a single instance offers this. */
  readonly restAtEnds?: ((rests: boolean) => void) | undefined
}

export interface Placing {
  readonly copies: number
  readonly workers?: number | undefined
  readonly faults?: FaultTeller | undefined
  /** The user's rule, which then chooses all actions in place of the caller. */
  readonly rule?: string | undefined
}

/**
 * Makes the evaluation fail if a Python environment raises, just as it does if a JavaScript environment throws. Otherwise the Python bridge
 * would recreate the instance, and its broken episode would be scored.
 */
export const FAILING: FaultTeller = {
  first: 0,
  tell(message) {
    throw new GrapevineError('environment_failed', 'local', message.replace(/; it was recreated.*/s, ''))
  },
}

/** Throws `rule` if the rule cannot play in this environment. */
export function evaluatedInstances(placed: Placed, given: Options, { copies, workers, faults, rule }: Placing): EvaluatedVector {
  const { id } = placed
  const { inPython, kind } = sourceOf(id)
  const options = rule === undefined ? given : { ...given, [RULE]: rule }
  if (rule !== undefined) requirePlayable(rule, id, given)
  // A rule may keep its state anywhere, also in a global variable. So in Python each copy gets a process, and otherwise one copy plays.
  if (rule !== undefined && inPython && copies > 1) return makeVectorEnv(id, copies, { ...options, processes: copies }, FAILING)
  const isSingle = copies === 1 && faults === undefined && kind !== 'builtin' && (inPython || !isIsolated(placed, given))
  const { vector, makeVector } = findEnvironment(id, given)
  const mayRest = isSingle && !hasTrials(given) && (inPython ? vector : makeVector) === undefined
  if (rule === undefined && !mayRest) return makeInstances(placed, copies, options, faults, workers)
  const resting = new Resting(makeEnv(id, options))
  const isMasked = () => describedVector(id, given).actionMasks !== undefined
  return Object.assign(vectorOfSingles([resting], isMasked), { restAtEnds: (rests: boolean) => resting.rest(rests) })
}

/** Throws `rule` unless the rule can play in the environment `id`. */
export function requirePlayable(rule: string, id: string, options: Options): void {
  const { inPython, kind } = sourceOf(id)
  if (ruleParts(rule).inPython !== inPython) {
    const gymnasium = kind === 'builtin' ? `, or name Gymnasium's environment, such as gym:${id}` : ''
    throw ruleError(rule, `must be in the language of ${id}; write it in ${inPython ? 'Python' : `TypeScript${gymnasium}`}`)
  }
  if (takesTurns(id, options)) throw ruleError(rule, `cannot play the game ${id}; make it one of the game's opponents`)
  const isPlain = describedVector(id, options).count === 1 && findEnvironment(id, options).vector === undefined && !hasTrials(options)
  if (!isPlain) throw ruleError(rule, `needs a single environment with one agent and without trials, and ${id} is none`)
}

/**
 * Leaves out a vector's own reset after an episode while it rests. That reset would skip an entry of a test set, and move a real system
 * once more.
 */
class Resting extends Wrapper implements Environment {
  #rests = false
  #last: StepResult | null = null
  #first: ResetResult | null = null

  rest(rests: boolean): void {
    this.#rests = rests
  }

  reset(options?: ResetOptions): ResetResult {
    const isSkipped = this.#rests && options?.seed === undefined && (this.#last?.terminated || this.#last?.truncated)
    this.#last = null
    if (!isSkipped) this.#first = this.inner.reset(options)
    return this.#first!
  }

  step(action: number | Float32Array): StepResult {
    this.#last = this.inner.step(action)
    return this.#last
  }
}
