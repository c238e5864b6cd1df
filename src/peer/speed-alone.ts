/**
 * Measures this peer's environment steps per second while no other peer trains, from the learner's progress reports.
 *
 * The time alone is cut into windows of doubling length, such as 1 to 2 s, 2 to 4 s and 4 to 8 s. The speed is that of the fastest recent
 * window, because a joiner on the same machine slows this peer while it starts, before it counts as another peer.
 */
import type { Progress } from '../ports/learner.ts'

/** The first milliseconds alone are not measured, because the code is still being compiled. */
const WARM_UP_MS = 1_000

/** A window counts once it has lasted this many milliseconds. */
const LEAST_WINDOW_MS = 1_000

/** The number of recent windows that are compared. */
const WINDOWS = 3

/** The learner's step count at one moment. */
interface Reading {
  readonly atMs: number
  readonly steps: number
}

export class SpeedAlone {
  /** Null until a window has been measured. The value stays when other peers come. */
  stepsPerSecond: number | null = null
  /** Null while the learner is paused or another peer trains. */
  #aloneSinceMs: number | null = null
  /** The start of each recent window, oldest first. A window ends where the next one starts, and the last one is still open. */
  #windowStarts: readonly Reading[] = []
  #lastReport = { steps: 0, updates: 0, hadNewSteps: true }

  /** Call this with every progress report of the learner. */
  report(progress: Pick<Progress, 'steps' | 'updates' | 'holding'>, isAlone: boolean, nowMs: number): void {
    const beginsUpdate = this.#beginsUpdate(progress)
    if (progress.holding || !isAlone) {
      this.#aloneSinceMs = null
      this.#windowStarts = []
      return
    }
    this.#aloneSinceMs ??= nowMs
    // Steps come in bursts, so readings are taken at the same point of an iteration. Each window then holds whole iterations.
    if (!beginsUpdate || nowMs - this.#aloneSinceMs < WARM_UP_MS) return
    const reading = { atMs: nowMs, steps: progress.steps }
    this.stepsPerSecond = fastestWindow(this.#windowStarts, reading) ?? this.stepsPerSecond
    const lastStartMs = this.#windowStarts.at(-1)?.atMs ?? this.#aloneSinceMs
    const hasTimeDoubled = nowMs - lastStartMs >= lastStartMs - this.#aloneSinceMs
    if (hasTimeDoubled) this.#windowStarts = [...this.#windowStarts, reading].slice(-WINDOWS)
  }

  /** Whether this report has the first updates after a rollout: the learner has just collected steps, and has now also updated. */
  #beginsUpdate({ steps, updates }: Pick<Progress, 'steps' | 'updates'>): boolean {
    const last = this.#lastReport
    const hasNewSteps = steps > last.steps
    this.#lastReport = { steps, updates, hadNewSteps: hasNewSteps }
    return last.hadNewSteps && hasNewSteps && updates > last.updates
  }
}

/** The highest steps per second among the windows, of which the last ends `now`. Null if none is long enough. */
function fastestWindow(starts: readonly Reading[], now: Reading): number | null {
  const speeds = starts.flatMap((start, i) => {
    const end = starts[i + 1] ?? now
    const ms = end.atMs - start.atMs
    return ms < LEAST_WINDOW_MS ? [] : (1_000 * (end.steps - start.steps)) / ms
  })
  return speeds.length === 0 ? null : Math.max(...speeds)
}
