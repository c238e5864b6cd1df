/** Options that are given as ranges, from which each episode draws a value (javascript/wrappers/varying.ts). */
import type { Options } from './options.ts'

/** A range in place of a numeric option. Both ends are included. */
export interface Range {
  readonly drawnFrom: number
  readonly drawnTo: number
  /** True if only integers are sampled. */
  readonly whole?: boolean
}

const NUMBER = '-?\\d+(?:\\.\\d+)?(?:[eE][+-]?\\d+)?'
const RANGE = new RegExp(`^(${NUMBER})\\.\\.(${NUMBER})$`)

/** Parses text such as "0.4..0.9". The range has only integers if both ends are written as integers. Null if the text is not a range. */
export function readRange(text: string): Range | null {
  const [, from, to] = RANGE.exec(text) ?? []
  if (from === undefined || to === undefined) return null
  const ends = [Number(from), Number(to)]
  const whole = /^-?\d+\.\.-?\d+$/.test(text)
  return { drawnFrom: Math.min(...ends), drawnTo: Math.max(...ends), ...(whole ? { whole } : {}) }
}

export function isRange(value: unknown): value is Range {
  return typeof value === 'object' && value !== null && 'drawnFrom' in value && 'drawnTo' in value
}

export function hasRanges(options: Options): boolean {
  return Object.values(options).some(isRange)
}

/** The options that are ranges. */
export function rangesOf(options: Options): Readonly<Record<string, Range>> {
  return Object.fromEntries(Object.entries(options).filter((entry): entry is [string, Range] => isRange(entry[1])))
}
