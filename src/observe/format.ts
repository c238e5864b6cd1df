/** Numbers, times and names as a person reads them in a terminal. Unknown (null) is a dash. */
import type { Bound } from '../ports/info.ts'
import { compact, count, mean, percent, shortId, UNKNOWN } from './charts/numbers.js'

// Browsers load these without a build step, so they are written in JavaScript.
export { compact, count, mean, percent, shortId }

const BOUNDS = { lower: 'at least ', upper: 'at most ' }

/** A mean return that may be a bound: "at least 612.0". */
export function bounded(value: number | null, bound: Bound | undefined): string {
  return `${bound ? BOUNDS[bound] : ''}${mean(value)}`
}

/** A distance: two significant digits, small ones in scientific notation. */
export function distance(value: number | null): string {
  if (value === null) return UNKNOWN
  return value === 0 ? '0' : value >= 0.001 ? Number(value.toPrecision(2)).toString() : value.toExponential(1)
}

/** The steps per second to print for a peer. A `stats` event has no steady speed. */
export function shownSpeed(peer: {
  readonly stepsPerSecond: number | null
  readonly steadyStepsPerSecond?: number | null | undefined
}): number | null {
  return peer.steadyStepsPerSecond === undefined ? peer.stepsPerSecond : peer.steadyStepsPerSecond
}

/** 4.13 -> "4.1 s", 125 -> "2 min 5 s", 11520 -> "3 h 12 min" */
export function duration(seconds: number): string {
  if (seconds < 59.95) return `${seconds.toFixed(1)} s`
  const whole = Math.round(seconds)
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`
  return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`
}

/** 1795990541 -> "2026-11-29 22:15 UTC" */
export function date(unixSeconds: number): string {
  const text = new Date(unixSeconds * 1_000).toISOString()
  return `${text.slice(0, 10)} ${text.slice(11, 16)} UTC`
}

/** A peer by its name, or by the end of its id where it has none. */
export function peerLabel({ id, name }: { readonly id: string; readonly name?: string | undefined }): string {
  return name === undefined ? shortId(id) : terminalSafe(name)
}

export function plural(amount: number, word: string): string {
  return `${count(amount)} ${word}${amount === 1 ? '' : 's'}`
}

/**
 * Makes `text` fit one line or one cell of a table, by replacing each run of unprintable characters with one space. `Output` escapes other
 * control characters itself, but cannot tell a line break that would forge a line from one of ours.
 */
export function terminalSafe(text: string): string {
  return text.replace(/\p{C}+/gu, ' ')
}

/** Like `terminalSafe`, for a log or a traceback. Line breaks and tabs are kept, and colour codes are removed entirely. */
export function terminalSafeLines(text: string): string {
  return text.replace(/[^\P{Cc}\n\t\r]\[[\d;?]*[a-z]|\r$/gimu, '').replace(/[^\n\t]+/g, terminalSafe)
}
