/**
 * Runs the plays of a rehearsal (envs/rehearsal) in a preflight thread, so that a hang or a crash of the user's code is only a result. An
 * environment that the user's program registered exists only in this thread, and is played here.
 */
import type { Options } from '../../../envs/options.ts'
import { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import { canIsolate } from '../../../envs/rehearsal/instances.ts'
import { playAgain, playAlone } from '../../../envs/rehearsal/plays.ts'
import { type Rehearsal, type Rehearsing, rehearse, type Stage } from '../../../envs/rehearsal/rehearsal.ts'
import { sourceOf } from '../../../envs/source.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { SLOW_PLAY_MS } from '../limits.ts'
import { type Thread, takeThread } from './preflight.ts'

export interface Rehearsed {
  readonly id: string
  readonly options: Options
  readonly module?: OwnModule | undefined
}

/** Rehearses a loaded environment. `say` gets a sentence for each play that takes long. Rejects if a single instance fails. */
export async function rehearsalOf(
  { id, options, module }: Rehearsed,
  how: Pick<Rehearsing, 'depth' | 'hasSeveral'>,
  say?: (sentence: string) => void,
): Promise<Rehearsal> {
  const isHere = module === undefined && !sourceOf(id).bundled
  const stage = isHere ? stageHere(id, options) : new ThreadStage(module?.file ?? id, options)
  const progress = slowPlays(id, say)
  try {
    return await rehearse(stage, { ...how, canIsolate: canIsolate(id, options), doing: progress.doing })
  } finally {
    progress.end()
    await stage.clear()
  }
}

/** Says what the rehearsal of `id` is doing, once it has taken SLOW_PLAY_MS. Each sentence is said once. */
export function slowPlays(id: string, say: ((sentence: string) => void) | undefined): { doing(what: string): void; end(): void } {
  const said = new Set<string>()
  let [now, isSlow] = ['', false]
  const tell = () => {
    if (isSlow && now !== '' && !said.has(now)) say?.(`Checking ${id}: ${now}.`)
    if (isSlow) said.add(now)
  }
  const timer = setTimeout(() => {
    isSlow = true
    tell()
  }, SLOW_PLAY_MS)
  return {
    doing(what) {
      now = what
      tell()
    },
    end: () => clearTimeout(timer),
  }
}

export function stageHere(id: string, options: Options, nowMs = () => performance.now()): Stage {
  return {
    alone: async (depth) => playAlone(id, options, depth, { nowMs }),
    replay: async (alone, replay) => playAgain(id, options, alone, replay, { nowMs }),
    clear: async () => undefined,
  }
}

/** The plays of one thread import the environment once, and in Python also share one process (envs/python/life/bridge-thread.ts). */
export class ThreadStage implements Stage {
  readonly #path: string
  readonly #options: Options
  readonly #limitMs: number | undefined
  #thread: Thread | null = null

  /** `path` is the value of --env. `limitMs` is the time that one call of a JavaScript environment may take. */
  constructor(path: string, options: Options, limitMs?: number) {
    this.#path = path
    this.#options = options
    this.#limitMs = limitMs
  }

  readonly alone: Stage['alone'] = (depth) => this.thread().call('alone', ...this.subject(), depth)
  readonly replay: Stage['replay'] = (alone, replay) => this.thread().call('replay', ...this.subject(), alone, replay)

  async clear(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    await thread?.end()
  }

  /** The thread of the next play. One that has hung or crashed is replaced. */
  thread(): Thread {
    if (this.#thread?.isOver) void this.clear()
    this.#thread ??= takeThread(this.#path, this.#options, this.#limitMs)
    return this.#thread
  }

  /** The first arguments of a call of the thread. */
  subject(): [path: string, options: Options, descriptions: ReturnType<typeof knownDescriptions>] {
    return [this.#path, this.#options, knownDescriptions()]
  }
}
