/**
 * The data that the transport shares with each environment thread: an Int32 control array, the arrays of a step, and a port for infrequent
 * messages. Only one request is open at a time. A request without a message on the port is a step.
 */
import type { MessagePort } from 'node:worker_threads'
import { choicesOf, sizeOf } from '../../../../envs/spaces.ts'
import type { ActionMasks, BoxSpace, Movers, Space, TeamRows, VectorBuffers } from '../../../../envs/types.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'
import type { PlainError } from '../../threads/thread-errors.ts'

/** Control entry: the number of requests so far, modulo 2^32. The first request is to create the instances. */
export const ASKED = 0
/** Control entry: the number of the last completed request. */
export const ANSWERED = 1
/** Control entry: incremented at each call of an instance, so that a hang can be detected. */
export const CALLS = 2
/** Control entry: the number of steps of single instances so far, modulo 2^32. */
export const STEPS = 3
/** Control entry: the thread's state, which is STARTING, RUNNING or ENDED. */
export const LIFE = 4
export const WORDS = 5

export const [STARTING, RUNNING, ENDED] = [0, 1, 2]

export const sharedWords = (count: number) => new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT))

export interface WorkerJob {
  readonly module: OwnModule
  readonly masked: boolean
  /** The options of each instance, with the placeholder `{index}` replaced by the instance's number. */
  readonly options: readonly Readonly<Record<string, unknown>>[]
  /** The number that fault messages use for this worker's first instance. If null, an instance that throws is not recreated. */
  readonly first: number | null
}

export interface WorkerData extends WorkerJob {
  readonly words: Int32Array
  /** One counter shared by all workers of a vector. It changes whenever one of them answers or exits. */
  readonly pulse: Int32Array
  readonly port: MessagePort
}

/** The answer to the first request, which creates the instances. */
export interface Created {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly players: 1 | 2
  readonly saves: boolean
  readonly draws: boolean
}

/** The infos that a step or restart returns. Rows are counted within the worker. */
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
