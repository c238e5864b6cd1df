/**
 * Shows the progress of a long evaluation on stderr. On a terminal it is one line that updates and is erased at the end; elsewhere a line
 * is printed now and then.
 */
import type { EvaluationProgress } from '../../learn/evaluate/options.ts'
import { count, duration, plural, terminalSafe } from '../../observe/format.ts'
import type { Output } from '../io.ts'
import { LIVE_PERIOD_MS } from '../limits.ts'

/** The delay before progress is shown on a terminal, in milliseconds. A shorter evaluation shows no progress. */
const TERMINAL_DELAY_MS = 1_000

/** The interval between progress lines in a log or a notebook, where they are not erased, in milliseconds. */
const LOG_PERIOD_MS = 10_000

/**
 * Runs `work` with a progress callback. An evaluation blocks its thread, so the callback reads the clock instead of using a timer. `now` is
 * for tests.
 */
export async function withProgress<T>(
  err: Output,
  work: (progress: EvaluationProgress) => T | Promise<T>,
  now = () => performance.now(),
): Promise<T> {
  const beganMs = now()
  let dueMs = err.isTerminal ? TERMINAL_DELAY_MS : LOG_PERIOD_MS
  let isDrawn = false
  try {
    return await work(({ played, episodes, steps }, what) => {
      const ms = now() - beganMs
      if (ms < dueMs) return
      dueMs = ms + (err.isTerminal ? LIVE_PERIOD_MS : LOG_PERIOD_MS)
      const done = `${count(played)} of ${plural(episodes, 'episode')}, ${plural(steps, 'step')}, ${duration(ms / 1_000)}`
      const line = `evaluating${what === undefined ? '' : ` ${terminalSafe(what)}`}: ${done}`
      isDrawn = err.isTerminal
      if (isDrawn) err.write(line.slice(0, err.columns - 1), { erase: 1 })
      else err.write(`${line}\n`)
    })
  } finally {
    if (isDrawn) err.write('', { erase: 1 })
  }
}
