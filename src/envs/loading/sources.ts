/**
 * Loads custom modules the way people write them: TypeScript with enums and namespaces, types imported without `type`, paths
 * without an extension, and ES modules in a folder whose package.json says CommonJS. As with TypeScript's compiler, an import whose names
 * are all unused is dropped. This file also reports which files a module consists of. Its Node hooks affect only custom modules and the
 * files that they import by path.
 */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import nodeModule, { createRequire } from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { messageOf } from '../../util/errors.ts'
import { ownFile } from '../../util/own-files.ts'

/** For each custom file loaded in this thread, the files (as URLs) and the packages that it imports. */
const imports = new Map<string, { readonly files: Set<string>; readonly packages: Set<string> }>()

/** The URL prefix of Grapevine's own files, which never count as part of a custom module, even if it imports them by path. */
const grapevine = ownFile('./').href

/**
 * The key, in the threads' environment data, of a cache that maps a TypeScript file's URL and text to the JavaScript made from it. New threads
 * inherit the cache, because each thread would otherwise take a tenth of a second to load Node's type stripper.
 */
const CONVERTED = 'grapevine: converted sources'
const converted = (getEnvironmentData(CONVERTED) ?? new Map()) as Map<string, Converted>

interface Converted {
  readonly code: string
  /** The source map, if the lines of `code` are not those of the file. */
  readonly map?: string | undefined
}

/** Matches `import(...)` and `require(...)` of a relative path, which may not have run yet. ANY_IMPORT also matches static imports. */
const LATER_IMPORT = /\b(?:import|require)\(\s*['"](\.\.?\/[\w./-]+)['"]/g
const ANY_IMPORT = /\b(?:import\(?|require\(|from)\s*['"](\.\.?\/[\w./-]+)['"]/g

/** Imports the file. `files` lists its path first, then the paths of all files that it imports by path, directly or indirectly. */
export async function importOwn(
  file: string,
): Promise<{ readonly exported: Readonly<Record<string, unknown>>; readonly files: readonly string[] }> {
  const url = urlOf(file)
  watchImports()
  watch(url)
  const exported: Readonly<Record<string, unknown>> = await import(url)
  return { exported, files: [...reachedFrom(url)].map((reached) => fileURLToPath(reached)) }
}

/** Why an import failed, as the end of a sentence. A syntax error comes with its location, such as "(task.ts, line 3)". */
export function importFault(error: unknown): string {
  if (!process.features.typescript && /^Unknown file extension "\.[cm]?ts"/.test(messageOf(error)))
    return 'Node has TypeScript turned off; start it without --no-strip-types, or compile the file to JavaScript.'
  const [, file, line] = (error instanceof SyntaxError && /^file:.*\/(.+):(\d+)\n/.exec(error.stack ?? '')) || []
  return `importing it threw "${messageOf(error)}"${file === undefined ? '' : ` (${decodeURIComponent(file)}, line ${line})`}.`
}

/** The packages that the file and its local imports use. The list is empty if the file was never imported in this thread. */
export function packagesOf(file: string): readonly string[] {
  const names = [...reachedFrom(urlOf(file))].flatMap((url) => [...(imports.get(url)?.packages ?? [])])
  return [...new Set(names)]
}

/**
 * The paths of the file and of the modules that it imports by relative paths. This includes modules that are not loaded yet but are named
 * in the source, such as a `require` inside `step`.
 */
export function modulesOf(file: string): readonly string[] {
  const modules = new Set(reachedFrom(urlOf(file)))
  for (const url of modules) {
    if (!/\.[cm]?[jt]s$/.test(url)) continue
    const source = readFileSync(fileURLToPath(url), 'utf8').replace(/^\s*(\/\/|\/?\*).*$/gm, '')
    for (const [, specifier] of source.matchAll(imports.has(url) ? LATER_IMPORT : ANY_IMPORT)) {
      const path = importedFile(specifier!, fileURLToPath(url))
      if (path !== null) modules.add(urlOf(path))
    }
  }
  return [...modules].map((url) => fileURLToPath(url))
}

/** The user's file that the file `importer` names by a relative `specifier`, or null if there is none. */
export function importedFile(specifier: string, importer: string): string | null {
  if (!specifier.startsWith('.')) return null
  const { href } = pathToFileURL(importer)
  const path = fileURLToPath(new URL(completedSpecifier(specifier, href), href))
  return statSync(path, { throwIfNoEntry: false })?.isFile() && !isGrapevines(path) ? path : null
}

/** Whether `path` is one of Grapevine's own files. */
export function isGrapevines(path: string): boolean {
  return pathToFileURL(path).href.startsWith(grapevine)
}

/** The file's URL as Node names it, with symbolic links resolved. */
function urlOf(file: string): string {
  return pathToFileURL(existsSync(file) ? realpathSync(file) : file).href
}

function watch(url: string): void {
  if (!imports.has(url)) imports.set(url, { files: new Set(), packages: new Set() })
}

/** `url` and all files that it imports, directly or indirectly. */
function reachedFrom(url: string): ReadonlySet<string> {
  const reached = new Set([url])
  for (const file of reached) for (const imported of imports.get(file)?.files ?? []) reached.add(imported)
  return reached
}

let watching = false

/** Installs the module hooks once. On a Node version without `registerHooks`, modules load without this help. */
function watchImports(): void {
  if (watching || typeof nodeModule.registerHooks !== 'function') return
  watching = true
  nodeModule.registerHooks({
    resolve(specifier, context, nextResolve) {
      const importer = imports.get(context.parentURL ?? '')
      if (importer === undefined || specifier.startsWith('node:')) return nextResolve(specifier, context)
      const isFile = /^\.{0,2}\//.test(specifier)
      const found = nextResolve(isFile ? completedSpecifier(specifier, context.parentURL!) : specifier, context)
      const url = found.url.replace(/[?#].*$/, '')
      if (url.startsWith('file:') && !url.startsWith(grapevine)) {
        if (isFile) watch(url)
        if (isFile) importer.files.add(url)
        else importer.packages.add(specifier)
      }
      return found
    },
    load(url, context, nextLoad) {
      if (!imports.has(url) || !/\.(js|m?ts)$/.test(url)) return nextLoad(url, context)
      const source = new TextDecoder().decode(readFileSync(fileURLToPath(url)))
      const code = url.endsWith('ts') ? withoutTypes(source, url) : source
      // Force the ES module format. Node would follow the nearest package.json, and `npm init` writes "commonjs" there.
      return isModule(code) ? { format: 'module', source: code, shortCircuit: true } : nextLoad(url, context)
    },
  })
}

/** Completes `specifier` with a missing extension, or replaces its extension with the extension that the file really has. */
function completedSpecifier(specifier: string, importer: string): string {
  const path = fileURLToPath(new URL(specifier, importer))
  if (existsSync(path) && statSync(path).isFile()) return specifier
  const bare = specifier.replace(/\.[cm]?js$/, '')
  const endings = ['.ts', '.mts', '.js', '.mjs', '/index.ts', '/index.js']
  const ending = endings.find((end) => existsSync(fileURLToPath(new URL(bare + end, importer))))
  return ending === undefined ? specifier : bare + ending
}

/** Converts TypeScript to JavaScript whose tracebacks show the lines of the file. */
function withoutTypes(source: string, url: string): string {
  const key = `${url}\n${source}`
  const { code, map } = converted.get(key) ?? translated(source, url)
  setEnvironmentData(CONVERTED, converted.set(key, { code, map }))
  if (map === undefined) return withoutUnused(code)
  if (!process.sourceMapsEnabled) nodeModule.setSourceMapsSupport(true)
  return `${withoutUnused(code)}\n//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString('base64')}`
}

/** Runs `strip` without Node's warning that stripping types is experimental, which is of no use to our users. */
export function quietly(strip: () => string): string {
  const { emitWarning } = process
  process.emitWarning = () => undefined
  try {
    return strip()
  } finally {
    process.emitWarning = emitWarning
  }
}

/** Node only strips types. Constructs that generate code, such as enums, need amaro. */
function translated(source: string, url: string): Converted {
  try {
    return { code: quietly(() => nodeModule.stripTypeScriptTypes(source)) }
  } catch {
    // A syntax error is reported below.
  }
  const { transformSync }: typeof import('amaro') = createRequire(ownFile('./'))('./envs/loading/translator.cjs')
  try {
    const transform = { verbatimModuleSyntax: true, nativeClassProperties: true, noEmptyExport: true }
    return transformSync(source, { mode: 'transform', filename: url, sourceMap: true, transform })
  } catch (thrown) {
    const { message, startLine, snippet } = thrown as { message: string; startLine: number; snippet: string }
    throw Object.assign(new SyntaxError(message), { stack: `${url}:${startLine}\n${snippet}\nSyntaxError: ${message}` })
  }
}

/** Removes imported names that are never used, as TypeScript does, because they were types. Line numbers are preserved. */
function withoutUnused(code: string): string {
  return code.replace(/^[ \t]*import\s*\{([^}]*)\}\s*from\s*(['"])(.*?)\2;?/gm, (whole, names: string, _, from: string) => {
    const others = code.replace(whole, '')
    const used = names.split(',').filter((name) =>
      isUsed(
        name
          .trim()
          .split(/\s+as\s+/)
          .at(-1)!,
        others,
      ),
    )
    const lines = whole.replace(/[^\n]/g, '')
    return used.length === 0 ? lines : `import {${used.join(',').replace(/\n/g, ' ')}} from '${from}';${lines}`
  })
}

/** Whether `code` uses the identifier `name`. A name after a single dot is a property and does not count, but a spread (`...name`) does. */
export function isUsed(name: string, code: string): boolean {
  return name !== '' && new RegExp(`(?<![\\w$]|(?<!\\.\\.)\\.)${name.replace(/\$/g, '\\$')}(?![\\w$])`).test(code)
}

function isModule(code: string): boolean {
  return /^\s*(export|import)\b/m.test(code) && !/\b(module\.exports|exports\.\w+\s*=)/.test(code)
}
