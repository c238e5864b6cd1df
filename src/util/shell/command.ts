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
