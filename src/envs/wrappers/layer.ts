/**
 * The building blocks of vector environment wrappers. A wrapper states what it changes, and `overlay` passes the rest through, including
 * saved state. Only `lanes`, `hasAnswer`, `interleaveSeeds`, `resized` and `goalInfo` are not passed on.
 */

import { joined } from '../../util/bytes.ts'
import { checkStateLength, packArrays, type StateArray, unpackArrays } from '../contract/memory.ts'
import type { VectorBuffers, VectorEnvironment, Warn } from '../contract/types.ts'
import type { RunningMoments } from './moments.ts'
import type { ValueNormaliser } from './values/normaliser.ts'

/** What a wrapper is given beside its environment and its options. */
export interface WrapContext {
  /**
   * Existing statistics that the wrapper should update instead of creating its own. The wrapper takes as many as it needs from the front of
   * the list; the rest belong to later wrappers. Empty if nothing is shared.
   */
  readonly shared: readonly RunningMoments[]
  /** Null if the environment is used for evaluation or playing instead of training. */
  readonly training: Training | null
  /** The `suspect` flags of an inner wrapper, if one has them. */
  readonly suspect?: Uint8Array | undefined
  /** The `rawRewards` of an inner wrapper, if one has them. */
  readonly rawRewards?: Float32Array | null
}

export interface Training {
  readonly warn: Warn
}

/**
 * The reasons why the wrapper screenOutliers held a step's values at the range of earlier episodes (ranges.ts). With `step`, the values
 * were growing too fast. With `runaway`, they grew so fast that the whole episode counts as a fault.
 */
export const HELD = { step: 1, runaway: 2 } as const

/** A wrapped environment, and the parts of its wrapper that other code needs. */
export interface Layer {
  readonly environment: VectorEnvironment
  /** Running statistics that are saved with the policy and shared with other peers. */
  readonly moments?: readonly RunningMoments[]
  readonly values?: ValueNormaliser
  /** [n] rewards of the last step as they were before this wrapper changed them. */
  readonly rawRewards?: Float32Array
  /** [n] For each row, a value of HELD if screenOutliers held the last step's values at the range of earlier episodes, and otherwise 0. */
  readonly held?: Uint8Array
  /**
   * [n] 1 for each row whose latest observation must not enter any statistics, because its episode has gone far beyond all earlier ones
   * (ranges.ts).
   */
  readonly suspect?: Uint8Array
  readonly screen?: Screen
  readonly faultAccount?: FaultAccount
  readonly scaling?: Scaling
  /**
   * Offered by a reward normaliser with the option `deferred`, which passes rewards on unscaled. Scales stored rewards in place with the
   * current statistics.
   */
  readonly scaleRewards?: (rewards: Float32Array) => void
  /** Changes the wrapper's discount factor. Present only in a reward or value normaliser. */
  readonly discount?: (gamma: number) => void
}

/** What the penalty for faults remembers, for a checkpoint (fault-penalty.ts). */
export interface FaultAccount {
  /** Everything that outlasts an episode. Its length does not depend on the number of rows. */
  readonly totals: Float64Array
  /** [2, n] The return and the length of each row's running episode. */
  readonly episodes: Float64Array
}

/** What the wrapper screenOutliers remembers, for a checkpoint. */
export interface Screen {
  /** Everything that outlasts an episode. It does not depend on the number of rows. */
  saveRanges(): Uint8Array
  /** Also forgets the running episodes. Throws `state` if `bytes` come from another observation space. */
  restoreRanges(bytes: Uint8Array): void
  /** [n] The step at which each row's running episode began. */
  readonly began: Float64Array
  readonly rewards: Excursions
  readonly observations: Excursions
}

/** How far the running episodes have left the accepted ranges (ranges.ts). */
interface Excursions {
  saveExcursions(): Float64Array
  restoreExcursions(numbers: Float64Array): void
}

/** Access to an observation normaliser's current statistics. */
export interface Scaling {
  /**
   * If true, the environment returns raw observations but still updates the statistics. That suits a caller that stores observations and
   * normalises them later. Set this flag before the first reset.
   */
  deferred: boolean
  /** Scales rows of observations in place. */
  apply(observations: Float32Array): void
  /** Adds one more observation of each row to the statistics. */
  count(observations: Float32Array): void
}

export interface Changes extends Partial<Pick<VectorEnvironment, 'observationSpace' | 'actionSpace'>> {
  reset?(seed: number | null, observations: Float32Array): void
  step?(actions: Int32Array | Float32Array, out: VectorBuffers): void
  /**
   * Replaces `begin` (which starts a step early) in a wrapper that changes actions. `begin` and the following `step` must pass on the same
   * actions, so a wrapper whose change is random gives null, which removes `begin`.
   */
  begin?: ((actions: Int32Array | Float32Array) => void) | null
  /** Called after the inner environment wrote the first observations of the flagged rows. */
  restarted?(flags: Uint8Array, observations: Float32Array): void
  /** Replaces `restart` entirely, for a wrapper whose inner observations have another size. */
  restart?(flags: Uint8Array, observations: Float32Array): void
}

/** Returns `inner` with `changes` applied. `memory` is the wrapper's own state, which is saved before the inner environment's. */
export function overlay(inner: VectorEnvironment, changes: Changes, memory: readonly StateArray[] = []): VectorEnvironment {
  const { restarted } = changes
  const ownBytes = memory.reduce((sum, array) => sum + array.byteLength, 0)
  const restart =
    changes.restart ??
    ((flags: Uint8Array, observations: Float32Array) => {
      inner.restart?.(flags, observations)
      restarted?.(flags, observations)
    })
  return {
    count: inner.count,
    observationSpace: changes.observationSpace ?? inner.observationSpace,
    actionSpace: changes.actionSpace ?? inner.actionSpace,
    ...(inner.actionMasks === undefined ? {} : { actionMasks: inner.actionMasks }),
    ...(inner.team === undefined ? {} : { team: inner.team }),
    ...(inner.movers === undefined ? {} : { movers: inner.movers }),
    reset: changes.reset ?? ((seed, observations) => inner.reset(seed, observations)),
    step: changes.step ?? ((actions, out) => inner.step(actions, out)),
    close: () => inner.close(),
    ...(inner.begin === undefined || changes.begin === null
      ? {}
      : { begin: changes.begin ?? ((actions: Int32Array | Float32Array) => inner.begin!(actions)) }),
    ...(inner.taken === undefined ? {} : { taken: (actions: Int32Array | Float32Array) => inner.taken!(actions) }),
    ...(inner.finalInfo === undefined ? {} : { finalInfo: (row: number) => inner.finalInfo!(row) }),
    ...(inner.taskReward === undefined ? {} : { taskReward: (row: number) => inner.taskReward!(row) }),
    ...(inner.ignore === undefined ? {} : { ignore: (flags: Uint8Array | null) => inner.ignore!(flags) }),
    ...(inner.restart === undefined ? {} : { restart }),
    ...(inner.render === undefined ? {} : { render: (row: number) => inner.render!(row) }),
    ...(inner.saveState === undefined || inner.restoreState === undefined
      ? {}
      : {
          saveState: () => joined([packArrays(memory), inner.saveState!()]),
          restoreState(bytes: Uint8Array) {
            if (bytes.length < ownBytes) checkStateLength(bytes, ownBytes)
            inner.restoreState!(bytes.subarray(ownBytes))
            unpackArrays(bytes.subarray(0, ownBytes), memory)
          },
        }),
  }
}

/**
 * The changes for a wrapper that only transforms each observation on its own. `change` transforms one row of `values` in place. `learn`
 * sees the new observations first; its `flags` mark the rows that have a new observation, or are null for all rows. Agents that are not in
 * the episode at present have no observation.
 */
export function changingObservations(
  inner: VectorEnvironment,
  change: (values: Float32Array, row: number) => void,
  learn: (observations: Float32Array, flags: Uint8Array | null) => void = () => undefined,
): Pick<Changes, 'reset' | 'step' | 'restarted'> {
  const { team } = inner
  const all = (observations: Float32Array, written: Uint8Array | null): void => {
    const flags = team === undefined ? written : (written?.map((flag, row) => flag & team.present[row]!) ?? team.present)
    learn(observations, flags)
    for (let row = 0; row < inner.count; row++) if (flags === null || flags[row] === 1) change(observations, row)
  }
  return {
    reset(seed, observations) {
      inner.reset(seed, observations)
      all(observations, null)
    },
    step(actions, out) {
      inner.step(actions, out)
      all(out.observations, null)
      forEnded(out, (row) => {
        if (team?.absent[row] !== 1) change(out.finalObservations, row)
      })
    },
    restarted: (flags, observations) => all(observations, flags),
  }
}

/** Calls `visit` with the index of every row whose episode ended in the last step. */
export function forEnded(out: VectorBuffers, visit: (row: number) => void): void {
  const { terminated, truncated } = out
  for (let row = 0; row < terminated.length; row++) if ((terminated[row]! | truncated[row]!) !== 0) visit(row)
}
