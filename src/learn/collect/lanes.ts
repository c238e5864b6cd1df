/**
 * Turns each lane (adjacent rows of a vector environment that one worker steps together) into a wrapped vector, so that the collector can
 * step it at its own pace. Wrappers keep their per-row state in the lane; normalisers update the statistics of the whole vector.
 */
import type { ActionMasks, Lanes, Movers, VectorEnvironment } from '../../envs/contract/types.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'

export interface Split {
  /** One vector per lane, in order; all have `begin`. Their own `reset` only returns the observations from the last `Split.reset`. */
  readonly vectors: readonly WrappedVector[]
  /** Begins new episodes in all lanes at once. Environment i is seeded with `seed` + i. */
  reset(seed: number): void
  /** The index of the lane whose step should be finished next. See `Lanes.next`. */
  next(): number
}

/** The environment that a collector steps. If it has `split`, only those lanes are stepped, never the vector itself. */
export interface TrainingVector extends WrappedVector {
  readonly split?: Split
  /** The method `resized` of the unwrapped vector, which reuses its workers for another number of environments. */
  readonly resized?: VectorEnvironment['resized']
  /** Set for hindsight replay, which also needs the final observations of terminated episodes, and each step's info. */
  readonly keepsTerminal?: true
}

/** `whole` is `inner` with its wrappers. `wrap` applies the same wrappers to one lane. */
export function splitOf(
  inner: VectorEnvironment,
  lanes: Lanes,
  whole: WrappedVector,
  wrap: (lane: VectorEnvironment) => WrappedVector,
): Split {
  const { count: all, observationSpace, actionSpace, actionMasks: masks, team, movers } = inner
  const begun = new Float32Array(all * observationSpace.low.length)
  let end = 0
  const vectors = lanes.counts.map((count, lane) => {
    const first = end
    end += count
    const own = <T extends Float32Array | Uint8Array>(values: T) =>
      values.subarray((values.length / all) * first, (values.length / all) * (first + count)) as T
    const both = (of: ActionMasks | Movers) => ({ observations: own(of.observations), finalObservations: own(of.finalObservations) })
    return wrap({
      ...{ count, observationSpace, actionSpace },
      actionMasks: masks && both(masks),
      movers: movers && both(movers),
      team: team && { agents: team.agents, present: own(team.present), absent: own(team.absent), over: own(team.over) },
      reset: (_, observations) => observations.set(own(begun)),
      begin: (actions) => lanes.begin(lane, actions),
      step: (_, out) => lanes.finish(lane, out),
      ...(inner.finalInfo && { finalInfo: (row: number) => inner.finalInfo!(first + row) }),
      ...(inner.taskReward && { taskReward: (row: number) => inner.taskReward!(first + row) }),
      close: () => undefined,
    })
  })
  return {
    vectors,
    reset(seed) {
      for (const { scaling } of vectors) if (scaling !== null) scaling.deferred = whole.scaling!.deferred
      inner.reset(seed, begun)
    },
    next: () => lanes.next(),
  }
}
