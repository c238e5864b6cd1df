/**
 * Creates the instances of a registered environment. The placeholder `{index}` in an instance's options is replaced by a number that no
 * other instance has. Each instance is closed exactly once, even if it turns out to be unusable.
 */
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { noteThrown } from '../../util/thrown.ts'
import { PART_ORDER } from '../fit/order.ts'
import { besideOthers } from '../indexed.ts'
import { maxRowsIn, withoutMaxRows } from '../max-rows.ts'
import { callInstance, openInstance } from '../python/life/instances.ts'
import { ATTRIBUTES_FILE } from '../python/tasks/attributes.ts'
import { closeBroken } from '../singles/patience.ts'
import type { Environment, VectorEnvironment } from '../types.ts'
import { adaptEnvironment } from './adapt.ts'
import { isPromise, notePromise } from './promises.ts'
import { ONE_AGENT } from './turns.ts'

type Options = Readonly<Record<PropertyKey, unknown>>

/** The function that creates instances of a class. Any other function is returned as it is. */
export function factoryOf(given: object): (options: Options) => unknown {
  if (!isClass(given)) return given as (options: Options) => unknown
  // Without options, the constructor gets no argument, so that its default parameters apply.
  return (options) => (Object.keys(options).length === 0 && given.length === 0 ? new given() : new given(options))
}

/** A class whose `step` is a field has no such method in its prototype. */
function isClass(value: unknown): value is new (options?: Options) => unknown {
  return isEnvironmentClass(value) || (typeof value === 'function' && /^class\b/.test(Function.prototype.toString.call(value)))
}

export function isEnvironmentClass(value: unknown): boolean {
  return typeof value === 'function' && typeof value.prototype?.step === 'function'
}

/** Throws what `make` and `adaptEnvironment` throw. */
export function ownInstance(id: string, options: Options, make: (options: Options) => unknown, players?: number): Environment {
  const { [ONE_AGENT]: isOneAgent, [PART_ORDER]: order, ...own } = withoutMaxRows(options)
  const maxRows = maxRowsIn(options)
  const opened = openInstance(own, (given) => noting(make, given))
  const { made } = opened
  // What an asynchronous `make` has begun must be closed, although the promise is refused.
  if (isPromise(made)) notePromise(made.then((late) => (late as Partial<Environment> | null)?.close?.()))
  const close = (): void => {
    const returned = opened.close()
    if (isPromise(returned)) notePromise(returned)
  }
  const environment = orClosing([{ close }], () =>
    adaptEnvironment(made, id, isOneAgent === true ? null : players, maxRows, order as string[] | undefined),
  )
  const [reset, step] = [environment.reset.bind(environment), environment.step.bind(environment)]
  return Object.assign(environment, {
    reset: (how) => callInstance(() => noting(reset, how), 'reset'),
    step: (action) => callInstance(() => noting(step, action), 'step'),
    close,
  } satisfies Partial<Environment>)
}

function noting<Given, Result>(call: (given: Given) => Result, given: Given): Result {
  try {
    return call(given)
  } catch (error) {
    throw noteThrown(error)
  }
}

/** Opens the user's own vector environment, which counts as one instance. The user's object is wrapped in a proxy and never modified. */
export function ownVector(options: Options, make: (options: Options) => VectorEnvironment): VectorEnvironment {
  const { [ONE_AGENT]: _, [ATTRIBUTES_FILE]: __, ...own }: Options = withoutMaxRows(options)
  const { made, close } = openInstance(own, make)
  if (typeof made !== 'object' || made === null) return made
  const methods = new Map<PropertyKey, unknown>([['close', close]])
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

/** Whether the instance being created has the spaces of the one before. A remote one then need not be waited for. */
export function isMakingCopy(): boolean {
  return makesCopy
}

/**
 * Creates `count` instances. If one cannot be created, closes the others and throws. `areCopies` says that `make` creates one instance,
 * with the same spaces for each row. Remote ones after the first are then created side by side.
 */
export function allInstances(id: string, count: number, make: (row: number) => Environment, areCopies: boolean): Environment[] {
  const made: Environment[] = []
  let hasFirst = false
  try {
    orClosing(made, () => {
      made.push(make(0))
      if (count === 1) return
      made[0]!.ahead?.created()
      hasFirst = true
      for (makesCopy = areCopies; made.length < count; ) made.push(make(made.length))
      for (const one of made) one.ahead?.create()
      for (const one of made) one.ahead?.created()
    })
    return made
  } catch (error) {
    throw !hasFirst || error instanceof GrapevineError ? error : besideOthers(id, `threw "${messageOf(error)}"`)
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

function orClosing<T>(open: readonly { close(): void }[], work: () => T): T {
  try {
    return work()
  } catch (error) {
    for (const one of open) closeBroken(one)
    throw error
  }
}
