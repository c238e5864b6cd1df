/**
 * The interface of a command's file: it adds the command to the command line, and implements it. Modules that only the command's action
 * needs are imported inside the action, so that help, version and usage errors are answered at once.
 */
import type { Command } from 'commander'
import type { Context } from '../session/io.ts'

/** Adds a command to `program`. The command exits with code 0 unless it throws, or calls `finish` with another code. */
export type AddCommand = (program: Command, context: Context, finish: (code: number) => void) => void

/** Formats the examples that follow a command's help. Each example must begin with the installed command, `grapevine`. */
export function examples(...lines: readonly string[]): string {
  return ['', 'Examples:', ...lines.map((line) => `  ${line}`)].join('\n')
}

/** The options that were given on the command line, by flag name without the leading dashes. */
export function givenFlags(command: Command): Record<string, unknown> {
  const given: Record<string, unknown> = {}
  for (const option of command.options) {
    const name = option.attributeName()
    if (command.getOptionValueSource(name) !== 'cli') continue
    const value: unknown = command.getOptionValue(name)
    // `--http` and `--no-http` share one attribute, whose value is false if the negative form was given.
    if (option.negate === (value === false)) given[option.long?.slice(2) ?? name] = option.negate ? true : value
  }
  return given
}
