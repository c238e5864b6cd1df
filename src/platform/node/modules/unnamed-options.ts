/** Finds the options that the files of a TypeScript environment never name. A class of the user's program has no files, so the library examines it. */
import { readFileSync } from 'node:fs'
import { type OptionWarning, ownOptions, unnamedOptions, unnamedReadsOf } from '../../../envs/module/misspelt.ts'
import type { Options } from '../../../envs/options.ts'
import { sourceOf } from '../../../envs/source.ts'
import type { EnvironmentSpec } from '../../../envs/types.ts'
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
