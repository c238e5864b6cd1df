/** Makes the Python programs of this process use the daemon as the wheel has it, and this tree's Python package. */
import { execFileSync } from 'node:child_process'
import { delimiter, join } from 'node:path'
import { scratchFolder } from '../../../test/support/scratch.ts'

const ROOT = join(import.meta.dirname, '../../..')

export function useBuiltPackage(): void {
  const folder = join(scratchFolder(), 'package')
  execFileSync(process.execPath, [join(ROOT, 'scripts/build.ts'), folder, '--no-types', '--no-prebuild'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  process.env.GRAPEVINE = `"${process.execPath}" "${join(folder, 'lib/cli/grapevine.cjs')}"`
  process.env.PYTHONPATH = [join(ROOT, 'src/python'), process.env.PYTHONPATH ?? []].flat().join(delimiter)
}
