/**
 * Finds the source text of a class or function as plain Node would report it, so that an environment's version (a hash of that text) does
 * not depend on the loader. A loader such as tsx rewrites a file before it runs, and so changes what `toString` returns. The loader's
 * source map leads back to the original file.
 */
import { readFileSync } from 'node:fs'
import type { Debugger, Runtime } from 'node:inspector'
import nodeModule, { type SourceMapping } from 'node:module'
import { isAbsolute } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Script } from 'node:vm'
import { quietly } from '../envs/loading/sources.ts'

/** Matches the keywords before a declaration, such as `export`, which `toString` does not include. */
const MODIFIERS = /^(?:\s|(?:export|default|static)\s)*/
/** Matches the beginning of an arrow function whose parameter has no parentheses. */
const BARE_PARAMETER = /^[\w$]+\s*=>/
/** Matches each character with which a function may end. */
const LAST_CHARACTER = /\}(?!\s*[.?])|\S(?=\s*(?:[,;)\]}]|$)|[ \t]*(?:\/[/*]|\r?\n(?!\s*[.?:])))/g
/**
 * The most matches of LAST_CHARACTER that are tried as a function's end. A few are enough, because a source map omits only the closing
 * brackets after a function's last word.
 */
const MAX_ENDS = 20

/** The original source text of `code`. Returns `String(code)` if no loader has rewritten the file, or if the original cannot be read. */
export function writtenSource(code: object): string {
  const running = String(code)
  try {
    return (process.sourceMapsEnabled && originalOf(code, running)) || running
  } catch {
    return running
  }
}

/** Asking the inspector takes tens of milliseconds. */
const definingUrls = new WeakMap<object, string>()

/** The path of the file that defines `code`, or null if it has none. */
export function definingFile(code: object): string | null {
  try {
    const url = definingUrls.get(code) ?? scriptOf(code).url
    definingUrls.set(code, url)
    return isAbsolute(url) ? url : fileURLToPath(url)
  } catch {
    return null
  }
}

function originalOf(code: object, running: string): string | undefined {
  const { url, text, offset } = scriptOf(code)
  // Follow only a source map that leads to the script's own file, as a loader's map does. A file that was compiled in advance has the same
  // text under plain Node.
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

/**
 * The running script that defines `code`, and a position within `code`. They come from Node's inspector, which answers synchronously when
 * it inspects the calling thread.
 */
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

/**
 * The path of a file URL, with .mts, .cts, .mjs and .cjs shortened to .ts or .js, because the source maps of tsx name an .mts file as .ts.
 */
function pathOf(url: string): string {
  return fileURLToPath(url).replace(/\.[cm]([jt]s)$/, '.$1')
}

function offsetIn(text: string, line: number, column: number): number {
  return text.split('\n', line).reduce((sum, { length }) => sum + length + 1, column)
}

/** Whether `text` parses as an expression or a method. The text is only compiled, and never run. */
function isWhole(text: string): boolean {
  return [`(${text})`, `({${text}})`].some((source) => {
    try {
      return Boolean(new Script(source.replace(/import\.meta|#/g, '_')))
    } catch {
      return false
    }
  })
}
