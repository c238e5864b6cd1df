/** From the times of some steps and resets of one instance to what a step costs in training. */
import type { StepCost } from '../ports/machine.ts'

/** Wall time without waiting for a core, and CPU time, in milliseconds. */
export type CallTime = readonly [wallMs: number, cpuMs: number]

export interface CallTimes {
  /** In their order. */
  readonly steps: readonly CallTime[]
  readonly resets: readonly CallTime[]
  /** Episodes that ended in those steps. */
  readonly episodes: number
  /** null: not known. */
  readonly workerBytes: number | null
}

/** Steps of an episode where none was seen to end and there is no time limit: that of the classic control tasks. */
const USUAL_EPISODE_STEPS = 200

/** Milliseconds that cold caches and interrupts add to a timed step: one that is less above the lower quartile counts as that. */
const NOISE_MS = 0.15

/** Memory of a worker where the system does not tell: Python with NumPy and Gymnasium; a thread takes less. */
const USUAL_WORKER_BYTES = 40 * 1_048_576

/** Milliseconds of calls below which Windows' CPU time says nothing: it advances in ticks of 15.6. */
const TICKED_MS_MIN = 50

/** Gives each call the share of CPU time that all have together. Most calls see no tick, and would look as if they only waited. */
function spreadTicks(times: readonly CallTime[]): CallTime[] {
  const total = (of: 0 | 1) => times.reduce((sum, time) => sum + time[of], 0)
  const share = total(0) < TICKED_MS_MIN ? 1 : Math.min(1, total(1) / total(0))
  return times.map(([wallMs]) => [wallMs, share * wallMs])
}

/** The slowest step and all resets but the quickest are left out: they compile, connect or collect garbage once. null: no step was made. */
export function stepCostOf(times: CallTimes, maxEpisodeSteps: number | null, platform: string): StepCost | null {
  const { episodes, workerBytes } = times
  const [steps, resets] = platform === 'win32' ? [spreadTicks(times.steps), spreadTicks(times.resets)] : [times.steps, times.resets]
  if (steps.length === 0) return null
  const byWall = (times: readonly CallTime[]) => times.toSorted((one, other) => one[0] - other[0])
  const sorted = byWall(steps).slice(0, Math.max(1, steps.length - 1))
  const quick = sorted[Math.floor(sorted.length / 4)]!
  const usual = sorted.map((time) => (time[0] - quick[0] < NOISE_MS ? quick : time))
  const [reset = [0, 0]] = byWall(resets)
  const episodeSteps = episodes > 0 ? steps.length / episodes : (maxEpisodeSteps ?? USUAL_EPISODE_STEPS)
  const each = (of: 0 | 1) => usual.reduce((sum, time) => sum + time[of], 0) / usual.length + reset[of] / episodeSteps
  return { stepMs: each(0), cpuMs: Math.min(each(0), each(1)), workerBytes: workerBytes ?? USUAL_WORKER_BYTES }
}
