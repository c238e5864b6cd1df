/** Estimates the cost of a training step from the timed steps and resets of one instance. */
import type { StepCost } from '../../ports/machine.ts'

/** The duration of one call in milliseconds: its wall time, excluding any wait for a free core, and its CPU time. */
export type CallTime = readonly [wallMs: number, cpuMs: number]

export interface CallTimes {
  /** The timed steps, in the order in which they were made. */
  readonly steps: readonly CallTime[]
  readonly resets: readonly CallTime[]
  /** The number of episodes that ended during the timed steps. */
  readonly episodes: number
  /**
   * The time per step that the instance's child processes spent computing, and the time per step that they spent waiting for a free core.
   */
  readonly children?: readonly [cpuMs: number, queuedMs: number]
  /** The memory of one worker, including its instance's child processes, or null if unknown. */
  readonly workerBytes: number | null
}

/** The episode length to assume if no episode ended and there is no time limit. It is typical of the classic control tasks. */
const USUAL_EPISODE_STEPS = 200

/**
 * The time that cold caches and interrupts may add to a timed step. A step whose time exceeds the lower quartile of all steps by less than
 * this is counted as taking the quartile's time.
 */
const NOISE_MS = 0.15

/** The memory of a worker to assume if the system does not report it: Python with NumPy and Gymnasium. A thread takes less. */
export const USUAL_WORKER_BYTES = 40 * 1_048_576

/** The most instances of an asynchronous environment that one worker runs concurrently, unless the user asks for more. */
export const MOST_TOGETHER = 32

/** If all calls together took less than this, Windows' CPU time is meaningless, because it advances in ticks of 15.6 ms. */
const TICKED_MS_MIN = 50

/**
 * Gives every call the overall ratio of CPU time to wall time. Windows counts CPU time in coarse ticks, so most calls would otherwise seem
 * to have used no CPU time.
 */
function spreadTicks(times: readonly CallTime[]): CallTime[] {
  const total = (of: 0 | 1) => times.reduce((sum, time) => sum + time[of], 0)
  const share = total(0) < TICKED_MS_MIN ? 1 : Math.min(1, total(1) / total(0))
  return times.map(([wallMs]) => [wallMs, share * wallMs])
}

/**
 * The mean cost of a step, including its share of the resets. Ignores the slowest step and all resets but the fastest, which may include
 * one-off compiling, connecting or garbage collection. Null if no step was timed.
 */
export function stepCostOf(times: CallTimes, maxEpisodeSteps: number | null, platform: string): StepCost | null {
  const { episodes, workerBytes, children: [childrenMs, queuedMs] = [0, 0] } = times
  const [steps, resets] = platform === 'win32' ? [spreadTicks(times.steps), spreadTicks(times.resets)] : [times.steps, times.resets]
  if (steps.length === 0) return null
  const byWall = (times: readonly CallTime[]) => times.toSorted((one, other) => one[0] - other[0])
  const sorted = byWall(steps).slice(0, Math.max(1, steps.length - 1))
  const quick = sorted[Math.floor(sorted.length / 4)]!
  const usual = sorted.map((time) => (time[0] - quick[0] < NOISE_MS ? quick : time))
  const [reset = [0, 0]] = byWall(resets)
  const episodeSteps = episodes > 0 ? steps.length / episodes : (maxEpisodeSteps ?? USUAL_EPISODE_STEPS)
  const each = (of: 0 | 1) => usual.reduce((sum, time) => sum + time[of], 0) / usual.length + reset[of] / episodeSteps
  const cpuMs = Math.min(each(0), each(1)) + childrenMs
  return { stepMs: Math.max(cpuMs, each(0) - queuedMs), cpuMs, workerBytes: workerBytes ?? USUAL_WORKER_BYTES }
}

/** The milliseconds that one worker needs to step each of `count` instances once. */
export function stepsMs({ stepMs, cpuMs, waitsTogether }: StepCost, count: number): number {
  return waitsTogether ? stepMs + (count - 1) * cpuMs : count * stepMs
}
