/** The message for a flag that a command does not have: the equivalent setting in Grapevine, or the most similar flag. */
import type { Command } from 'commander'
import { settingMeant } from '../settings/elsewhere.ts'
import { nearest } from '../util/nearest.ts'

/** Returns the message for an unknown `flag`, which is given as the user typed it, without its value. */
export function unknownFlag(command: Command, flag: string): string {
  return `There is no flag ${flag}${command.parent === null ? '' : ` of ${command.name()}`}; ${advice(command, flag)}`
}

function advice(command: Command, flag: string): string {
  const known = command.options.flatMap(({ hidden, long }) => (hidden ? [] : (long ?? [])))
  const meant = settingMeant(
    flag,
    known.map((name) => name.slice(2)),
  )
  if (meant !== null) return `write --${meant.name} ${meant.value}.`
  const [close] = nearest(flag, [...known, '--help'], 1)
  if (close !== undefined) return `did you mean ${close}?`
  return command.parent === null ? 'see grapevine --help.' : `see grapevine ${command.name()} --help.`
}
