/**
 * Modules of the user's own are loaded as people write them: TypeScript with enums and parameter properties, types imported without `type`, paths
 * without their extension, folders whose package.json says CommonJS. What Node makes of them by itself stays as it is. Also tells which files a module
 * is made of. Hooks of Node that look at nothing but these modules and what they import by a relative path.
 */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import nodeModule from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ownFile } from '../../../util/own-files.ts'
import { lowered } from './lowered.ts'

/** What each file of the user's own that was loaded in this thread imports: files by relative paths, as URLs, and packages. */
const imports = new Map<string, { readonly files: Set<string>; readonly packages: Set<string> }>()

/** Grapevine's own files are no part of anybody's module, also where one in this tree imports them. */
const grapevine = ownFile('./').href

const LATER_IMPORT = /\b(?:import|require)\(\s*['"](\.\.?\/[\w./-]+)['"]/g
const ANY_IMPORT = /\b(?:import\(?|require\(|from)\s*['"](\.\.?\/[\w./-]+)['"]/g

/** Imports the file; `files`: it and what it imports by relative paths, directly or not, as paths, itself first. */
export async function importOwn(
  file: string,
): Promise<{ readonly exported: Readonly<Record<string, unknown>>; readonly files: readonly string[] }> {
  const url = urlOf(file)
  watchImports()
  watch(url)
  const exported: Readonly<Record<string, unknown>> = await import(url)
  return { exported, files: [...reachedFrom(url)].map((reached) => fileURLToPath(reached)) }
}

/** Where the source is wrong that an import stumbled over, as " (task.ts, line 3)"; nothing where the error does not tell. */
export function placeOf(error: unknown): string {
  const [, file, line] = (error instanceof SyntaxError && /^file:.*\/(.+):(\d+)\n/.exec(error.stack ?? '')) || []
  return file === undefined ? '' : ` (${decodeURIComponent(file)}, line ${line})`
}

/** Packages that the file and what it imports by relative paths import; none of what was never imported. */
export function packagesOf(file: string): readonly string[] {
  const names = [...reachedFrom(urlOf(file))].flatMap((url) => [...(imports.get(url)?.packages ?? [])])
  return [...new Set(names)]
}

/**
 * The file and the modules that it imports by relative paths, as paths: those that were loaded so far, and those that its sources name for later, as a
 * `require` in `step` does.
 */
export function modulesOf(file: string): readonly string[] {
  const modules = new Set(reachedFrom(urlOf(file)))
  for (const url of modules) {
    if (!/\.[cm]?[jt]s$/.test(url)) continue
    const source = readFileSync(fileURLToPath(url), 'utf8').replace(/^\s*(\/\/|\/?\*).*$/gm, '')
    for (const [, specifier] of source.matchAll(imports.has(url) ? LATER_IMPORT : ANY_IMPORT)) {
      const path = fileURLToPath(new URL(written(specifier!, url), url))
      if (statSync(path, { throwIfNoEntry: false })?.isFile() && !isGrapevines(path)) modules.add(urlOf(path))
    }
  }
  return [...modules].map((url) => fileURLToPath(url))
}

export function isGrapevines(path: string): boolean {
  return pathToFileURL(path).href.startsWith(grapevine)
}

/** As Node names it, which follows links. */
function urlOf(file: string): string {
  return pathToFileURL(existsSync(file) ? realpathSync(file) : file).href
}

function watch(url: string): void {
  if (!imports.has(url)) imports.set(url, { files: new Set(), packages: new Set() })
}

/** `url`, and whatever files it leads to. */
function reachedFrom(url: string): ReadonlySet<string> {
  const reached = new Set([url])
  for (const file of reached) for (const imported of imports.get(file)?.files ?? []) reached.add(imported)
  return reached
}

let watching = false

/** A Node without these hooks loads what it can by itself. */
function watchImports(): void {
  if (watching || typeof nodeModule.registerHooks !== 'function') return
  watching = true
  nodeModule.registerHooks({
    resolve(specifier, context, nextResolve) {
      const importer = imports.get(context.parentURL ?? '')
      if (importer === undefined || specifier.startsWith('node:')) return nextResolve(specifier, context)
      const isFile = /^\.{0,2}\//.test(specifier)
      const found = nextResolve(isFile ? written(specifier, context.parentURL!) : specifier, context)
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
      const source = readFileSync(fileURLToPath(url), 'utf8').replace(/^\ufeff/, '')
      const code = url.endsWith('ts') ? withoutTypes(source, url) : source
      // Node would take the word of the nearest package.json, which `npm init` wrote.
      return isModule(code) ? { format: 'module', source: code, shortCircuit: true } : nextLoad(url, context)
    },
  })
}

/** `specifier` with the extension that it lacks, or the one that the file really has. */
function written(specifier: string, importer: string): string {
  const path = fileURLToPath(new URL(specifier, importer))
  if (existsSync(path) && statSync(path).isFile()) return specifier
  const bare = specifier.replace(/\.[cm]?js$/, '')
  const endings = ['.ts', '.mts', '.js', '.mjs', '/index.ts', '/index.js']
  const ending = endings.find((end) => existsSync(fileURLToPath(new URL(bare + end, importer))))
  return ending === undefined ? specifier : bare + ending
}

/** Node only strips types by itself; what has to become code, such as an enum, it transforms where it is asked to, until Node 26. */
function withoutTypes(source: string, url: string): string {
  const { emitWarning } = process
  // That stripping by call is experimental is nothing to tell people who train.
  process.emitWarning = () => undefined
  try {
    return withoutUnused(stripped(source))
  } catch (error) {
    // It says the line alone, as ":3".
    if (error instanceof SyntaxError && error.stack?.startsWith(':')) error.stack = url + error.stack
    throw error
  } finally {
    process.emitWarning = emitWarning
  }
}

function stripped(source: string): string {
  try {
    return nodeModule.stripTypeScriptTypes(source)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX') throw error
  }
  try {
    return nodeModule.stripTypeScriptTypes(source, { mode: 'transform' })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_INVALID_ARG_VALUE') throw error
  }
  try {
    return nodeModule.stripTypeScriptTypes(lowered(source))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX')
      (error as Error).message += `, the only one of Node ${process.versions.node}; write it without that, or use Node 24`
    throw error
  }
}

/** Without the names that are imported and never used, as TypeScript has it: they were types. Lines stay where they were. */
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

function isUsed(name: string, code: string): boolean {
  return name !== '' && new RegExp(`(?<![\\w$.])${name.replace(/\$/g, '\\$')}(?![\\w$])`).test(code)
}

function isModule(code: string): boolean {
  return /^\s*(export|import)\b/m.test(code) && !/\b(module\.exports|exports\.\w+\s*=)/.test(code)
}
