/** A copy of the sources with one change, so that a heuristic needs no setting to be measured. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { scratchFolder } from '../../../test/support/scratch.ts'

/** A file below `src`, a text that it has once, and the replacement. */
export type Patch = readonly [file: string, text: string, replacement: string]

const ROOT = join(import.meta.dirname, '../../..')
const copies = new Map<Patch, string>()

/** The patched file's text. Throws if the patch no longer fits. */
export function applied([file, text, replacement]: Patch): string {
  const pieces = readFileSync(join(ROOT, 'src', file), 'utf8').split(text)
  if (pieces.length !== 2) throw new Error(`src/${file} has "${text}" ${pieces.length - 1} times; update small/ablations.ts.`)
  return pieces.join(replacement)
}

/** The folder of the copy, or of this checkout without a patch. */
export function patchedSources(patch: Patch | undefined): string {
  if (patch === undefined) return ROOT
  const folder = copies.get(patch) ?? scratchFolder()
  if (copies.has(patch)) return folder
  for (const name of ['src', 'scripts', 'test/support', 'package.json']) cpSync(join(ROOT, name), join(folder, name), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
  writeFileSync(join(folder, 'src', patch[0]), applied(patch))
  copies.set(patch, folder)
  return folder
}
