/** A clock's `now` leaves out the time in which the process was stopped or its machine slept. Only the date shows that time. */
import type { Clock } from '../ports/clock.ts'

/** The date has whole seconds, so a smaller difference between the two clocks is rounding. */
const LEAST_SLEEP_MS = 1_500

/** Returns a `now` that includes sleep. It never runs backwards, even if the date is set back. */
export function countingSleep(clock: Pick<Clock, 'now' | 'unixSeconds'>): () => number {
  const offsetMs = () => 1_000 * clock.unixSeconds() - clock.now()
  let lastOffsetMs = offsetMs()
  let sleptMs = 0
  return () => {
    const jumpMs = offsetMs() - lastOffsetMs
    lastOffsetMs += jumpMs
    if (jumpMs > LEAST_SLEEP_MS) sleptMs += jumpMs
    return clock.now() + sleptMs
  }
}
