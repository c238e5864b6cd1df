/** The real clock behind the Clock port: monotonic `performance.now()` and the system's timers. Pending timers keep the process alive. */
import type { Clock } from '../ports/clock.ts'
import { sleepOn } from './abort.ts'

export const systemClock: Clock = {
  now: () => performance.now(),
  unixSeconds: () => Math.floor(Date.now() / 1000),
  sleep: sleepOn(after),
  after,
}

/**
 * Calls `run` after `ms` milliseconds, and returns a function that cancels the call. A wait longer than MAX_TIMER_MS uses several timers.
 * Node's timers can fire early, because Node drops fractions of a millisecond and counts from the event loop's cached time; the timer is
 * then set again for the remainder. A negative wait becomes 0 ms, because Node warns about negative ones.
 */
function after(ms: number, run: () => void): () => void {
  const end = performance.now() + ms
  let timer: NodeJS.Timeout
  const arm = (leftMs: number) => {
    timer = setTimeout(fire, Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(leftMs))))
  }
  const fire = () => {
    const leftMs = end - performance.now()
    if (leftMs > 0) arm(leftMs)
    else run()
  }
  arm(ms)
  return () => clearTimeout(timer)
}

/** Longest single timer, in milliseconds: beyond 2^31 - 1 Node fires at once instead of later. */
const MAX_TIMER_MS = 2_147_483_647
