/** Parses arguments typed as Python literals: `True`, `None`, `'4x4'`, `[1, 2]`, `{"lanes_count": 3}`. Nothing is evaluated as code. */
import { INDEX_PATTERN } from '../../indexed.ts'
import type { Argument } from './options.ts'

const WORDS: Readonly<Record<string, Argument>> = { True: true, False: false, None: null, true: true, false: false, null: null }
const CLOSING: Readonly<Record<string, string>> = { '[': ']', '(': ')', '{': '}', 'dict(': ')' }
/** The separator between a key and its value, for each opening token. */
const SEPARATORS: Readonly<Record<string, string>> = { '{': ':', 'dict(': '=' }
/**
 * The longest text that `readKeywords` parses, in characters: ten times the longest `policy_kwargs` of RL Baselines3 Zoo, and too short to
 * overflow the stack by nesting.
 */
const MAX_KEYWORDS_LENGTH = 2_000
const INDEX = new RegExp(`^\\s*(${INDEX_PATTERN}|\\{role\\})`)
const TOKEN = /\s*(?:([[\](){},:=]|dict\()|'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"|([^\s[\](){},:='"]+))/y

/**
 * The value of `text` as a Python literal, if JSON can represent that value. Any other text, such as a plain word, is returned unchanged.
 */
export function readLiteral(text: string): Argument {
  if (!/^\s*(?:[[({'"]|(?:True|False|None)\s*$)/.test(text)) return text
  return parsed(text, false)
}

/** Like `readLiteral`, but also accepts `dict(name=value)`, and reads names such as `nn.ReLU` as strings. */
export function readKeywords(text: string): Argument {
  return text.length > MAX_KEYWORDS_LENGTH ? text : parsed(text, true)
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
    else if (/^[+-]?(?:\d[\d_]*\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(word!)) tokens.push({ value: Number(word!.replaceAll('_', '')) })
    else if (hasNames && /^[a-z_][\w.]*$/i.test(word!)) tokens.push({ value: word! })
    else return null
  }
  return tokens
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
      const name = separator ? this.value() : ''
      if (typeof name !== 'string' || (separator && !this.#takes(separator))) return undefined
      const value = this.value()
      if (value === undefined) return undefined
      entries.push([name, value])
    }
    return separator ? Object.fromEntries(entries) : entries.map(([, value]) => value)
  }

  #takes(mark: string): boolean {
    const token = this.#tokens[this.#at]
    if (token === undefined || !('mark' in token) || token.mark !== mark) return false
    this.#at++
    return true
  }
}
