/** `npm run build:python [-- FOLDER]`: runs src/python/build_wheel.py with this system's Python. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { defaultPython } from '../src/envs/python/command.ts'

const python = defaultPython()
const script = join(import.meta.dirname, '../src/python/build_wheel.py')
const { error, status } = spawnSync(python, [script, ...process.argv.slice(2)], { stdio: 'inherit' })
if (error !== undefined)
  console.error(`Building the wheel needs Python, but "${python}" cannot be started (${error.message}); install Python 3.`)
process.exitCode = status ?? 1
