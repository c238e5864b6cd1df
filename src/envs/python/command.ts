/** Which Python runs environments where `env.python` names none. */
import { spawnSync } from 'node:child_process'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { VERSION_TIMEOUT_MS } from './limits.ts'

/** On Linux and macOS, and so on every host. */
export const POSIX_PYTHON = 'python3'

/** Virtual environments and conda have only the first; by default python.org's installer puts only the second into the PATH. */
const WINDOWS_PYTHONS = ['python', 'py', 'python3'] as const

/** Threads that start later take the same one. */
const SHARED = 'grapevine: default Python'

/** The one that started this process through the Python package, or else the system's. */
export function defaultPython(): string {
  const python = process.env.GRAPEVINE_PYTHON || (getEnvironmentData(SHARED) as string | undefined) || systemPython(process.platform)
  setEnvironmentData(SHARED, python)
  return python
}

/** On Windows each is tried, because a name may lead to a stub that only advertises the Microsoft Store. */
export function systemPython(platform: NodeJS.Platform): string {
  if (platform !== 'win32') return POSIX_PYTHON
  const runs = (name: string) => spawnSync(name, ['--version'], { timeout: VERSION_TIMEOUT_MS, windowsHide: true }).status === 0
  return WINDOWS_PYTHONS.find(runs) ?? WINDOWS_PYTHONS[0]
}
