/**
 * How a `WorkerVector` reaches its workers: Python processes (`envs/python/bridge.ts`) or threads (`platform/node/modules/threaded`). A row
 * is one environment or agent, and a lane is the adjacent rows that one request steps. Calls block the caller, and deadlines and crashes
 * are the transport's job.
 */
import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { ActionMasks, Movers, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'

/** A worker's last answer, in shared memory. The arrays are valid until the next request to that worker. */
export interface LaneRows extends Omit<VectorBuffers, 'observations' | 'finalObservations' | 'rewards'> {
  readonly observations: Float32Array | Uint8Array
  readonly finalObservations: Float32Array | Uint8Array
  readonly rewards: Float32Array | Float64Array
  readonly masks: ActionMasks | undefined
  /** If `absent` is missing, the absent agents are those that were not present before the step. */
  readonly team: (Omit<TeamRows, 'absent'> & Partial<TeamRows>) | undefined
  readonly movers: Movers | undefined
}

/**
 * The connection to a set of workers. The caller always calls `finish` before `reset`, `render`, `saveState` and `restoreState`, so no lane
 * is stepping during those calls.
 */
export interface Transport extends Pick<VectorEnvironment, 'observationSpace' | 'actionSpace' | 'render' | 'saveState' | 'restoreState'> {
  readonly lanes: number
  /**
   * True if workers send final masks and final observations only for the rows that ended. The final observations are then packed without
   * gaps.
   */
  readonly packsFinals: boolean
  /** For each row of the vector, the last info of the episode that the row's last step or restart ended. */
  readonly infos: readonly (EpisodeInfo | undefined)[]
  /** For each row of the vector, the `goalInfo` of the row's last step. */
  readonly goalInfos: readonly (string | undefined)[]
  taskReward?: VectorEnvironment['taskReward']
  rows(lane: number): LaneRows
  /** Resets the environments whose first row is flagged (null: all); environment i gets `seed` + i (null: no new seed). */
  reset(seed: number | null, flags: Uint8Array | null): void
  /** Starts a step with a copy of `actions`, and returns at once. */
  begin(lane: number, actions: Int32Array | Float32Array): void
  /** Waits for the steps of all `lanes`, then throws the first error. */
  finish(lanes: readonly number[]): void
  /**
   * Reads the answers that have arrived, without waiting. A transport implements this if its `isDone` only knows of the answers that `poll`
   * or `sleep` has read.
   */
  poll?(): void
  ignore?: VectorEnvironment['ignore']
  /** True if the workers do not step the rows that were passed to `ignore`. */
  readonly skipsIgnored?: boolean
  isDone(lane: number): boolean
  /** Whether the lane may be hung, in which case the caller must wait for it before any other lane. */
  isOverdue?(lane: number): boolean
  /** A counter that changes whenever a worker answers. */
  pulse(): number
  /** Sleeps while the counter of `pulse()` still has the value `pulse`. May return sooner. */
  sleep(pulse: number): void
  /** Ends the workers, also during a step. Later requests throw `closedError`. */
  close(): void
}

export function closedError(id: string): GrapevineError {
  return new GrapevineError('closed', 'local', `${id} was closed and takes no more calls; make it again.`)
}
