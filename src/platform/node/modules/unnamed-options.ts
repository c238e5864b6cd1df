/** Finds the options that the files of a TypeScript environment never name. A class of the user's program has no files, so the library examines it. */
import { type OptionWarning, ownOptions, unnamedOptions, unnamedReadsOf } from '../../../envs/module/misspelt.ts'
import type { Options } from '../../../envs/options.ts'
import { findEnvironment } from '../../../envs/registry.ts'
import { sourceOf } from '../../../envs/source.ts'
import { packagesOf } from './sources.ts'
import { textOf } from './variables.ts'

/** `names` are those of the `options` to examine. */
export function unnamedInFiles(id: string, options: Options, names = ownOptions(options)): OptionWarning[] {
  const used = names.length === 0 || sourceOf(id).inPython ? null : findEnvironment(id, options).files?.used(options)
  if (!used) return []
  const whole = [used.named, ...used.modules.map(({ path }) => path)].map(textOf).join('\n')
  return unnamedOptions(id, names, whole, unnamedReadsOf(textOf(used.named), whole, packagesOf(used.named).length > 0))
}
