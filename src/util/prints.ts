/**
 * What a user's own code prints, as it is shown: on the error output, so that events on the output stay what programs read, and a few lines a second at
 * most: one in every step would slow training down and tell nobody anything.
 */
import { isatty } from 'node:tty'

/** Lines that are shown in a second of each thread: enough to follow, and no cost to training. */
export const PRINTED_LINES_PER_SECOND = 10

const SECOND_MS = 1_000

/** What takes a terminal's live line away, which is drawn again soon. */
const CLEAR_LINE = '\r\u001b[2K'

const limited = lineLimit(() => performance.now())

let show = (text: string): void => {
  const shown = limited(text)
  if (shown !== null) process.stderr.write((isatty(1) && isatty(2) ? CLEAR_LINE : '') + shown)
}

/** From now on `to` gets what this thread would show, for another thread to show it. */
export function passPrintsOn(to: (text: string) => void): void {
  show = to
}

/** A line, or several that belong together. */
export function showPrinted(text: string): void {
  show(text)
}

/** What of a text is shown: null where it is one too many in its second; the next one that is shown says how many were left out. */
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
