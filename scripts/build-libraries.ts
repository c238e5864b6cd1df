/**
 * The libraries inside the built package: which they are, their licences, and their declaration for `npm audit`.
 *
 * The package declares each library as a bundled dependency, in the exact version that went into it. npm then installs none of them, and
 * audits the `package.json` that it finds for each in the package's node_modules. That file is all there is, since the code lies in lib/.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile } from 'esbuild'

const root = join(import.meta.dirname, '..')

/** The file in which the tab's build lists the folders of its libraries. */
export const TAB_LIBRARIES = 'src/platform/browser/built/libraries.json'

export interface Library {
  readonly name: string
  readonly version: string
  /** The text of its licence, or else the licence's name. */
  readonly licence: string
}

/** The folders of the packages that a bundle has read, relative to the repository. */
export function libraryFolders({ inputs }: Metafile): string[] {
  const folders = Object.keys(inputs).flatMap((path) => /^(?:\(disabled\):)?(.*node_modules\/(?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [])
  return [...new Set(folders)].sort()
}

export function librariesIn(folders: readonly string[]): Library[] {
  return [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'))
    const file = readdirSync(join(root, folder)).find((candidate) => /^licen[cs]e/i.test(candidate))
    return { name, version, licence: file === undefined ? `${license}` : readFileSync(join(root, folder, file), 'utf8').trim() }
  })
}

/** The licences of the libraries, each text once. */
export function licences(libraries: readonly Library[]): string {
  return [...Map.groupBy(libraries, ({ licence }) => licence)]
    .map(([text, sharing]) => `${sharing.map(({ name, version }) => `${name} ${version}`).join(', ')}\n\n${text}\n`)
    .join(`\n${'-'.repeat(80)}\n\n`)
}

/**
 * The fields of package.json that declare the libraries. Each has an alias with its version, because some are bundled in two versions,
 * and so that no import finds a folder without code.
 */
export function declarationOf(libraries: readonly Library[]): { dependencies: Record<string, string>; bundleDependencies: string[] } {
  const dependencies = Object.fromEntries(libraries.map(({ name, version }) => [`${name}-${version}`, `npm:${name}@${version}`]))
  return { dependencies, bundleDependencies: Object.keys(dependencies) }
}

/** Writes the package.json of each library that the built package in `out` declares. */
export function writeLibraryManifests(out: string): void {
  const { dependencies }: ReturnType<typeof declarationOf> = JSON.parse(readFileSync(join(out, 'package.json'), 'utf8'))
  for (const [alias, target] of Object.entries(dependencies)) {
    const [, name, version] = /^npm:(.+)@(.+)$/.exec(target)!
    const folder = join(out, 'node_modules', alias)
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'package.json'), `${JSON.stringify({ name, version, description: 'Its code is bundled in lib/.' })}\n`)
  }
}
