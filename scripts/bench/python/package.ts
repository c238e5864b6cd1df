/** Makes the Python programs of this process use the daemon as the wheel has it, and the Python package of the same checkout. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { builtFolder } from '../../../src/launch/package.ts'
import { Misuse } from '../../usage.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Returns the package's `grapevine` script. */
export async function useBuiltPackage(): Promise<string> {
  const launcher = join(await builtFolder(), 'lib/cli/grapevine.cjs')
  if (!existsSync(launcher)) throw new Misuse(`There is no ${launcher}; run npm ci`)
  process.env.GRAPEVINE = `"${process.execPath}" "${launcher}"`
  process.env.PYTHONPATH = [join(ROOT, 'src/python'), process.env.PYTHONPATH ?? []].flat().join(delimiter)
  return launcher
}
