/**
 * What the transport shares with each environment thread: control words, the arrays of a step, and a port for rare messages. Requests come one at a
 * time. A request without a message on the port is a step.
 */
import type { MessagePort } from 'node:worker_threads'
import { choicesOf, sizeOf } from '../../../../envs/spaces.ts'
import type { ActionMasks, BoxSpace, Movers, Space, TeamRows, VectorBuffers } from '../../../../envs/types.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'
import type { PlainError } from '../../threads/thread-errors.ts'

/** Requests so far, modulo 2^32; the first is to create the instances. */
export const ASKED = 0
/** The number of the last request that is done. */
export const ANSWERED = 1
/** Changes with each call of an instance. */
export const CALLS = 2
/** Steps of single instances so far, modulo 2^32. */
export const STEPS = 3
/** One of the three below. */
export const LIFE = 4
export const WORDS = 5

export const [STARTING, RUNNING, ENDED] = [0, 1, 2]

export const sharedWords = (count: number) => new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT))

export interface WorkerJob {
  readonly module: OwnModule
  readonly masked: boolean
  /** Of each instance, with its `{index}` filled in. */
  readonly options: readonly Readonly<Record<string, unknown>>[]
  /** The number by which faults name its first instance; null: an instance that throws is not recreated. */
  readonly first: number | null
}

export interface WorkerData extends WorkerJob {
  readonly words: Int32Array
  /** One word for all workers of a vector, which changes whenever one of them answers or ends. */
  readonly pulse: Int32Array
  readonly port: MessagePort
}

/** The answer to the first request. */
export interface Created {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly players: 1 | 2
  readonly saves: boolean
  readonly draws: boolean
}

/** The answer to a step or a restart that ended episodes with infos, by the worker's rows. */
export type FinalInfos = readonly (readonly [row: number, info: EpisodeInfo | undefined, goalInfo: string | undefined])[]

export type Request =
  | { readonly kind: 'share'; readonly rows: SharedRows }
  | { readonly kind: 'reset'; readonly seed: number | null }
  | { readonly kind: 'restart'; readonly flags: Uint8Array }
  | { readonly kind: 'save' }
  | { readonly kind: 'restore'; readonly bytes: Uint8Array }
  | { readonly kind: 'render'; readonly row: number }
  | { readonly kind: 'close' }

export type Notice =
  | { readonly kind: 'answer'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly error: PlainError }
  | { readonly kind: 'fault'; readonly message: string }
  | { readonly kind: 'printed'; readonly text: string }

/** The rows of one worker in shared memory. */
export interface SharedRows extends VectorBuffers {
  readonly actions: Int32Array | Float32Array
  readonly masks: ActionMasks | undefined
  readonly team: TeamRows | undefined
  readonly movers: Movers | undefined
}

export function sharedRows(rows: number, { observationSpace, actionSpace, agents, players }: Created, masked: boolean): SharedRows {
  const flags = (each = 1) => new Uint8Array(new SharedArrayBuffer(rows * each))
  const words = (each = 1) => new SharedArrayBuffer(rows * each * Float32Array.BYTES_PER_ELEMENT)
  const observations = () => new Float32Array(words(sizeOf(observationSpace)))
  const choices = choicesOf(actionSpace)
  return {
    actions: actionSpace.kind === 'discrete' ? new Int32Array(words()) : new Float32Array(words(sizeOf(actionSpace))),
    observations: observations(),
    finalObservations: observations(),
    rewards: new Float32Array(words()),
    terminated: flags(),
    truncated: flags(),
    masks: masked ? { observations: flags(choices), finalObservations: flags(choices) } : undefined,
    team: agents > 1 ? { agents, present: flags(), absent: flags(), over: flags() } : undefined,
    movers: players === 2 ? { observations: flags(), finalObservations: flags() } : undefined,
  }
}
