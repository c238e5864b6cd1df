/** How a wrapper is laid over a vector environment: it says what it changes; everything else, saved states included, passes through. */
import { checkStateLength, packArrays, type StateArray, unpackArrays } from '../memory.ts'
import type { VectorBuffers, VectorEnvironment } from '../types.ts'
import type { RunningMoments } from './moments.ts'
import type { ValueNormaliser } from './values.ts'

/** What a wrapper is given beside its environment and its options. */
export interface WrapContext {
  /** Statistics to count into, from this wrapper's first on; empty: it makes its own. */
  readonly shared: readonly RunningMoments[]
  /** Null where the environment is evaluated or played. */
  readonly training: Training | null
}

export interface Training {
  /** `finding` continues a sentence whose subject is the environment. */
  warn(finding: string): void
}

/** A wrapped environment, and what of the wrapper others need to see. */
export interface Layer {
  readonly environment: VectorEnvironment
  /** Statistics that belong to the replica. */
  readonly moments?: readonly RunningMoments[]
  readonly values?: ValueNormaliser
  /** [n] rewards of the last step as they were before this wrapper changed them. */
  readonly rawRewards?: Float32Array
  readonly scaling?: Scaling
  /** Of a normaliser that lets rewards pass: scales them in place by what it knows now. */
  readonly scaleRewards?: (rewards: Float32Array) => void
  /** Of a normaliser of rewards: changes its gamma. */
  readonly discount?: (gamma: number) => void
}

/** How a normaliser scales observations by what it knows now. */
export interface Scaling {
  /** Set before the first reset: the environment gives observations as they are, which are counted all the same, for somebody who keeps them. */
  deferred: boolean
  /** Scales rows of observations in place. */
  apply(observations: Float32Array): void
  /** Adds one more observation of each row to the statistics. */
  count(observations: Float32Array): void
}

export interface Changes extends Partial<Pick<VectorEnvironment, 'observationSpace' | 'actionSpace'>> {
  reset?(seed: number | null, observations: Float32Array): void
  step?(actions: Int32Array | Float32Array, out: VectorBuffers): void
  /** Of a wrapper that changes actions, where the inner environment has `begin`; null: it changes them anew whenever it is asked, so its steps cannot begin early. */
  begin?: ((actions: Int32Array | Float32Array) => void) | null
  /** Called after the inner environment wrote the first observations of the flagged rows. */
  restarted?(flags: Uint8Array, observations: Float32Array): void
  /** Replaces restart altogether, where the inner rows are of another size. */
  restart?(flags: Uint8Array, observations: Float32Array): void
}

/** `inner` with `changes`; `memory` is the wrapper's own state, saved in front of the inner one's. */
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
    ...(inner.ignore === undefined ? {} : { ignore: (flags: Uint8Array | null) => inner.ignore!(flags) }),
    ...(inner.restart === undefined ? {} : { restart }),
    ...(inner.render === undefined ? {} : { render: (row: number) => inner.render!(row) }),
    ...(inner.saveState === undefined || inner.restoreState === undefined
      ? {}
      : {
          saveState() {
            const rest = inner.saveState!()
            const bytes = new Uint8Array(ownBytes + rest.length)
            bytes.set(packArrays(memory))
            bytes.set(rest, ownBytes)
            return bytes
          },
          restoreState(bytes: Uint8Array) {
            if (bytes.length < ownBytes) checkStateLength(bytes, ownBytes)
            inner.restoreState!(bytes.subarray(ownBytes))
            unpackArrays(bytes.subarray(0, ownBytes), memory)
          },
        }),
  }
}

/**
 * Of a wrapper that changes nothing but observations, each by itself: `change` works on one row of `values`. `learn` sees the new observations before
 * they are changed, `flags` telling which rows have one; null: all. Rows of absent agents have none.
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
