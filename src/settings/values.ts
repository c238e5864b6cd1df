/**
 * Helpers for reading the values of settings and of a simulation's options. A reader returns the value or a fault, which is the rest of a
 * sentence that begins with the name of the flag or field.
 */

import * as z from 'zod'
import { nearest } from '../util/nearest.ts'
import { MAX_SHOWN_LENGTH } from './limits.ts'

export type Read<T> = { readonly value: T } | { readonly fault: string; readonly code?: string }

/** Turns a reader into an optional field of a zod schema. */
export function field<T>(read: (value: unknown) => Read<T>) {
  return z
    .unknown()
    .transform((value, context) => {
      const result = read(value)
      if ('value' in result) return result.value
      context.addIssue({ code: 'custom', message: result.fault, params: { code: result.code ?? 'usage' } })
      return z.NEVER
    })
    .optional()
}

export function shown(value: unknown): string {
  if (typeof value === 'string' && value.length > MAX_SHOWN_LENGTH) return `"${value.slice(0, MAX_SHOWN_LENGTH)}..."`
  // Numbers do not go through JSON.stringify, which would write NaN and infinity as null.
  return typeof value === 'string' ? `"${value}"` : typeof value === 'number' ? String(value) : JSON.stringify(value)
}

export function unknown(kind: string, value: unknown, choices: readonly string[]): string {
  const [close] = nearest(String(value), choices, 1)
  const hint = close === undefined ? `choose one of ${choices.join(', ')}` : `did you mean ${close}?`
  return `names no ${kind} known here: ${shown(value)}; ${hint}`
}

/** The choice that matches `value`, ignoring case, hyphens and underscores. */
export function chosen<const T extends string>(value: unknown, choices: readonly T[]): T | undefined {
  const bare = (text: string) => text.toLowerCase().replace(/[-_]/g, '')
  return choices.find((id) => id === value) ?? (typeof value === 'string' ? choices.find((id) => bare(id) === bare(value)) : undefined)
}

export function oneOf<const T extends string>(kind: string, value: unknown, choices: readonly T[]): Read<T> {
  const choice = chosen(value, choices)
  return choice === undefined ? { fault: unknown(kind, value, choices) } : { value: choice }
}

/** Converts a number, or a text in decimal notation such as 0.004, 1e-3 or 500_000, to a number. Returns NaN for everything else. */
export function asNumber(value: unknown): number {
  if (typeof value === 'number') return value
  const written = typeof value === 'string' && /^[+-]?(\d[\d_]*(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(value)
  return written ? Number(value.replaceAll('_', '')) : Number.NaN
}

export function readNumber(value: unknown): Read<number> {
  const number = asNumber(value)
  return Number.isFinite(number) ? { value: number } : { fault: `must be a number, not ${shown(value)}` }
}

/** The fault of a count that is written like 100.000 or 100,000, which countries read differently. Null for any other value. */
export function separatorFault(value: unknown): string | null {
  if (typeof value !== 'string' || !/^[1-9]\d{0,2}([.,]\d{3})+$/.test(value)) return null
  const [decimal, grouped] = [Number(value.replace(',', '.')), value.replace(/[.,]/g, '')]
  if (Number.isNaN(decimal)) return `takes no dots or commas between thousands; write ${shown(value)} as ${grouped}`
  return `is ambiguous: ${shown(value)} may mean ${decimal} or ${grouped}; write a whole number without a dot or comma`
}

/** Reads an integer in [min, max]. Suffixes are accepted, as in 100k or 1.5M. */
export function wholeNumber(value: unknown, min: number, max: number, instead = ''): Read<number> {
  const fault = separatorFault(value)
  if (fault !== null) return { fault }
  const number = asNumber(typeof value === 'string' ? value.replace(/k$/i, 'e3').replace(/m$/i, 'e6') : value)
  if (Number.isSafeInteger(number) && number >= min && number <= max) return { value: number }
  return { fault: `must be a whole number from ${min} to ${max}${instead}, not ${shown(value)}` }
}
