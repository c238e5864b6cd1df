/**
 * The source text of a class or function as plain Node has it. A loader such as tsx rewrites a file before it runs, and so changes what
 * `toString` returns. Its source map leads back to the file.
 */
import { readFileSync } from 'node:fs'
import type { Debugger, Runtime } from 'node:inspector'
import nodeModule, { type SourceMapping } from 'node:module'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { quietly } from '../platform/node/modules/sources.ts'

/** The keywords of a declaration that are not part of its function's text. */
const MODIFIERS = /^(?:\s|(?:export|default|static)\s)*/
/** The beginning of an arrow function whose parameter has no parentheses. */
const BARE_PARAMETER = /^[\w$]+\s*=>/
/** Matches each character with which a function may end. */
const LAST_CHARACTER = /\}(?!\s*[.?])|\S(?=\s*(?:[,;)\]}]|$)|[ \t]*(?:\/[/*]|\r?\n(?!\s*[.?:])))/g
/** How many of those are tried. A source map omits only the closing brackets after a function's last word. */
const MAX_ENDS = 20

/** The running text is returned if no loader has rewritten it, or if the original cannot be read. */
export function writtenSource(code: object): string {
  const running = String(code)
  try {
    return (process.sourceMapsEnabled && originalOf(code, running)) || running
  } catch {
    return running
  }
}

function originalOf(code: object, running: string): string | undefined {
  const { url, text, offset } = scriptOf(code)
  // A compiled file has the same text under plain Node, so only a map that leads to the script's own file is followed.
  const map = nodeModule.findSourceMap(url)
  const start = text.lastIndexOf(running, offset)
  if (map === undefined || start < 0 || pathOf(map.payload.sources[0]!) !== pathOf(url)) return undefined
  const file = readFileSync(new URL(url), 'utf8')
  const original = /\.[cm]?ts$/.test(new URL(url).pathname) ? quietly(() => nodeModule.stripTypeScriptTypes(file)) : file
  const originalOffset = (at: number): number => {
    const lines = text.slice(0, at).split('\n')
    const { originalLine, originalColumn } = map.findEntry(lines.length - 1, lines.at(-1)!.length) as SourceMapping
    return offsetIn(original, originalLine, originalColumn)
  }
  const [mapped, last] = [originalOffset(start), originalOffset(start + running.length - 1)]
  const hasLostParenthesis = BARE_PARAMETER.test(running) && !BARE_PARAMETER.test(original.slice(mapped))
  const first = hasLostParenthesis ? original.lastIndexOf('(', mapped) : mapped
  const ends = [...original.slice(last).matchAll(LAST_CHARACTER)].slice(0, MAX_ENDS)
  return ends.map(({ index }) => original.slice(first, last + index + 1).replace(MODIFIERS, '')).find(isWhole)
}

/** The running script that defines `code`, and a position within `code`. An inspector session with its own thread answers synchronously. */
function scriptOf(code: object): { readonly url: string; readonly text: string; readonly offset: number } {
  const session = new (process.getBuiltinModule('node:inspector').Session)()
  const ask = <Answer>(method: string, parameters = {}): Answer => {
    let answer: unknown
    session.post(method, parameters, (_, result) => (answer = result))
    return answer as Answer
  }
  const urls = new Map<string, string>()
  session.on('Debugger.scriptParsed', ({ params }) => urls.set(params.scriptId, params.url)).connect()
  // The inspector can only reach a value through a global name.
  Reflect.set(globalThis, 'grapevineInspected', code)
  try {
    ask('Debugger.enable')
    const { objectId } = ask<Runtime.EvaluateReturnType>('Runtime.evaluate', { expression: 'grapevineInspected' }).result
    const { internalProperties = [] } = ask<Runtime.GetPropertiesReturnType>('Runtime.getProperties', { objectId, ownProperties: true })
    const { scriptId, lineNumber, columnNumber } = internalProperties.find(({ name }) => name === '[[FunctionLocation]]')!.value!.value
    const text = ask<Debugger.GetScriptSourceReturnType>('Debugger.getScriptSource', { scriptId }).scriptSource
    return { url: urls.get(scriptId)!, text, offset: offsetIn(text, lineNumber, columnNumber) }
  } finally {
    Reflect.deleteProperty(globalThis, 'grapevineInspected')
    session.disconnect()
  }
}

/** The source maps of tsx call an .mts file .ts. */
function pathOf(url: string): string {
  return fileURLToPath(url).replace(/\.[cm]([jt]s)$/, '.$1')
}

function offsetIn(text: string, line: number, column: number): number {
  return text.split('\n', line).reduce((sum, { length }) => sum + length + 1, column)
}

/** Whether `text` parses as an expression or a method. It is never run. */
function isWhole(text: string): boolean {
  return [`(${text})`, `({${text}})`].some((source) => {
    try {
      return Boolean(new Script(source.replace(/import\.meta|#/g, '_')))
    } catch {
      return false
    }
  })
}
