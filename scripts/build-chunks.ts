/**
 * Fewer files in the built package: Node takes about half a millisecond to find and link each one, in every thread.
 *
 * esbuild makes a file for each set of entries that share code, and takes every `import()` for an entry that may be loaded alone. Here the target of
 * an `import()` also imports the modules that are certain to be loaded by then. That loads nothing more, and they are no longer split for its sake.
 */
import { dirname, relative, resolve, sep } from 'node:path'
import type { Metafile, Plugin } from 'esbuild'

type Inputs = Metafile['inputs']

/** For each target of an `import()`: the modules that are loaded on every way to it from one of `entries`. */
export function loadedBefore(inputs: Inputs, entries: readonly string[]): Map<string, ReadonlySet<string>> {
  const imported = (module: string, dynamic: boolean) =>
    inputs[module]!.imports.filter(({ path, kind }) => path in inputs && (kind === 'dynamic-import') === dynamic).map(({ path }) => path)
  const before = new Map<string, ReadonlySet<string>>()
  const visit = (entry: string, earlier: ReadonlySet<string>) => {
    const own = new Set([entry])
    for (const module of own) for (const next of imported(module, false)) own.add(next)
    for (const target of new Set([...own].filter((module) => !earlier.has(module)).flatMap((module) => imported(module, true)))) {
      const known = before.get(target)
      const common = new Set([...earlier, ...own].filter((module) => known?.has(module) ?? true))
      if (common.size === known?.size) continue
      before.set(target, common)
      visit(target, common)
    }
  }
  for (const entry of entries) visit(entry, new Set())
  return before
}

/** `inputs`: of a build of the files `entries` without this plugin. */
export function fewerChunks(inputs: Inputs, entries: readonly string[]): Plugin {
  const named = (file: string) => relative('.', file).split(sep).join('/')
  const roots = entries.map(named)
  const before = loadedBefore(inputs, roots)
  return {
    name: 'fewer chunks',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, resolveDir }) =>
        kind === 'dynamic-import' ? { path: named(resolve(resolveDir, path)), namespace: 'later' } : undefined,
      )
      onLoad({ filter: /./, namespace: 'later' }, ({ path }) => {
        // An entry may be awaiting this very import.
        const loaded = [...(before.get(path) ?? [])].filter((module) => module.endsWith('.ts') && !roots.includes(module))
        const lines = [
          ...loaded.map((module) => `import ${JSON.stringify(resolve(module))}`),
          `export * from ${JSON.stringify(resolve(path))}`,
        ]
        return { contents: lines.join('\n'), resolveDir: '.' }
      })
    },
  }
}

/** An import of another file of the bundle. esbuild writes these before anything else. */
const LEADING_IMPORT = /\s*import\s*(\{[^}]*\}\s*from\s*)?"(\.[^"]*\.js)";/gy

/**
 * esbuild makes an entry import every file that it needs, also indirectly. This drops each import without names whose file an earlier import
 * has loaded, so modules run in the same order. `files`: the text of each file of a bundle, by its absolute path.
 */
export function withoutRepeatedImports(files: ReadonlyMap<string, string>): Map<string, string> {
  const importsOf = (path: string) =>
    [...(files.get(path) ?? '').matchAll(LEADING_IMPORT)].map((match) => resolve(dirname(path), match[2]!))
  const imports = new Map(files.keys().map((path) => [path, importsOf(path)]))
  const shortened = (path: string, text: string) => {
    const loaded = new Set<string>()
    const load = (file: string) => {
      if (loaded.has(file)) return
      loaded.add(file)
      for (const next of imports.get(file) ?? []) load(next)
    }
    return text.replace(LEADING_IMPORT, (statement, names: string | undefined, specifier: string) => {
      const file = resolve(dirname(path), specifier)
      if (names === undefined && loaded.has(file)) return ''
      load(file)
      return statement
    })
  }
  return new Map(files.entries().map(([path, text]) => [path, shortened(path, text)]))
}
