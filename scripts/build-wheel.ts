/** `npm run build:python [-- FOLDER]`: lets this system's pip build the wheel into FOLDER (default dist-python). */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { defaultPython } from '../src/envs/python/command.ts'

const root = join(import.meta.dirname, '..')
const python = defaultPython()
const out = process.argv[2] ?? join(root, 'dist-python')
const { error, status } = spawnSync(python, ['-m', 'pip', 'wheel', '--no-deps', '--wheel-dir', out, join(root, 'src/python')], {
  stdio: 'inherit',
})
if (error !== undefined)
  console.error(`Building the wheel needs Python, but "${python}" cannot be started (${error.message}); install Python 3.`)
process.exitCode = status ?? 1
