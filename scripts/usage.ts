/**
 * How a script of this folder says what it takes: its head comment is its help, and flags that it has not got, or cannot read, are answered by a
 * sentence and exit code 2.
 */
import { readFileSync } from 'node:fs'
import { BAD_USAGE, exitCodeOf } from '../src/session/exit.ts'
import { asNumber, oneOf } from '../src/settings/values.ts'
import { messageOf } from '../src/util/errors.ts'

/** Of a flag's value that a script cannot use. */
export class Misuse extends Error {}

/** The comment at the head of a file, without its frame. */
export function headOf(file: string): string {
  const [, comment = ''] = /\/\*\*\n(.*?) \*\//s.exec(readFileSync(file, 'utf8')) ?? []
  return comment.replace(/^ \* ?/gm, '').trimEnd()
}

/** The number that --`flag` was given. */
export function numberOf(values: Readonly<Record<string, unknown>>, flag: string): number {
  const number = asNumber(values[flag])
  if (!Number.isFinite(number)) throw new Misuse(`--${flag} ${values[flag]} is no number`)
  return number
}

/** The numbers that --`flag` was given, with commas between them. */
export function numbersOf(values: Readonly<Record<string, unknown>>, flag: string): number[] {
  return String(values[flag])
    .split(',')
    .map((text) => numberOf({ [flag]: text }, flag))
}

/** `name`, which --`flag` was given, where it is one of `choices`; `kind` is what those are. */
export function chosen(flag: string, kind: string, name: string, choices: readonly string[]): string {
  const read = oneOf(kind, name, choices)
  if ('fault' in read) throw new Misuse(`--${flag} ${read.fault}`)
  return read.value
}

/** What to tell of an error in the flags of `command`, such as `npm run bench -- learn`; null: the error is of another kind. */
export function misuse(error: unknown, command: string): string | null {
  if (!(error instanceof Misuse || exitCodeOf(error) === BAD_USAGE || (error instanceof Error && isParseError(error)))) return null
  return `${messageOf(error).replace(/[^.?]$/, '$&.')} "${command} --help" says what it takes.`
}

/** Tells it, and leaves with 2. */
export function refuse(sentence: string): void {
  console.error(sentence)
  process.exitCode = 2
}

/** Of `util.parseArgs`. */
function isParseError(error: Error): boolean {
  return String((error as NodeJS.ErrnoException).code).startsWith('ERR_PARSE_ARGS')
}
