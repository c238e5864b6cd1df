/**
 * Lets running workers step fewer environments than they hold. The other environments stay open and idle, so that changing the number of
 * environments starts no process.
 */
import type { ActionMasks } from '../types.ts'
import type { LaneRows, Transport } from './transport.ts'

/**
 * Returns a transport with `count` of the rows of `whole`, taken evenly from the start of each worker's lane. `whole` must be able to skip
 * ignored rows, and `count` must be at least the number of lanes.
 */
export function firstRows(whole: Transport, count: number): Transport {
  const sizes = Array.from({ length: whole.lanes }, (_, lane) => whole.rows(lane).rewards.length)
  const counts = sizes.map(() => 0)
  for (let lane = 0, left = count; left > 0; lane = (lane + 1) % sizes.length) {
    if (counts[lane] === sizes[lane]) continue
    counts[lane]!++
    left--
  }
  const idle = Uint8Array.from(sizes.flatMap((size, lane) => Array.from({ length: size }, (_, i) => Number(i >= counts[lane]!))))
  const stepped = [...idle.keys()].filter((row) => idle[row] === 0)
  const views = new Map<LaneRows, LaneRows>()
  const padded: (Int32Array | Float32Array)[] = []
  whole.ignore!(idle)
  return {
    observationSpace: whole.observationSpace,
    actionSpace: whole.actionSpace,
    lanes: whole.lanes,
    packsFinals: whole.packsFinals,
    get infos() {
      return stepped.map((row) => whole.infos[row])
    },
    get goalInfos() {
      return stepped.map((row) => whole.goalInfos[row])
    },
    ...(whole.taskReward && { taskReward: (row: number) => whole.taskReward!(stepped[row]!) }),
    rows(lane) {
      const rows = whole.rows(lane)
      if (!views.has(rows)) views.set(rows, headOf(rows, counts[lane]!))
      return views.get(rows)!
    },
    reset(seed, flags) {
      const all = new Uint8Array(idle.length)
      for (const [i, row] of stepped.entries()) all[row] = flags?.[i] ?? 1
      whole.reset(seed, all)
    },
    begin(lane, actions) {
      padded[lane] ??= new (actions instanceof Int32Array ? Int32Array : Float32Array)((actions.length / counts[lane]!) * sizes[lane]!)
      padded[lane].set(actions)
      whole.begin(lane, padded[lane])
    },
    finish: (lanes) => whole.finish(lanes),
    poll: () => whole.poll?.(),
    isDone: (lane) => whole.isDone(lane),
    pulse: () => whole.pulse(),
    sleep: (pulse) => whole.sleep(pulse),
    close: () => whole.close(),
  }
}

function headOf(rows: LaneRows, count: number): LaneRows {
  const head = <Values extends Float32Array | Float64Array | Uint8Array>(values: Values): Values =>
    values.subarray(0, (values.length / rows.rewards.length) * count) as Values
  const masks: ActionMasks | undefined = rows.masks && {
    observations: head(rows.masks.observations),
    finalObservations: head(rows.masks.finalObservations),
  }
  return {
    ...rows,
    observations: head(rows.observations),
    finalObservations: head(rows.finalObservations),
    rewards: head(rows.rewards),
    terminated: head(rows.terminated),
    truncated: head(rows.truncated),
    masks,
  }
}
