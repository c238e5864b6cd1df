/**
 * Keeps private values out of free text. Grapevine's own sentences never state one, but they quote the errors of the user's environment,
 * which may. Stored records can also hold commands with such values.
 */
import { GrapevineError } from '../../../util/errors.ts'
import { isPlaceholder } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { LOCAL_OPTIONS, textsIn } from './arguments.ts'

/** Private values by the names under which the user knows them, such as `env.database` or the name of a variable. */
export type PrivateValues = Options

/**
 * Matches a text that is also ordinary in a message: one word of up to 11 letters, a number, or fewer than four characters. Such a text is
 * hidden only where it follows its name, because hiding "test" everywhere would spoil the message.
 */
const ORDINARY = /^(\p{L}{1,11}|[\d.]+|.{1,3})$/su

/** A command that a message suggests. Its paths must stay whole, even if an argument is a part of one of them. */
const COMMAND = /(grapevine (?:start|join|export|eval) [^`\n]*)/

/** Puts `prefix`, such as `env.`, before the name of each option. */
export function namedValues(prefix: string, options: Options): PrivateValues {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [prefix + name, value]))
}

/** Replaces each private text in `message` by its name in angle brackets. The texts for which `isKept` is true stay. */
export function withoutPrivateText(message: string, values: PrivateValues, isKept: (text: string) => boolean = () => false): string {
  const texts = Object.entries(values).flatMap(([name, value]) => textsIn(value).map((text) => ({ name, text })))
  // A longer text may contain a shorter one, so it is replaced first.
  const hidden = texts.filter(({ text }) => !isKept(text) && !isPlaceholder(text)).sort((a, b) => b.text.length - a.text.length)
  const hide = (part: string, isCommand: boolean): string =>
    hidden.reduce((rest, { name, text }) => {
      if (isCommand ? !rest.includes(`${name}=`) : ORDINARY.test(text)) return rest.replaceAll(`${name}=${text}`, `${name}=VALUE`)
      return isCommand ? withoutAssigned(rest, name, text) : rest.replace(anySpelling(text), () => `<${name}>`)
    }, part)
  return message
    .split(COMMAND)
    .map((part, i) => hide(part, i % 2 === 1))
    .join('')
}

/**
 * Returns `error`, without the text of these `options` if it quotes the environment. A path stays, because such an error ends a command,
 * and a mistyped path is its likeliest cause.
 */
export function withoutQuotedOptions(error: unknown, options: Options): unknown {
  if (!(error instanceof GrapevineError && ['environment_module', 'environment_failed'].includes(error.code))) return error
  const own = Object.fromEntries(Object.entries(options).filter(([name]) => !LOCAL_OPTIONS.includes(name)))
  const message = withoutPrivateText(error.message, namedValues('env.', own), isPlainPath)
  return message === error.message ? error : new GrapevineError(error.code, error.fault, message, error.data)
}

/** Matches `text` as it is, and as Python's `repr`, JSON or a URL would escape it. */
function anySpelling(text: string): RegExp {
  const hex = (code: number, digits: number) => code.toString(16).padStart(digits, '0')
  const unitsOf = (part: string) => part.replace(/./gs, (unit) => `\\u${hex(unit.charCodeAt(0), 4)}`)
  const patterns = [...text].map((character) => {
    const code = character.codePointAt(0)!
    const spellings = new Set([
      unitsOf(character),
      code < 256 ? `\\x${hex(code, 2)}` : `\\U${hex(code, 8)}`,
      character === "'" ? "\\'" : JSON.stringify(character).slice(1, -1),
      [...new TextEncoder().encode(character)].map((byte) => `%${hex(byte, 2).toUpperCase()}`).join(''),
      character === ' ' ? '+' : character,
      character,
    ])
    // In a pattern, `\uXXXX` matches that character literally.
    return `(?:${[...spellings].map(unitsOf).join('|')})`
  })
  return new RegExp(patterns.join(''), 'g')
}

/** Hides `text` in those flags of `command` that assign to `name`. */
function withoutAssigned(command: string, name: string, text: string): string {
  const flags = command.split(/(?= --)/)
  return flags.map((one) => (one.includes(`${name}=`) ? one.replaceAll(text, 'VALUE') : one)).join('')
}

/** Whether `text` looks like the path of a file, and holds nothing of an address or a login. */
export function isPlainPath(text: string): boolean {
  return /^([A-Za-z]:)?[\w~./\\ -]+$/.test(text) && /[/\\]|\.[a-z]\w{0,4}$/i.test(text)
}

/** Takes the two values out of each clause in `message` that says where an environment differs from its sample (`differenceText`). */
export function withoutSampleValues(message: string): string {
  return message.replace(/( episode \d+) is -?\d[\w.+-]* (here|there|in one process) and -?\d[\w.+-]* /g, '$1 is not the same $2 as ')
}
