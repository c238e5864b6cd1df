/**
 * Registers a simulation's environment (a class, function or file) in the program's thread, where the hooks and custom strategies are. Two
 * such environments may have the same id, so a simulation that registers one runs alone, and restores the registry afterwards.
 */

import { namedSource } from '../../envs/identity/source.ts'
import { leavePrintsAlone } from '../../envs/loading/prints.ts'
import { registerModule } from '../../envs/loading/register.ts'
import { savedRegistry } from '../../envs/registry.ts'
import { ownEnvironment } from '../../platform/node/preflight/own-environment.ts'
import type { OwnModule } from '../../ports/learner-settings.ts'
import { earlyOptions } from '../../settings/assignments.ts'
import { usageError } from '../../util/errors.ts'
import { isId, type Kwargs, livesHere, type Named, named } from '../environments.ts'
import { isAsynchronous } from '../placement.ts'

export interface Loaded {
  readonly id: string
  readonly module?: OwnModule | undefined
  /** The environment's options, as values of `--set`. */
  readonly set: readonly string[]
}

/** Settles when all simulations so far have ended. */
let allEnded: Promise<unknown> = Promise.resolve()
/** Settles when the simulations that change the registry have ended. */
let registryFree = allEnded

/** The version that each module had when it was first imported. Node imports a file only once, so a later change cannot take effect. */
const imported = new Map<string, string>()

/** Calls `work` while `env` is registered. `ownSet` is the option `set` of `simulate`. Throws `usage` and `environment_module`. */
export function withEnvironment<T>(
  env: unknown,
  kwargs: Kwargs | undefined,
  ownSet: unknown,
  work: (loaded: Loaded) => Promise<T>,
): Promise<T> {
  const isReady = isId(env) && kwargs === undefined
  const environment: Named = isReady ? { name: env, flag: env, options: [] } : named(env, kwargs)
  const set = environment.options.map((one) => `env.${one}`)
  const result = (isReady ? registryFree : allEnded).then(async () => {
    const restore = savedRegistry()
    const options = earlyOptions([set, ownSet])
    const { id, module } = isReady ? { id: env } : await load(environment, options)
    try {
      if (module !== undefined) requireAsImported(module)
      else if (livesHere(env) && (await isAsynchronous(id, options))) {
        const message = `${environment.name} returns promises, which a simulation in the same thread cannot wait for; export it as the default of a file, and give that file's path as env.`
        throw usageError(message)
      }
      return await work({ id, module, set })
    } finally {
      if (!isReady) restore(id)
    }
  })
  allEnded = Promise.allSettled([allEnded, result]).then(() => undefined)
  if (!isReady) registryFree = allEnded
  return result
}

async function load(environment: Named, options: Kwargs): Promise<Omit<Loaded, 'set'>> {
  if ('lent' in environment) return { id: registerModule(environment.name, environment.lent.exported, environment.lent.version!) }
  const { flag } = environment
  if (namedSource(flag)?.kind === 'program') throw usageError(`${flag} describes an agent, which cannot be simulated; give an environment.`)
  leavePrintsAlone()
  return (await ownEnvironment(flag, options)) ?? { id: flag }
}

function requireAsImported({ file, version }: OwnModule): void {
  if (namedSource(file)?.inPython) return
  if ((imported.get(file) ?? version) !== version)
    throw usageError(`${file} has changed since this program imported it; start the program again, or give the new code another path.`)
  imported.set(file, version)
}
