/**
 * The data that an environment thread starts with, and its answers. The thread handles one call at a time. A call that is only counted in
 * shared memory, without a message, is a step.
 */

import type { BoxSpace, Space, VectorEnvironment } from '../../../../envs/types.ts'
import type { LaneRows } from '../../../../envs/workers/transport.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'

export interface WorkerJob {
  readonly module: OwnModule
  readonly masked: boolean
  /** The options of each instance, with the placeholder `{index}` replaced by the instance's number. */
  readonly options: readonly Readonly<Record<string, unknown>>[]
  /** The number that fault messages use for this worker's first instance. If null, an instance that throws is not recreated. */
  readonly first: number | null
  /** A shared counter that all workers of one vector increment when they answer. */
  readonly pulse: Int32Array
}

/** What the worker reports once it has created its instances. */
export interface Created {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** The worker's rows in shared memory. */
  readonly rows: LaneRows & { readonly actions: Int32Array | Float32Array }
  /** Whether the instances have `saveState`. */
  readonly saves: boolean
  /** Whether the instances have `render`. */
  readonly draws: boolean
}

/** The infos that a step or restart returns. Rows are counted within the worker. */
export type FinalInfos = readonly (readonly [row: number, info: EpisodeInfo | undefined, goalInfo: string | undefined])[]

export interface WorkerCalls extends Required<Pick<VectorEnvironment, 'saveState' | 'restoreState' | 'render' | 'close'>> {
  reset(seed: number | null): void
  restart(flags: Uint8Array): FinalInfos | undefined
}
