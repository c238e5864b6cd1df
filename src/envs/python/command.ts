/** Chooses the Python interpreter for environments when `env.python` is not set. */
import { spawnSync } from 'node:child_process'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { VERSION_TIMEOUT_MS } from './limits.ts'

/**
 * The Python command on Linux and macOS. Remote hosts that are started over ssh use this command too, because they must run one of those
 * systems.
 */
export const POSIX_PYTHON = 'python3'

/**
 * The commands to try, in order. Virtual environments and conda provide `python` but not `py`; by default, python.org's installer puts only
 * `py` on the PATH.
 */
const WINDOWS_PYTHONS = ['python', 'py', 'python3'] as const

/** The key under which the choice is passed to threads that start later. */
const SHARED = 'grapevine: default Python'

/** The Python interpreter that started this process through the Python package, or else the system's interpreter. */
export function defaultPython(): string {
  const python = process.env.GRAPEVINE_PYTHON || (getEnvironmentData(SHARED) as string | undefined) || systemPython(process.platform)
  setEnvironmentData(SHARED, python)
  return python
}

/**
 * The system's Python command. On Windows each candidate is run, because a name may lead to a stub that only advertises the Microsoft
 * Store.
 */
export function systemPython(platform: NodeJS.Platform): string {
  if (platform !== 'win32') return POSIX_PYTHON
  const runs = (name: string) => spawnSync(name, ['--version'], { timeout: VERSION_TIMEOUT_MS, windowsHide: true }).status === 0
  return WINDOWS_PYTHONS.find(runs) ?? WINDOWS_PYTHONS[0]
}
