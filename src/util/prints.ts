/**
 * Shows what a user's code prints. It goes to stderr, so that stdout keeps only the events that programs parse. It is limited to a few
 * lines a second, because a line in every step would slow training down and be unreadable.
 */

import { isatty } from 'node:tty'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { drawn, withVisibleControls } from './control-characters.ts'

/** The lines shown per second by all threads together: enough to follow, but too few to slow training. */
export const PRINTED_LINES_PER_SECOND = 10

const SECOND_MS = 1_000

/**
 * Indices of a rate limiter's counters: the start time of the current second, the number of texts in that second, and the number of texts
 * dropped since the last text that was shown.
 */
const [BEGAN_MS, TEXTS, DROPPED] = [0, 1, 2]
const newCounters = () => new BigInt64Array(new SharedArrayBuffer(3 * BigInt64Array.BYTES_PER_ELEMENT))

/** The key under which a thread inherits the counters of the thread that started it. */
const SHARED = 'grapevine: printed lines'
const shared = (getEnvironmentData(SHARED) as BigInt64Array | undefined) ?? newCounters()
setEnvironmentData(SHARED, shared)

const limited = lineLimit(() => process.uptime() * SECOND_MS, shared)

let show = (text: string): void => {
  // The user's code keeps its own colours and progress bars. Grapevine's remarks on that code may quote any text.
  const shown = limited(text.startsWith('grapevine: ') ? withVisibleControls(text) : text)
  // A terminal's live status line is erased, and soon redrawn.
  if (shown !== null) process.stderr.write(drawn('', { erase: isatty(1) && isatty(2) ? 1 : 0 }) + shown)
}

/** Redirects this thread's printed text to `to`, so that another thread can show it. */
export function passPrintsOn(to: (text: string) => void): void {
  show = to
}

/** Shows one line, or several lines that belong together. */
export function showPrinted(text: string): void {
  show(text)
}

/**
 * Creates a rate limiter for printed text. It returns null for a text over the limit, and prefixes the next shown text with the number that
 * were dropped. Limiters with the same `counters` and clock share one limit.
 */
export function lineLimit(nowMs: () => number, counters: BigInt64Array = newCounters()): (text: string) => string | null {
  return (text) => {
    const [now, began] = [BigInt(Math.floor(nowMs())), Atomics.load(counters, BEGAN_MS)]
    if (now - began >= SECOND_MS && Atomics.compareExchange(counters, BEGAN_MS, began, now) === began) Atomics.store(counters, TEXTS, 0n)
    if (Atomics.add(counters, TEXTS, 1n) >= PRINTED_LINES_PER_SECOND) {
      Atomics.add(counters, DROPPED, 1n)
      return null
    }
    const dropped = Atomics.exchange(counters, DROPPED, 0n)
    return dropped === 0n ? text : `(${dropped} lines that the environment printed are left out)\n${text}`
  }
}
