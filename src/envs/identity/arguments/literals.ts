/**
 * Reads and writes arguments as Python literals: `True`, `None`, `'4x4'`, `100.0`, `(3, 4)`, `[1, 2]`, `{"lanes_count": 3}`. Nothing is
 * evaluated as code. Whole floats, tuples and keys keep their kind (kinds.ts).
 */
import { INDEX_PATTERN } from '../../contract/options/indexed.ts'
import type { Argument } from './kinds.ts'
import { floatIn, floatOf, isMap, itemsIn, keyNamed, nameOfKey, tupleOf, withoutKinds } from './kinds.ts'

const WORDS: Readonly<Record<string, Argument>> = { True: true, False: false, None: null, true: true, false: false, null: null }
const CLOSING: Readonly<Record<string, string>> = { '[': ']', '(': ')', '{': '}', 'dict(': ')' }
/** The separator between a key and its value, for each opening token. */
const SEPARATORS: Readonly<Record<string, string>> = { '{': ':', 'dict(': '=' }
/**
 * The longest text that `readKeywords` parses, in characters: ten times the longest `policy_kwargs` of RL Baselines3 Zoo, and too short to
 * overflow the stack by nesting.
 */
const MAX_KEYWORDS_LENGTH = 2_000
const NUMBER = /^[+-]?(?:\d[\d_]*\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i
/** Matches the form of a whole float in files that Grapevine writes, where `"100.0"` would be text. */
const FLOAT_CALL = /^float\((.*)\)$/
const INDEX = new RegExp(`^\\s*(${INDEX_PATTERN}|\\{role\\})`)
const TOKEN = /\s*(?:([[\](){},:=]|dict\()|'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^\s[\](){},:='"]+))/y

/** The value of `text` as a Python literal. Any other text, such as a plain word, is returned unchanged. */
export function readLiteral(text: string): Argument {
  const float = FLOAT_CALL.exec(text)?.[1] ?? text
  if (isWholeFloat(float)) return numberOf(float)
  if (!/^\s*(?:[[({'"]|(?:True|False|None)\s*$)/.test(text)) return text
  return parsed(text, false)
}

/** Like `readLiteral`, but also accepts `dict(name=value)`, and reads names such as `nn.ReLU` as strings. */
export function readKeywordArguments(text: string): Argument {
  return text.length > MAX_KEYWORDS_LENGTH ? text : parsed(text, true)
}

/** Like `readKeywordArguments`, for settings that Grapevine reads itself, which have plain numbers and lists. */
export function readKeywords(text: string): Argument {
  return withoutKinds(readKeywordArguments(text))
}

/** Whether `text` is a float for Python and would be an integer in JSON, as `100.0` and `1e3` are. */
export function isWholeFloat(text: unknown): boolean {
  return typeof text === 'string' && NUMBER.test(text) && floatIn(numberOf(text)) !== undefined
}

/** Whether `value` is digits with a leading zero, such as a postcode. Neither Python nor JavaScript has such a number, so it is text. */
export function isZeroPadded(value: unknown): boolean {
  return typeof value === 'string' && /^[+-]?0[\d_]+$/.test(value)
}

/** Whether `value` is a text that looks like a number, even with leading zeros, or like a boolean or None. */
export function isScalarText(value: unknown): value is string {
  return typeof value === 'string' && (Object.hasOwn(WORDS, value) || NUMBER.test(value))
}

/** Whether `text` is a literal with a set. Arguments travel as JSON, which has none. */
export function hasNoJson(text: unknown): boolean {
  const isLike = typeof text === 'string' && /^[[({].*[\])}]$/s.test(text) && /\{[^}]*[,:]/.test(text)
  return isLike && tokensOf(text, false) !== null && parsed(text, false) === text
}

/** The boolean that PyYAML reads for a word such as `no` or `On`. */
export function booleanWord(word: string): boolean | undefined {
  return /^(yes|Yes|YES|on|On|ON)$/.test(word) ? true : /^(no|No|NO|off|Off|OFF)$/.test(word) ? false : undefined
}

/**
 * Whether a value for a custom JavaScript environment is parsed as a Python literal. That holds for numbers, True, False, None, lists and
 * maps, with or without quotes. A quoted value loses its quotes but stays text.
 */
export function isModuleLiteral(value: unknown): value is string {
  if (typeof value !== 'string') return false
  const inner = /^(["'])(.*)\1$/s.exec(value)?.[2] ?? FLOAT_CALL.exec(value)?.[1] ?? value
  return isScalarText(inner) || hasNoJson(inner) || /^(\[.*\]|\{.*:.*\})$/s.test(inner)
}

/** The literal that `readLiteral` parses to `value`. */
export function literalOf(value: unknown): string {
  const [float, items] = [floatIn(value), itemsIn(value)]
  if (float !== undefined) return String(float).replace(/^-?\d+$/, '$&.0')
  if (items !== undefined) return `(${items.map(literalOf)}${items.length === 1 ? ',' : ''})`
  if (Array.isArray(value)) return `[${value.map(literalOf)}]`
  if (isMap(value)) return `{${Object.entries(value).map(([name, one]) => `${literalOf(keyNamed(name))}:${literalOf(one)}`)}}`
  // A number that is not finite must stay such a number, so that it is refused.
  if (typeof value === 'number' && !Number.isFinite(value)) return '1e999'
  return typeof value === 'string' ? `"${value.replace(/["\\]/g, '\\$&')}"` : String(value)
}

/** The VALUE of `--set env.NAME=VALUE` that gives an environment `value`. A text has quotes only if it would be read as something else. */
export function assignedText(value: unknown, inPython: boolean): string {
  if (typeof value !== 'string') return literalOf(inPython ? value : withoutKinds(value))
  return isScalarText(value) || hasNoJson(value) || ((inPython || isModuleLiteral(value)) && readLiteral(value) !== value)
    ? literalOf(value)
    : value
}

/** The form of a value of `--set env.NAME` for a settings file, in which a number in quotes is text. */
export function inSettingsFile<Value>(assigned: Value): Value | string {
  return isWholeFloat(assigned) ? `float(${assigned})` : assigned
}

function numberOf(word: string): Argument {
  const number = Number(word.replaceAll('_', ''))
  return /[.e]/i.test(word) ? floatOf(number) : number
}

function parsed(text: string, hasNames: boolean): Argument {
  const tokens = tokensOf(text, hasNames)
  if (tokens === null) return text
  const read = new Reader(tokens)
  const value = read.value()
  return value === undefined || !read.isOver ? text : value
}

type Token = { readonly mark: string } | { readonly value: Argument }

function tokensOf(text: string, hasNames: boolean): readonly Token[] | null {
  const tokens: Token[] = []
  TOKEN.lastIndex = 0
  while (text.slice(TOKEN.lastIndex).trim() !== '') {
    const index = INDEX.exec(text.slice(TOKEN.lastIndex))
    if (index !== null) {
      tokens.push({ value: index[1]! })
      TOKEN.lastIndex += index[0].length
      continue
    }
    const match = TOKEN.exec(text)
    if (match === null || (match[1] === 'dict(' && !hasNames)) return null
    const [, mark, single, double, word] = match
    const quoted = single ?? double
    if (mark !== undefined) tokens.push({ mark })
    else if (quoted !== undefined) tokens.push({ value: quoted.replace(/\\(.)/g, '$1') })
    else if (Object.hasOwn(WORDS, word!)) tokens.push({ value: WORDS[word!]! })
    else if (NUMBER.test(word!)) tokens.push({ value: isZeroPadded(word) ? word! : numberOf(word!) })
    else if (hasNames && /^[a-z_][\w.]*$/i.test(word!)) tokens.push({ value: word! })
    else return null
  }
  return tokens
}

/** Whether Python can hash `value`. */
function isKey(value: Argument | undefined): boolean {
  if (typeof value === 'number') return Number.isFinite(value)
  return value !== undefined && (Object(value) !== value || floatIn(value) !== undefined || (itemsIn(value)?.every(isKey) ?? false))
}

class Reader {
  readonly #tokens: readonly Token[]
  #at = 0

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens
  }

  get isOver(): boolean {
    return this.#at === this.#tokens.length
  }

  /** Reads the next value. Returns undefined if the tokens do not form one. */
  value(): Argument | undefined {
    const token = this.#tokens[this.#at++]
    if (token === undefined) return undefined
    if ('value' in token) return token.value
    const closing = CLOSING[token.mark]
    if (closing === undefined) return undefined
    const separator = SEPARATORS[token.mark]
    const entries: [string, Argument][] = []
    for (let first = true; !this.#takes(closing); first = false) {
      if (!first && !this.#takes(',')) return undefined
      // A trailing comma is allowed.
      if (!first && this.#takes(closing)) break
      const key = separator ? this.value() : ''
      if (!isKey(key) || (separator && !this.#takes(separator))) return undefined
      const value = this.value()
      if (value === undefined) return undefined
      entries.push([nameOfKey(key), value])
    }
    if (separator) return Object.fromEntries(entries)
    const items = entries.map(([, value]) => value)
    // Python reads `(3)` as 3, but whoever writes that for an argument means a tuple.
    return token.mark === '(' ? tupleOf(items) : items
  }

  #takes(mark: string): boolean {
    const token = this.#tokens[this.#at]
    if (token === undefined || !('mark' in token) || token.mark !== mark) return false
    this.#at++
    return true
  }
}
