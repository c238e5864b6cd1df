/**
 * Runs the plays of a rehearsal (envs/rehearsal) in a preflight thread, so that a hang or a crash of the user's code is only a result. An
 * environment that the user's program registered exists only in this thread, and is played here.
 */

import type { Options } from '../../../envs/contract/options/options.ts'
import { refusal } from '../../../envs/host/grants.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { drawsAtImport } from '../../../envs/loading/import-draws.ts'
import { canIsolate } from '../../../envs/placement.ts'
import { otherHashSeeds } from '../../../envs/python/life/spawn-options.ts'
import { knownDescriptions } from '../../../envs/python/tasks/description.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { playAgain, playAlone, playDelay } from '../../../envs/rehearsal/plays.ts'
import { type Rehearsal, rehearse } from '../../../envs/rehearsal/rehearsal.ts'
import type { Play } from '../../../envs/rehearsal/sample/play.ts'
import { playOnce } from '../../../envs/rehearsal/sample/play-once.ts'
import { ungrantedText } from '../../../envs/rehearsal/sample/texts.ts'
import type { Rehearsing, Stage } from '../../../envs/rehearsal/stage.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import { SLOW_PLAY_MS } from '../limits.ts'
import { type Thread, takeThread } from './preflight.ts'
import { loadSampleAhead, samplePlayer } from './sample-thread.ts'

export interface Rehearsed {
  readonly id: string
  readonly options: Options
  readonly module?: OwnModule | undefined
}

interface Asked extends Pick<Rehearsing, 'depth' | 'hasSeveral' | 'doing' | 'seeksDelay' | 'criticOnly'> {
  /** Whether other peers will compare their environment with this one. */
  readonly isCompared?: boolean | undefined
  /** With how many other hash seeds Python repeats the sample. The default is 1. */
  readonly hashSeeds?: number
}

/** Rehearses a loaded environment. `say` gets a sentence for each play that takes long. Rejects if a single instance fails. */
export async function rehearsalOf(environment: Rehearsed, how: Asked, say?: (sentence: string) => void): Promise<Rehearsal> {
  const { id, options, module } = environment
  const stage = module === undefined && !sourceOf(id).bundled ? stageHere(id, options) : new ThreadStage(module?.file ?? id, environment)
  const progress = slowPlays(id, say)
  const asked = rehearsing(environment, { ...how, doing: progress.doing })
  const endAhead =
    asked.forPeers?.refusal === null && module !== undefined && asked.forPeers.hashSeeds[0] === undefined ? loadSampleAhead() : undefined
  try {
    return await rehearse(stage, asked)
  } finally {
    progress.end()
    await Promise.all([stage.clear(), endAhead?.()])
  }
}

/** How often the sample is repeated for a module that draws random numbers at import. One coin toss then goes unnoticed once in 64 starts. */
const DRAWN_REPETITIONS = 6

export function rehearsing({ id, options, module }: Rehearsed, { isCompared, hashSeeds = 1, ...how }: Asked): Rehearsing {
  const why = refusal('sample', { instances: how.hasSeveral ? undefined : 1, options })
  const ofModule = Array<undefined>(module !== undefined && drawsAtImport(module.file) ? DRAWN_REPETITIONS : 0).fill(undefined)
  const forPeers = { refusal: why && ungrantedText(why), hashSeeds: sourceOf(id).inPython ? otherHashSeeds(hashSeeds) : ofModule }
  return { ...how, seeksDelay: how.seeksDelay && !why, canIsolate: canIsolate(id, options), ...(isCompared && { forPeers }) }
}

/** What a stage does before its first play, as a clause for `slowPlays`. */
export const LOADING = 'it is being imported, and its first instance is created'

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
  const sampled = async (added: Options, sample: Play | null = null) =>
    playOnce({ id, options: { ...options, ...added }, use: { role: 'check' }, sample }, { nowMs })
  return {
    alone: async (depth) => playAlone(id, options, depth, { nowMs }),
    replay: async (alone, replay) => playAgain(id, options, alone, replay, { nowMs }),
    sample: sampled,
    repeatSample: sampled,
    delay: async (added) => playDelay(id, { ...options, ...added }, { nowMs }),
    files: () => null,
    clear: async () => undefined,
  }
}

/** The plays of one thread import the environment once, and in Python also share one process (envs/python/life/bridge-thread.ts). */
export class ThreadStage implements Stage {
  readonly #path: string
  readonly #environment: Rehearsed
  readonly #limitMs: number | undefined
  #thread: Thread | null = null

  /** `path` is the value of --env. `envs --check`, which uses the thread further, gives `limitMs`: the time that one call may take. */
  constructor(path: string, environment: Rehearsed, limitMs?: number) {
    this.#path = path
    this.#environment = environment
    this.#limitMs = limitMs
  }

  readonly alone: Stage['alone'] = (depth) => this.thread().call('alone', ...this.subject(), depth)
  readonly replay: Stage['replay'] = (alone, replay) => this.thread().call('replay', ...this.subject(), alone, replay)
  readonly delay: Stage['delay'] = (added) => this.thread().call('delay', ...this.subject(), added)
  readonly sample: Stage['sample'] = (added) => this.thread().call('sample', ...this.subject(), { options: added, sample: null })

  readonly repeatSample: Stage['repeatSample'] = (added, sample, hashSeed) => {
    // This thread has a spare process with that hash seed (envs/python/life/kept-child.ts), and ends its own for it.
    if (hashSeed === 1 && this.#limitMs === undefined)
      return this.thread().call('sample', ...this.subject(), { options: added, sample, hashSeed })
    const { id, options, module } = this.#environment
    const play = samplePlayer(module === undefined ? [] : [module], { id, options: { ...options, ...added }, use: { role: 'check' } })
    return play(sample, hashSeed)
  }

  readonly files: Stage['files'] = (added) => {
    const options = { ...this.#environment.options, ...added }
    return findEnvironment(this.#environment.id, options).files?.used(options) ?? null
  }

  async clear(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    await thread?.end()
  }

  /** The thread of the next play. One that has hung or crashed is replaced. */
  thread(): Thread {
    if (this.#thread?.isOver) void this.clear()
    this.#thread ??= takeThread(this.#path, this.#environment.options, this.#limitMs)
    return this.#thread
  }

  /** The first arguments of a call of the thread. */
  subject(): [path: string, options: Options, descriptions: ReturnType<typeof knownDescriptions>] {
    return [this.#path, this.#environment.options, knownDescriptions()]
  }
}
