/**
 * A glance creates, resets and closes one instance of a module, and keeps what that showed. It is all that a new run does to an environment
 * that may be a real system (`mayProbe` in envs/host/grants.ts). The checks and the plan then read its spaces from stand-ins.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Glimpse } from '../contract/content-types.ts'
import type { Options } from '../contract/options/options.ts'
import { withoutTrials } from '../contract/options/trials.ts'
import type { UsedFiles } from '../contract/used-files.ts'
import { asProgram, callInstance, keepOpen, openInstance } from '../host/life/instances.ts'
import { factsOf, type InstanceFacts } from '../javascript/adapting/members.ts'
import { hasAsyncStep, isPromise } from '../javascript/adapting/promises.ts'
import { ownOptions } from '../javascript/instance.ts'

type Make = (options: Options) => unknown
type Methods = Readonly<Record<string, ((...args: unknown[]) => unknown) | undefined>>

export interface Glance extends InstanceFacts {
  /** The run's options that concern the instance. In `given`, which its `make` got, placeholders such as `{index}` are replaced. */
  readonly options: Options
  readonly given: Options
  readonly isAsync: boolean
  /** What `reset` and `actionMasks` returned. These may be any objects, so they stay in the thread that took the glance. */
  readonly answers?: Readonly<Record<string, unknown>> | undefined
  /** What the first observation showed. The quick check adds it. */
  readonly glimpse?: Glimpse | undefined
  /** Absent for an environment that lives in the user's program. */
  readonly files?: UsedFiles | undefined
}

/** Those of a run's options that decide what an instance is like. */
export function instanceOptions({ maxEpisodeSteps: _, ...options }: Options): Options {
  return ownOptions(withoutTrials(options))
}

/** Awaits whatever the instance returns, and rejects with its errors. */
export function glanceAt(file: string, make: Make, ofRun: Options, seed = 0): Promise<Glance> {
  const options = instanceOptions(ofRun)
  let [given, isAsync] = [options, false]
  const awaited = async (returned: unknown): Promise<unknown> => {
    isAsync ||= isPromise(returned)
    return returned
  }
  return asProgram(file, async () => {
    const opened = openInstance(options, (own) => {
      given = own
      return make(own)
    })
    let closeLate = (): unknown => undefined
    let seen: InstanceFacts & Pick<Glance, 'answers'>
    try {
      const own = (await awaited(opened.made)) as Methods
      if (isPromise(opened.made)) closeLate = keepOpen(() => own.close?.())
      isAsync ||= hasAsyncStep(own)
      const facts = factsOf(own)
      const reset = await awaited(callInstance(() => own.reset!({ seed }), 'reset'))
      const actionMasks = facts.methods.includes('actionMasks') ? await awaited(callInstance(() => own.actionMasks!())) : undefined
      seen = { ...facts, answers: { reset, actionMasks } }
    } finally {
      await Promise.all([awaited(closeLate()), awaited(opened.close())])
    }
    return { ...seen, options, given, isAsync }
  })
}

/** Wraps `make`, so that an instance like that of `glance` is created only when it gets a call that the glance cannot answer. */
export function standingIn(make: Make, { given, members, methods, answers = {} }: Glance): Make {
  return (options) => {
    if (!isDeepStrictEqual(options, given)) return make(options)
    let real: Methods | undefined
    const call = (method: string, args: unknown[]): unknown => {
      if (real === undefined && method in answers) return answers[method]
      real ??= make(options) as Methods
      return real[method]!(...args)
    }
    const calls = methods.map((method) => [method, (...args: unknown[]) => call(method, args)])
    return { ...members, ...Object.fromEntries(calls), close: () => real?.close?.() }
  }
}
