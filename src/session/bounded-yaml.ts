/**
 * Parses user-supplied YAML in bounded time and memory, whatever the text is. A text that exceeds a limit throws an Error whose message
 * names the limit and is meant to follow "Cannot read ...: ". Syntax errors are left in the document's `errors`.
 */
import {
  type Document,
  isAlias,
  isCollection,
  isNode,
  isPair,
  isScalar,
  Lexer,
  type LineCounter,
  Parser,
  parseDocument,
  type Tags,
} from 'yaml'
import { MAX_NESTING } from '../settings/limits.ts'

/** The most keys in one map. The largest rl-zoo3 file has 44 entries, and each unknown key adds a line to the error message. */
const MAX_KEYS_IN_MAP = 1_000

/** The most keys and list items in a file, with aliases expanded. The largest rl-zoo3 file has about 700. */
const MAX_KEYS = 50_000

/** The most aliases (`*name`) in a file. Resolving them takes quadratic time, and the rl-zoo3 files have at most 20. */
const MAX_ALIASES = 1_000

/** The most characters in a file with aliases expanded: four times the largest file that is read. */
const MAX_EXPANDED_CHARACTERS = 4_194_304

/** The number of entries on the parser's stack that are not nesting levels: the document, and the scalar being read. */
const STACK_BESIDE_NESTING = 2

const counted = (limit: number) => limit.toLocaleString('en-US')
const TOO_DEEP = `it nests maps and lists deeper than the limit of ${MAX_NESTING} levels`
const TOO_MANY = `it has more keys and list items than the limit of ${counted(MAX_KEYS)}`

/** Parses `text` within the limits. Aliases are bounded here, so `toJS` needs no `maxAliasCount`. */
export function parseBounded(text: string, options: { lineCounter: LineCounter; merge?: boolean; customTags?: Tags }): Document {
  requireSmallText(text)
  // Turn off the parser's check for repeated keys, which takes quadratic time. `requireSmallValues` makes that check instead.
  const document = parseDocument(text, { ...options, uniqueKeys: false })
  if (document.errors.length === 0) requireSmallValues(document, options.lineCounter)
  return document
}

/** Checks the limits token by token, and throws at the first token past a limit, before the rest of the document is built in memory. */
function requireSmallText(text: string): void {
  const parser = new Parser()
  let [keys, aliases] = [0, 0]
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme))
    if (parser.stack.length > MAX_NESTING + STACK_BESIDE_NESTING) throw new Error(TOO_DEEP)
    // A key in a flow map has both a colon and a comma, so each counts as half. `requireSmallValues` makes the exact count.
    if (/^[-?:]$/.test(lexeme)) keys += 1 / (parser.stack.some(({ type }) => type === 'flow-collection') ? 2 : 1)
    else if (/^[,\]}]$/.test(lexeme)) keys += 1 / 2
    if (keys > MAX_KEYS) throw new Error(TOO_MANY)
    if (lexeme.startsWith('*') && ++aliases > MAX_ALIASES) throw new Error(`it has more aliases than the limit of ${counted(MAX_ALIASES)}`)
  }
}

/** Checks the limits with aliases expanded. The walk stops at the first limit that is exceeded, so it cannot take long. */
function requireSmallValues({ contents }: Document, lines: LineCounter): void {
  const anchors = new Map<string, unknown>()
  const targets = new Map<unknown, unknown>()
  const open = new Map<unknown, string>()
  let [keys, characters] = [0, 0]
  const lineOf = (node: unknown) => lines.linePos(isNode(node) ? (node.range?.[0] ?? 0) : 0).line

  const walk = (node: unknown, name: string, isCopy: boolean): void => {
    if (isAlias(node)) {
      if (!targets.has(node)) targets.set(node, anchors.get(node.source))
      const holder = open.get(targets.get(node))
      if (holder !== undefined)
        throw new Error(`${holder} contains itself through the alias *${node.source} in line ${lineOf(node)}; write the value out`)
      walk(targets.get(node), name, true)
      return
    }
    if (isNode(node) && node.anchor !== undefined && !isCopy) anchors.set(node.anchor, node)
    if (isScalar(node)) characters += String(node.value).length
    if (characters > MAX_EXPANDED_CHARACTERS)
      throw new Error(`its aliases expand to more characters than the limit of ${counted(MAX_EXPANDED_CHARACTERS)}`)
    if (!isCollection(node)) return
    if (open.set(node, name).size > MAX_NESTING) throw new Error(TOO_DEEP)
    const seen = new Set<unknown>()
    for (const item of node.items) {
      if (++keys > MAX_KEYS) throw new Error(TOO_MANY)
      if (!isPair(item)) {
        walk(item, name, isCopy)
        continue
      }
      const key = isScalar(item.key) ? item.key.value : item.key
      if (seen.has(key)) throw new Error(`the key ${String(key)} in line ${lineOf(item.key)} is there twice; keep one`)
      if (seen.add(key).size > MAX_KEYS_IN_MAP)
        throw new Error(`${name} has more keys than the limit of ${counted(MAX_KEYS_IN_MAP)} in one map`)
      walk(item.key, name, isCopy)
      walk(item.value, typeof key === 'string' ? key : name, isCopy)
    }
    open.delete(node)
  }
  walk(contents, 'the file', false)
}
