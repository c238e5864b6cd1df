/**
 * Decides in which thread the peer of `createPeer` runs. If the environment is given by an id, the peer runs in the program's thread, and
 * so can use what the program has registered. For a class, a function, a file, or a registered environment that returns promises, the peer
 * runs in a worker thread, "the library's thread" (thread/thread.ts).
 */

import type { PeerDaemon } from '../daemon/contract.ts'
import { BACKEND_NAMES } from '../engines/capabilities.ts'
import { CLOSE_TIMEOUT_MS } from '../envs/host/life/limits.ts'
import { refusedPromises, returnsPromises } from '../envs/javascript/adapting/promises.ts'
import { firstAction } from '../envs/javascript/traits.ts'
import type { AgentTask } from '../envs/loading/program/task.ts'
import { makeEnv } from '../envs/registry.ts'
import { earlyAssignments, earlyOptions } from '../settings/assignments.ts'
import { evalEnvSet } from '../settings/eval-env.ts'
import { within } from '../util/deadline.ts'
import { GrapevineError } from '../util/errors.ts'
import { systemClock } from '../util/system-clock.ts'
import { daemonOf, type Flags, networkOf } from './daemon.ts'
import { isId, type Kwargs, livesHere, named } from './environments.ts'
import { type Job, type JobResult, type Loading, resultOf } from './results.ts'
import { warnOfChoice } from './saved.ts'
import { ThreadDaemon } from './thread/daemon.ts'
import { DeferredDaemon } from './thread/deferred.ts'
import { LibraryThread, withNames } from './thread/thread.ts'
import { customPartOf, requireUsableInThread } from './thread/usable.ts'

/** The codes of settings errors that depend on the environment. A later call of `agent` may still replace that environment. */
const ENVIRONMENT_ERROR_CODES = ['action_space', 'unsupported_space', 'no_success']

type Asked = { readonly kind: Job['kind']; readonly choice: object; readonly path?: string }

export class Placement {
  readonly #flags: Flags
  readonly #network: string | null
  #isInThread: boolean

  constructor({ 'eval-env': dashed, evalEnv = dashed, ...flags }: Flags) {
    this.#flags = { ...flags, ...(evalEnv !== undefined && { evalEnv }) }
    this.#network = networkOf(flags)?.file ?? null
    this.#isInThread = !isPlain(flags.env) || !(isPlain(evalEnv) || (typeof evalEnv === 'string' && livesHere(flags.env)))
  }

  /**
   * Creates the daemon before any call of `agent`. Returns null if the settings do not suit the default environment, because a later agent
   * may supply an environment that they do suit.
   */
  firstDaemon(): PeerDaemon | null {
    try {
      return this.daemon(null)
    } catch (error) {
      if (this.#flags.env === undefined && error instanceof GrapevineError && ENVIRONMENT_ERROR_CODES.includes(error.code)) return null
      throw error
    }
  }

  /**
   * Creates the daemon. `task` holds the spaces declared with `agent`, or is null. Throws a GrapevineError that lists every problem that
   * can be found before the environment is loaded.
   */
  daemon(task: AgentTask | null): PeerDaemon {
    const flags = this.#flags
    if (this.#isInThread && task === null) return this.#inThread()
    const environments = [
      { env: flags.env, set: flags.set },
      { env: flags.evalEnv, set: evalEnvSet(earlyAssignments([flags.set])) },
    ]
    const registered = environments.filter(({ env }) => isId(env) && livesHere(env))
    if (registered.length === 0 || task !== null || customPartOf(flags) !== undefined) return daemonOf(flags, task)
    const here = unlessPromised(() => daemonOf(flags, null))
    return new DeferredDaemon(async () => {
      for (const { env, set } of registered) this.#isInThread ||= await isAsynchronous(String(env), earlyOptions([set]))
      return here === null || this.#isInThread ? this.#inThread() : here
    })
  }

  async result<Kind extends Asked>(folder: string, asked: Kind): Promise<JobResult<Kind>> {
    const backend = BACKEND_NAMES.find((name) => name === this.#flags.backend)
    const job = { ...asked, folder, network: this.#network, backend } as Job
    const { env } = asked.choice as Flags
    if (!this.#isInThread && isPlain(env)) return (await resultOf(job)) as JobResult<Kind>
    const thread = new LibraryThread('shell', (notice) => 'remark' in notice && warnOfChoice(withNames(notice.remark)))
    try {
      const choice = { ...job.choice, ...(env !== undefined && { env: thread.flagOf(named(env)) }) }
      return (await thread.call('result', this.#loading(thread), { ...job, choice } as Job)) as JobResult<Kind>
    } finally {
      await thread.end()
    }
  }

  #inThread(): PeerDaemon {
    const { env, evalEnv } = this.#flags
    this.#isInThread = true
    requireUsableInThread(this.#flags)
    // `named` throws for an invalid environment, so call it now instead of when the thread starts.
    for (const given of [env, evalEnv]) if (given !== undefined) named(given)
    return new ThreadDaemon((thread) => {
      const { set: _, ...environments } = this.#loading(thread)
      return { ...this.#flags, ...environments }
    })
  }

  #loading(thread: LibraryThread): Loading {
    const { env, evalEnv, set } = this.#flags
    const given = Object.entries({ env, evalEnv }).filter(([, one]) => one !== undefined)
    return { ...Object.fromEntries(given.map(([name, one]) => [name, thread.flagOf(named(one))])), set: earlyAssignments([set]) }
  }
}

/** Whether `env` needs no loading. That is also true of a value that is not an environment at all, which the settings refuse later. */
function isPlain(env: unknown): boolean {
  return typeof env === 'string' ? isId(env) : typeof env !== 'function' && (typeof env !== 'object' || env === null)
}

function unlessPromised(create: () => PeerDaemon): PeerDaemon | null {
  // Return null if creating the daemon failed because the environment returned a promise. The settings merge all faults into one error, so
  // only the counter of refused promises shows that cause.
  const before = refusedPromises()
  try {
    return create()
  } catch (error) {
    if (refusedPromises() > before) return null
    throw error
  }
}

/**
 * Whether a registered environment returns promises, which is tested by resetting and stepping one instance. Errors of the environment are
 * ignored here, because training reports them.
 */
export async function isAsynchronous(id: string, options: Kwargs): Promise<boolean> {
  const outcome = await returnsPromises(() => {
    const environment = makeEnv(id, options)
    try {
      environment.reset()
      environment.step(firstAction(environment))
    } finally {
      environment.close()
    }
  }).catch(() => null)
  if (outcome === null || 'value' in outcome) return false
  await within(systemClock, CLOSE_TIMEOUT_MS, Promise.all(outcome.left))
  return true
}
