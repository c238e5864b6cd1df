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

/**
 * The flags that take a path. A flag of the kind `file` also takes other values, such as an id, or a placeholder for the user to replace.
 */
const PATH_FLAGS: Readonly<Record<string, PathKind>> = {
  'data-dir': 'path',
  'init-from': 'path',
  env: 'file',
  'eval-env': 'file',
  check: 'file',
  network: 'file',
  config: 'file',
  demonstrations: 'file',
  'swarm-key': 'file',
  allow: 'file',
  hosts: 'file',
  requirements: 'file',
}

/** The subcommands whose arguments are paths. */
const PATH_COMMANDS = ['export', 'dashboard', 'runs']

export type PathKind = 'path' | 'file'

let absolute = (typed: string, _kind: PathKind): string => typed

/** Sets the function that makes the paths in printed commands absolute, so that the commands work in any folder. */
export function resolvePrintedPaths(resolve: typeof absolute): void {
  absolute = resolve
}

/** Makes the paths among the flags absolute, so that a printed command works in any folder of this machine. */
export function withAbsolutePaths(flags: Flags): Flags {
  const resolved = (value: Flags[string], kind: PathKind | undefined): Flags[string] =>
    kind === undefined || value === undefined || typeof value === 'boolean' ? value : [value].flat().map((one) => absolute(one, kind))
  return Object.fromEntries(Object.entries(flags).map(([name, value]) => [name, resolved(value, PATH_FLAGS[name])]))
}

/** Formats a `grapevine` command with absolute paths. The first parameter holds the subcommand and its arguments. */
export function commandLine([name = '', ...given]: readonly string[], flags: Flags = {}): string {
  const words = PATH_COMMANDS.includes(name) ? given.map((path) => absolute(path, 'path')) : given
  return commandAsTyped([name, ...words], withAbsolutePaths(flags))
}

/** Like `commandLine`, but relative paths stay relative. */
export function commandAsTyped(words: readonly string[], flags: Flags): string {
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
