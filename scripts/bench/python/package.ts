/** Makes the Python programs of this process use the daemon as the wheel has it, and the Python package of the same checkout. */
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { builtFolder } from '../../../src/launch/package.ts'
import { Misuse } from '../../usage.ts'

const ROOT = join(import.meta.dirname, '../../..')

/** Returns the package's `grapevine` script. `other`: a built checkout to use in place of this one. */
export async function useBuiltPackage(other?: string): Promise<string> {
  const launcher = join(other === undefined ? await builtFolder() : resolve(other, 'dist'), 'lib/cli/grapevine.cjs')
  if (!existsSync(launcher)) throw new Misuse(`There is no ${launcher}; run npm ci in that checkout`)
  process.env.GRAPEVINE = `"${process.execPath}" "${launcher}"`
  process.env.PYTHONPATH = [resolve(other ?? ROOT, 'src/python'), process.env.PYTHONPATH ?? []].flat().join(delimiter)
  return launcher
}
