/**
 * Creates the instances of a registered environment. The placeholder `{index}` in an instance's options is replaced by a number that no
 * other instance has. Each instance is closed exactly once, even if it turns out to be unusable.
 */
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { besideOthers } from '../indexed.ts'
import { maxRowsIn, withoutMaxRows } from '../max-rows.ts'
import { callInstance, openInstance } from '../python/life/instances.ts'
import type { Environment, VectorEnvironment } from '../types.ts'
import { adaptEnvironment } from './adapt.ts'
import { ONE_AGENT } from './turns.ts'

type Options = Readonly<Record<string, unknown>>

/** Throws what `make` and `adaptEnvironment` throw. */
export function ownInstance(id: string, options: Options, make: (options: Options) => unknown, players?: number): Environment {
  const { [ONE_AGENT]: isOneAgent, ...own } = withoutMaxRows(options)
  const maxRows = maxRowsIn(options)
  const { made, close } = openInstance(own, make)
  const environment = orClosing([{ close }], () => adaptEnvironment(made, id, isOneAgent === true ? null : players, maxRows))
  const [reset, step] = [environment.reset.bind(environment), environment.step.bind(environment)]
  return Object.assign(environment, {
    reset: (how) => callInstance(() => reset(how), 'reset'),
    step: (action) => callInstance(() => step(action), 'step'),
    close,
  } satisfies Partial<Environment>)
}

/** Opens the user's own vector environment, which counts as one instance. The user's object is wrapped in a proxy and never modified. */
export function ownVector(options: Options, make: (options: Options) => VectorEnvironment): VectorEnvironment {
  const { [ONE_AGENT]: _, ...own } = withoutMaxRows(options)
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

/** Creates `count` instances. If one cannot be created, closes those before it and throws. */
export function allInstances(id: string, count: number, make: (row: number) => Environment): Environment[] {
  const made: Environment[] = []
  try {
    while (made.length < count) made.push(orClosing(made, () => make(made.length)))
    return made
  } catch (error) {
    throw made.length === 0 || error instanceof GrapevineError ? error : besideOthers(id, `threw "${messageOf(error)}"`)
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
    for (const one of open) {
      try {
        one.close()
      } catch {
        // Report the original error, not the failure to close.
      }
    }
    throw error
  }
}
