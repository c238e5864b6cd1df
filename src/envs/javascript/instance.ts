/**
 * Creates the instances of a registered environment. The placeholder `{index}` in an instance's options is replaced by a number that no
 * other instance has. Each instance is closed exactly once, even if it turns out to be unusable.
 */

import { GrapevineError, messageOf } from '../../util/errors.ts'
import { noteThrown } from '../../util/thrown.ts'
import { withoutFitOptions } from '../contract/options/fit.ts'
import { besideOthers } from '../contract/options/indexed.ts'
import { ONE_AGENT } from '../contract/options/internal.ts'
import { maxRowsIn, withoutMaxRows } from '../contract/options/max-rows.ts'
import { instanceSeed } from '../contract/seeds.ts'
import type { Environment, VectorEnvironment } from '../contract/types.ts'
import { closeBroken } from '../host/fault-texts.ts'
import { callInstance, openInstance } from '../host/life/instances.ts'
import { ATTRIBUTES_FILE } from '../identity/attributes.ts'
import { RULE } from '../identity/rule.ts'
import { adaptEnvironment } from './adapting/adapt.ts'
import { hasAsyncStep, isPromise, notePromise } from './adapting/promises.ts'
import { ruled } from './wrappers/ruled.ts'

type Options = Readonly<Record<PropertyKey, unknown>>

/** If `given` is a class, returns a function that constructs it with the options. Any other function is returned unchanged. */
export function factoryOf(given: object): (options: Options) => unknown {
  if (!isClass(given)) return given as (options: Options) => unknown
  // Without options, the constructor gets no argument, so that its default parameters apply.
  return (options) => (Object.keys(options).length === 0 && given.length === 0 ? new given() : new given(options))
}

/** The source text is tested too, because a class that defines `step` as a field has no such method in its prototype. */
function isClass(value: unknown): value is new (options?: Options) => unknown {
  return isEnvironmentClass(value) || (typeof value === 'function' && /^class\b/.test(Function.prototype.toString.call(value)))
}

export function isEnvironmentClass(value: unknown): boolean {
  return typeof value === 'function' && typeof value.prototype?.step === 'function'
}

/** The options that the user's `make` gets. Grapevine applies the others around the instance. */
export function ownOptions(options: Options): Options {
  const { [ONE_AGENT]: _, [RULE]: __, ...own } = withoutFitOptions(withoutMaxRows(options))
  return own
}

/**
 * Creates one instance of a custom environment with the user's function `make`, and adapts it to the `Environment` interface. Errors of
 * `make` and `adaptEnvironment` are passed on.
 */
export function ownInstance(id: string, options: Options, make: (options: Options) => unknown, players?: number): Environment {
  const { [ONE_AGENT]: isOneAgent, [RULE]: rule } = options
  const maxRows = maxRowsIn(options)
  const opened = openInstance(ownOptions(options), (given) => notingErrors(make, given))
  const { made } = opened
  // `adaptEnvironment` refuses a promise, but the instance that an asynchronous `make` creates later must still be closed.
  if (isPromise(made)) notePromise(made.then((late) => (late as Partial<Environment> | null)?.close?.()))
  if (hasAsyncStep(made)) notePromise(Promise.resolve())
  const close = (): void => {
    const returned = opened.close()
    if (isPromise(returned)) notePromise(returned)
  }
  const environment = closingOnError([{ close }], () =>
    adaptEnvironment(
      typeof rule === 'string' ? ruled(made as object, rule) : made,
      id,
      isOneAgent === true ? null : players,
      maxRows,
      options,
    ),
  )
  const [reset, step] = [environment.reset.bind(environment), environment.step.bind(environment)]
  return Object.assign(environment, {
    reset: (how) => callInstance(() => notingErrors(reset, how), 'reset'),
    step: (action) => callInstance(() => notingErrors(step, action), 'step'),
    close,
  } satisfies Partial<Environment>)
}

function notingErrors<Given, Result>(call: (given: Given) => Result, given: Given): Result {
  try {
    return call(given)
  } catch (error) {
    throw noteThrown(error)
  }
}

/** Opens the user's own vector environment, which counts as one instance. The user's object is wrapped in a proxy and never modified. */
export function ownVector(options: Options, make: (options: Options) => VectorEnvironment): VectorEnvironment {
  const { [ONE_AGENT]: _, [ATTRIBUTES_FILE]: __, ...own }: Options = withoutFitOptions(withoutMaxRows(options))
  const { made, close } = openInstance(own, make)
  if (typeof made !== 'object' || made === null) return made
  const methods = new Map<PropertyKey, unknown>([['close', close]])
  methods.set('reset', (seed: number | null, observations: Float32Array) =>
    callInstance(() => made.reset(seed === null ? null : instanceSeed(seed), observations)),
  )
  return new Proxy(Object.create(made) as VectorEnvironment, {
    get(added, name) {
      if (Object.hasOwn(added, name)) return Reflect.get(added, name)
      const member: unknown = methods.get(name) ?? Reflect.get(made, name)
      if (typeof member !== 'function' || methods.has(name)) return member
      methods.set(name, (...values: unknown[]) => callInstance(() => member.apply(made, values)))
      return methods.get(name)
    },
  })
}

let makesCopy = false

/**
 * Whether the instance that is being created has the same spaces as the previous instance. If it lives in another thread, its creation then
 * need not be waited for.
 */
export function isMakingCopy(): boolean {
  return makesCopy
}

/**
 * Creates `count` instances. If one of them cannot be created, this function closes the others and throws. `areCopies` is true if each call
 * of `make` creates exactly one instance, with the same spaces for every row. Instances in another thread are then created concurrently
 * after the first. `isIndexed` says whether the options contain `{index}`.
 */
export function allInstances(
  id: string,
  count: number,
  make: (row: number) => Environment,
  areCopies: boolean,
  isIndexed: boolean,
): Environment[] {
  const made: Environment[] = []
  let hasFirst = false
  try {
    closingOnError(made, () => {
      made.push(make(0))
      if (count === 1) return
      made[0]!.ahead?.created()
      hasFirst = true
      for (makesCopy = areCopies; made.length < count;) made.push(make(made.length))
      for (const one of made) one.ahead?.create()
      for (const one of made) one.ahead?.created()
    })
    return made
  } catch (error) {
    throw !hasFirst || error instanceof GrapevineError ? error : besideOthers(id, `threw "${messageOf(error)}"`, isIndexed)
  } finally {
    makesCopy = false
  }
}

/** Returns a new instance or, if a second one cannot be created, a view of `first` whose `close` does nothing. */
export function anotherOr(make: () => Environment, first: Environment): Environment {
  try {
    return make()
  } catch {
    const { observationSpace, actionSpace, agents = 1, players = 1, computeRewards } = first
    return {
      observationSpace,
      actionSpace,
      agents,
      players,
      computeRewards,
      reset: (how) => first.reset(how),
      step: (action) => first.step(action),
      close() {},
    }
  }
}

export function closingOnError<T>(open: readonly { close(): void }[], work: () => T): T {
  try {
    return work()
  } catch (error) {
    for (const one of open) closeBroken(one)
    throw error
  }
}
