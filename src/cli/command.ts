/**
 * The interface of a command's file: it adds the command to the command line, and implements it. Modules that only the command's action
 * needs are imported inside the action, so that help, version and usage errors are answered at once.
 */
import type { Command } from 'commander'
import type { Context } from '../session/io.ts'

/** Adds a command to `program`; `finish` is called with the exit code. */
export type AddCommand = (program: Command, context: Context, finish: (code: number) => void) => void

/** Formats the examples that follow a command's help. Write each one with the installed command, `grapevine`. */
export function examples(...lines: readonly string[]): string {
  return ['', 'Examples:', ...lines.map((line) => `  ${line}`)].join('\n')
}

/** The options that were given on the command line, by flag name without the leading dashes. */
export function givenFlags(command: Command): Record<string, unknown> {
  const given = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
  return Object.fromEntries(given.map((option) => [option.long!.slice(2), command.getOptionValue(option.attributeName())]))
}
