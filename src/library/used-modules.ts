/** The user's files on which a class or function of the program depends. They count in its version, as those of a module do. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { fileDigest } from '../envs/identity/files/digest.ts'
import { importedFile, isGrapevines, isUsed, modulesOf } from '../envs/loading/sources.ts'
import { definingFile } from './written-source.ts'

/** Matches an import of values. The groups are its names and its specifier. */
const IMPORT = /^\s*import\s+(?!type\b)([^'";]+?)\s*from\s*['"]([^'"]+)['"]/gm

/**
 * The name and digest of each such file. The program that calls Grapevine is left out, because users edit it to train on. Of its imports,
 * those count that `code` names.
 */
export function usedModules(code: object): string[] {
  const file = definingFile(code)
  if (file === null || !existsSync(file) || isGrapevines(file) || file.includes('node_modules')) return []
  const imports = [...readFileSync(file, 'utf8').matchAll(IMPORT)].map(([, names, specifier]) => ({
    names: names!.match(/[\w$]+(?![\w$]|\s+as\s)/g) ?? [],
    isOurs: specifier === 'grapevine-rl',
    path: importedFile(specifier!, file),
  }))
  const isProgram = isEntry(file) || imports.some(({ isOurs }) => isOurs)
  const named = imports.filter(({ names }) => names.some((name) => isUsed(name, String(code))))
  const roots = isProgram ? named.flatMap(({ path }) => path ?? []) : [file]
  return [...new Set(roots.flatMap(modulesOf))].map((path) => `${relative(dirname(file), path).replaceAll('\\', '/')} ${fileDigest(path)}`)
}

function isEntry(file: string): boolean {
  const [, entry = ''] = process.argv
  return existsSync(entry) && realpathSync(entry) === realpathSync(file)
}
