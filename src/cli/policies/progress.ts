/** How far a long evaluation is, on stderr: a line that updates on a terminal and is erased at the end, and a line now and then elsewhere. */
import type { EvaluationProgress } from '../../learn/evaluate/evaluate.ts'
import { count, duration, harmless, plural } from '../../observe/format.ts'
import type { Output } from '../io.ts'
import { LIVE_PERIOD_MS } from '../limits.ts'

/** A shorter evaluation ends before anybody wonders. */
const TERMINAL_DELAY_MS = 1_000

/** Between the lines of a log or a notebook, where they stay. */
const LOG_PERIOD_MS = 10_000

const CLEAR_LINE = '\r\u001b[2K'

/** An evaluation blocks its thread, so the clock is read at each step. `now` is for tests. */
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
      const line = `evaluating${what === undefined ? '' : ` ${harmless(what)}`}: ${done}`
      isDrawn = err.isTerminal
      err.write(isDrawn ? CLEAR_LINE + line.slice(0, err.columns - 1) : `${line}\n`)
    })
  } finally {
    if (isDrawn) err.write(CLEAR_LINE)
  }
}
