/**
 * Shows what a user's code prints. It goes to stderr, so that stdout keeps only the events that programs parse. It is limited to a few
 * lines a second, because a line in every step would slow training down and be unreadable.
 */
import { isatty } from 'node:tty'

/** The lines shown per second and thread: enough to follow, but too few to slow training. */
export const PRINTED_LINES_PER_SECOND = 10

const SECOND_MS = 1_000

/** The escape sequence that clears a terminal's live status line, which is soon redrawn. */
const CLEAR_LINE = '\r\u001b[2K'

const limited = lineLimit(() => performance.now())

let show = (text: string): void => {
  const shown = limited(text)
  if (shown !== null) process.stderr.write((isatty(1) && isatty(2) ? CLEAR_LINE : '') + shown)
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
 * were dropped.
 */
export function lineLimit(nowMs: () => number): (text: string) => string | null {
  let beganMs = Number.NEGATIVE_INFINITY
  let shown = 0
  let left = 0
  return (text) => {
    if (nowMs() - beganMs >= SECOND_MS) {
      beganMs = nowMs()
      shown = 0
    }
    if (++shown > PRINTED_LINES_PER_SECOND) {
      left++
      return null
    }
    const gap = left === 0 ? '' : `(${left} lines that the environment printed are left out)\n`
    left = 0
    return gap + text
  }
}
