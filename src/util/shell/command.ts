/** Commands of this program as text that works when it is pasted into a shell. */
import { quoted } from './quoted.ts'

/** By name, without the dashes. true: a switch; a list repeats the flag; undefined and false leave it out. */
export type Flags = Readonly<Record<string, boolean | string | readonly string[] | undefined>>

/** Quoted. */
export function flagWords(flags: Flags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined || typeof value === 'boolean') return value === true ? [`--${name}`] : []
    return [value].flat().flatMap((one) => [`--${name}`, quoted(one)])
  })
}

/** `words`: the command and its arguments. */
export function commandLine(words: readonly string[], flags: Flags = {}): string {
  return ['grapevine', ...words.map((word) => quoted(word)), ...flagWords(flags)].join(' ')
}

/** Flags as a command line or a program gave them, as text. */
export function typedFlags(given: Readonly<Record<string, unknown>>): Flags {
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))
  const typed = (value: unknown) => {
    if (typeof value === 'boolean') return value
    if (Array.isArray(value)) return value.map(text)
    return typeof value === 'object' ? Object.entries(value ?? {}).map(([name, one]) => `${name}=${text(one)}`) : text(value)
  }
  return Object.fromEntries(Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [[name, typed(value)]])))
}
