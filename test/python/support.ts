/** Tests in Python, each a file of this folder for `unittest`, with the package as it lies in src/python. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { imports } from '../envs/bridge/support.ts'
import { BUILT_LAUNCHER, NODE_COMPILE_CACHE } from '../support/built.ts'

/** The environment in which python3 finds the package. */
export function packaged(): NodeJS.ProcessEnv {
  return { ...process.env, PYTHONPATH: join(import.meta.dirname, '../../src/python'), PYTHONDONTWRITEBYTECODE: '1' }
}

/** Like `packaged`, but Python starts its daemons from the built package, which is sooner. */
export function withBuiltDaemon(): NodeJS.ProcessEnv {
  return { ...packaged(), GRAPEVINE: `"${process.execPath}" "${BUILT_LAUNCHER}"`, NODE_COMPILE_CACHE }
}

/** Why tests are skipped; false where python3 has NumPy, and in CI, which installs it. */
export function withoutNumpy(): string | false {
  if (process.env.CI === 'true' || imports('numpy')) return false
  return 'python3 cannot import numpy; install it with: pip install numpy'
}

/** The same for PyTorch and Stable-Baselines3. They take seconds to import, so they are only looked for. */
export function withoutTorch(): string | false {
  const look = 'import importlib.util as u; assert u.find_spec("torch") and u.find_spec("stable_baselines3")'
  if (process.env.CI === 'true' || spawnSync('python3', ['-c', look]).status === 0) return false
  return 'python3 cannot import torch and stable_baselines3; install them with: pip install stable-baselines3'
}

/** Fails with what unittest printed where one of `module`'s tests does. */
export async function runPython(module: string, env: Readonly<Record<string, string>> = {}): Promise<void> {
  const { stderr } = await promisify(execFile)('python3', ['-W', 'error', '-m', 'unittest', module], {
    cwd: import.meta.dirname,
    env: { ...withBuiltDaemon(), ...env },
  })
  assert.match(stderr, /^Ran [1-9]/m)
}
