/**
 * The releases, frozen under `released/COMMIT`. `package.tgz` is what `npm pack` made of the commit. `stored.tgz` holds what it wrote (data folders
 * with their last checkpoint and without their identity, and exported policies) and programs that were written against it.
 */
import { execFileSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { scratchFolder } from '../support/scratch.ts'
import { ROOT } from '../support/tiers.ts'

export const RELEASES = [
  '3afa0c7',
  '6a90513',
  '95b1df5',
  '19b934f',
  'c3625b9',
  '2ef14ae',
  '4d3a1b9',
  '16cfa6a',
  '5783ea86',
  '90f0eff2',
] as const
export type Release = (typeof RELEASES)[number]

/** A folder with what the archive holds, which goes with its test. */
export function unpacked(release: Release, archive: 'package' | 'stored'): string {
  const folder = scratchFolder()
  execFileSync('tar', ['-xzf', join(import.meta.dirname, 'released', release, `${archive}.tgz`), '-C', folder])
  return folder
}

/** The release's command, and a folder for the test's own files. */
export function installed(release: Release): { readonly folder: string; readonly launcher: string } {
  const folder = unpacked(release, 'package')
  // The first release does not bundle its libraries.
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  return { folder, launcher: join(folder, 'package/lib/cli/grapevine.cjs') }
}
