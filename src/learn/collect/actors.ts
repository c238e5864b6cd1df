/**
 * Actor threads as algorithms see them. `learn` says what a thread does (a job, structured-cloneable, and the loop that runs it); whoever has
 * threads (src/platform/node) starts them, watches over them, and starts those again that crash or hang.
 */

import type { Engine } from '../../engines/engine.ts'
import type { WasmEngine } from '../../engines/wasm/wasm.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/** What the threads of one learner do, each with its own number. */
export interface ActorJob {
  readonly settings: LearnerSettings
  /** The learner's: arenas have the same address for all. */
  readonly memory: WebAssembly.Memory
  /** Addresses of arenas, and shared buffers, as the algorithm orders them. */
  readonly addresses: readonly number[]
  readonly buffers: readonly SharedArrayBuffer[]
  /** Of epsilon-greedy actors: a float64 epsilon for each row of all actors, which the learner keeps up to date. */
  readonly exploration?: SharedArrayBuffer | undefined
}

/** What a loop knows of its thread. */
export interface ActorLife {
  readonly index: number
  /** How many times this actor was started before. */
  readonly restarts: number
  readonly stopped: boolean
  /** Says that the environments still move; not called for long means hung. */
  beat(): void
  /** An environment was made anew, and why. */
  tell(message: string): void
  /** While resting (waiting for the learner) no beat is expected. */
  rest(resting: boolean): void
}

export interface RunningActors {
  /** Crashes and hangs so far, after each of which the actor was started again. */
  readonly restarts: number
  /** The last of them in words: which actor, and why. */
  readonly lastFault: string | null
  /** Looks after the threads; called by the learner now and then. */
  supervise(): void
  /** Ends all threads; idempotent. */
  stop(): void
}

/** Before any thread runs. */
export const NO_FAULTS = { restarts: 0, lastFault: null } as const

/** Prepares one thread; each call of the function that it returns works on new environments until stopped, or throws what they threw. */
export type ActorLoop = (job: ActorJob, engine: WasmEngine, life: ActorLife) => () => void

export interface ActorThreads {
  readonly count: number
  start(job: ActorJob): RunningActors
}

/** The engine, known to lie in memory that threads share. Throws GrapevineError `actors` for another one. */
export function requireShared(engine: Engine): WasmEngine {
  if ('memory' in engine) return engine as WasmEngine
  throw new GrapevineError(
    'actors',
    'local',
    `Actor threads share the memory of the engine wasm, and this learner runs on another; use ${flag('engine', 'wasm')}, or ${flag('actors', 0)}.`,
  )
}

/** Throws GrapevineError `actors` where wrappers normalise: each thread would see moments of its own. */
export function requireNoMoments(moments: readonly unknown[]): void {
  if (moments.length === 0) return
  throw new GrapevineError(
    'actors',
    'local',
    `Actor threads do not share the moments of normalising wrappers; use ${flag('actors', 0)} with this preset.`,
  )
}
