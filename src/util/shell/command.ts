/** Commands of this program as text that works when it is pasted into a shell. */
import { quoted } from './quoted.ts'

/** Flags by name, without the dashes. True is a switch, a list repeats the flag, and undefined or false leaves it out. */
export type Flags = Readonly<Record<string, boolean | string | readonly string[] | undefined>>

/** The flags as command-line words, quoted for the user's shell. */
export function flagWords(flags: Flags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined || typeof value === 'boolean') return value === true ? [`--${name}`] : []
    return [value].flat().flatMap((one) => [`--${name}`, quoted(one)])
  })
}

/** `words` are the subcommand and its arguments. */
export function commandLine(words: readonly string[], flags: Flags = {}): string {
  return ['grapevine', ...words.map((word) => quoted(word)), ...flagWords(flags)].join(' ')
}

/** Converts flags from a command line or a library call into their text form. */
export function typedFlags(given: Readonly<Record<string, unknown>>): Flags {
  const text = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))
  const typed = (value: unknown) => {
    if (typeof value === 'boolean') return value
    if (Array.isArray(value)) return value.map(text)
    return typeof value === 'object' ? Object.entries(value ?? {}).map(([name, one]) => `${name}=${text(one)}`) : text(value)
  }
  return Object.fromEntries(Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [[name, typed(value)]])))
}
