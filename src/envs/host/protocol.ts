/**
 * The one protocol by which the host reaches the instances of an environment, in either language.
 *
 *     supervisor ── channel ── server ── the user's code
 *
 * A server calls the user's code. It writes the results to its `Rows`, reports a fault as a notice, and decides nothing. A channel carries
 * requests to one server, and reports the loss of its thread or process as a fault too. The supervisor (supervisor.ts) decides what each
 * fault costs. A row is one instance, or one of its agents.
 */
import type { Picture } from '../contract/picture.ts'
import type { ActionMasks, BoxSpace, FaultFacts, Movers, Space, TeamRows, VectorEnvironment } from '../contract/types.ts'

/** The arrays that a server reads and writes, as in `VectorBuffers`. The results are valid from an answer until the next request. */
export interface Rows {
  readonly actions: Int32Array | Float32Array
  /** 1 for each row that the next step leaves out. Absent if the server steps all rows. */
  readonly ignored?: Uint8Array | undefined
  readonly observations: Float32Array | Uint8Array
  readonly finalObservations: Float32Array | Uint8Array
  readonly rewards: Float32Array | Float64Array
  readonly terminated: Uint8Array
  readonly truncated: Uint8Array
  readonly actionMasks?: ActionMasks | undefined
  /** If `absent` is missing, the absent agents are those that were not present before the step. */
  readonly team?: (Omit<TeamRows, 'absent'> & Partial<TeamRows>) | undefined
  readonly movers?: Movers | undefined
}

/** Both lists have one entry for each of the server's instances. */
export interface Reset {
  /** 1 for each instance that begins an episode, or null for all. */
  readonly flags: Uint8Array | null
  /** Null continues the random streams. */
  readonly seeds: readonly number[] | null
  /** Whether those instances are first closed and created again. */
  readonly remake?: boolean
  /** JSON for the `options` of a Python environment's reset. */
  readonly options?: string | undefined
}

export interface Fault extends FaultFacts {
  readonly row: number
  /**
   * What has failed. An `instance` or a user's own `vector` must be created again, and the next reset replaces a `worker`. After a bad value
   * in one `row`, a user's vector goes on by itself.
   */
  readonly of: 'instance' | 'row' | 'vector' | 'worker'
  /** `reset` also stands for the reset after an episode's last step. The result of that step is then valid. */
  readonly call: 'make' | 'reset' | 'step'
  /** A phrase that follows "it", such as `raised KeyError: 3 (env.py, line 7)`. */
  readonly reason: string
  /** How the check before a run words this fault, if it keeps happening. */
  readonly problem?: string
  /** A sentence that says what to do. */
  readonly advice?: string
  readonly worker?: { readonly kind: 'Python process' | 'thread'; readonly id: number | undefined }
}

/**
 * A report about a row, counted from the server's first. `info` has the metrics of the episode that has ended. `goalInfos` and
 * `taskRewards` are those of `StepResult`, for this row and the following ones.
 */
export type Notice =
  | Fault
  | { readonly row: number; readonly info: unknown }
  | { readonly row: number; readonly goalInfos: readonly (string | undefined)[] }
  | { readonly row: number; readonly taskRewards: readonly (number | null)[] }

/** Undefined stands for none, which is the usual answer and needs no message. */
export type Notices = readonly Notice[] | undefined

/** A request throws only what no new instance could mend. */
export interface Requests {
  reset(request: Reset): Notices
  /** Steps with `Rows.actions`. An episode that ends is followed by the next one in the same step. */
  step(): Notices
  render(row: number): Picture
  saveState(): Uint8Array
  restoreState(bytes: Uint8Array): void
}

/** What all servers of one environment have in common. */
export interface Offer {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly saves: boolean
  readonly draws: boolean
  /** Whether a reset may have `flags`. */
  readonly restarts: boolean
}

/** A server for JavaScript. The one for Python (bridge.py) gets the same requests as frames. */
export interface Server extends Requests, Pick<VectorEnvironment, 'taken' | 'close'> {
  readonly offer: Offer
  readonly rows: Rows
  /** Present if the instances are asynchronous. `beginStep` starts their calls, and the next request must be `step`. */
  readonly ahead?: { beginStep(): void; haveSettled(): boolean } | undefined
}

/** Carries one request at a time. */
export interface Channel<Api = Requests> {
  /** These may be other arrays after a reset. */
  readonly rows: Rows
  /** Returns at once. */
  send(method: keyof Api & string, argument?: unknown): void
  isAnswered(): boolean
  /** Returns or throws the outcome of the last request. Call this after `Channels.wait`. */
  answer(): unknown
}

/** The channels among which the instances of one vector are divided, in order. */
export interface Channels<Api = Requests> extends Pick<VectorEnvironment, 'taken'> {
  readonly offer: Offer
  readonly all: readonly Channel<Api>[]
  /** Whether a server works while the caller does something else. */
  readonly overlap: boolean
  /** Blocks until `isOver`, which is asked whenever a channel may have an answer. */
  wait(isOver: () => boolean): void
  /** Lets `isAnswered` know of the answers that have arrived, without waiting. */
  poll?(): void
  /** Closes the instances and ends their workers, also during a step. */
  close(): void
}

export function answerOf<Api>(channels: Channels<Api>, channel: Channel<Api>): unknown {
  channels.wait(() => channel.isAnswered())
  return channel.answer()
}

/** Makes one request, and blocks until it is answered. */
export function ask<Api extends Record<keyof Api, (argument: never) => unknown>, Method extends keyof Api & string>(
  channels: Channels<Api>,
  index: number,
  method: Method,
  argument?: Parameters<Api[Method]>[0],
): ReturnType<Api[Method]> {
  channels.all[index]!.send(method, argument)
  return answerOf(channels, channels.all[index]!) as ReturnType<Api[Method]>
}

/** The first instance of each of `parts` nearly equal shares of `total` instances, and then `total`. */
export function shareBounds(total: number, parts: number): number[] {
  return Array.from({ length: parts + 1 }, (_, i) => Math.floor((i * total) / parts))
}
