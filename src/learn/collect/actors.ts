/**
 * The interface between algorithms and actor threads. The code in src/learn defines what a thread does: a structured-cloneable job, and the
 * loop that runs it. The platform (src/platform/node) starts the threads, supervises them, and restarts those that crash or hang.
 */

import type { Engine } from '../../engines/engine.ts'
import type { WasmEngine } from '../../engines/wasm/wasm.ts'
import type { Outage } from '../../envs/host/outage/outage.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/** The job that all actor threads of one learner get. Each thread also gets its own index. */
export interface ActorJob {
  readonly settings: LearnerSettings
  /**
   * The learner's WebAssembly memory, so that arenas (the engine's buffers for parameters and the like) have the same addresses in all
   * threads.
   */
  readonly memory: WebAssembly.Memory
  /** The addresses of arenas. Their order, like that of `buffers`, is up to the algorithm. */
  readonly addresses: readonly number[]
  readonly buffers: readonly SharedArrayBuffer[]
  /** For epsilon-greedy actors: one float64 epsilon per row of all actors, which the learner updates. */
  readonly exploration?: SharedArrayBuffer | undefined
  /** The buffer of each actor's `StatisticsMailbox`, if the algorithm uses them. */
  readonly mailboxes?: readonly SharedArrayBuffer[]
}

/** An actor loop's connection to its supervisor. */
export interface ActorLife {
  readonly index: number
  /** How many times this actor was started before. */
  readonly restarts: number
  readonly stopped: boolean
  /** Absent if the actor's environments are not waited for. */
  readonly outage?: Outage | undefined
  /** A heartbeat, to be called as the environments step. A thread that stops calling it counts as hung. */
  beat(): void
  /** Reports that an environment was recreated, and why. */
  tell(message: string): void
  /** Marks the thread as waiting for the learner, or as working again. No heartbeat is expected from a waiting thread. */
  rest(resting: boolean): void
}

export interface RunningActors {
  /** Crashes and hangs so far, after each of which the actor was started again. */
  readonly restarts: number
  /** A description of the last crash or hang: which actor, and why. */
  readonly lastFault: string | null
  /** Checks the threads and restarts failed ones. The learner calls this regularly. */
  supervise(): void
  /** Ends all threads; idempotent. */
  stop(): void
}

/** The fault counters before any thread has started. */
export const NO_FAULTS = { restarts: 0, lastFault: null } as const

/** Prepares one actor thread. Each call of the returned function runs on new environments until stopped, and passes on their errors. */
export type ActorLoop = (job: ActorJob, engine: WasmEngine, life: ActorLife) => () => void

export interface ActorThreads {
  readonly count: number
  start(job: ActorJob): RunningActors
}

/** Returns `engine` as the wasm engine, whose memory threads can share. Throws the GrapevineError `actors` for any other engine. */
export function requireShared(engine: Engine): WasmEngine {
  if ('memory' in engine) return engine as WasmEngine
  throw new GrapevineError(
    'actors',
    'local',
    `Actor threads share the memory of the engine wasm, and this learner runs on another; use ${flag('engine', 'wasm')}, or ${flag('actors', 0)}.`,
  )
}

/** Throws the GrapevineError `actors` if there are normalising wrappers, because each thread would have its own statistics. */
export function requireNoMoments(moments: readonly unknown[]): void {
  if (moments.length === 0) return
  throw new GrapevineError(
    'actors',
    'local',
    `Actor threads do not share the moments of normalising wrappers; use ${flag('actors', 0)} with this preset.`,
  )
}
