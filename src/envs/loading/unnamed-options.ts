/** Finds the options that the files of a TypeScript environment never name. A class of the user's program has no files, so the library examines it. */
import { readFileSync } from 'node:fs'
import type { Options } from '../contract/options/options.ts'
import type { EnvironmentSpec } from '../contract/types.ts'
import { sourceOf } from '../identity/source.ts'
import { type OptionWarning, ownOptions, unnamedOptions, unnamedReadsOf } from './misspelt.ts'
import { packagesOf } from './sources.ts'

/** `names` are those of the `options` to examine. */
export function unnamedInFiles(spec: EnvironmentSpec | null, options: Options, names = ownOptions(options)): OptionWarning[] {
  if (spec === null) return []
  const { id, files } = spec
  const used = names.length === 0 || sourceOf(id).inPython ? null : files?.used(options)
  if (!used) return []
  const textOf = (path: string) => readFileSync(path, 'utf8')
  const whole = [used.named, ...used.modules.map(({ path }) => path)].map(textOf).join('\n')
  return unnamedOptions(id, names, whole, unnamedReadsOf(textOf(used.named), whole, packagesOf(used.named).length > 0))
}
