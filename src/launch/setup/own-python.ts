/** Finds the launcher's Python interpreter, so that a host that shares the user's home folder can use the same interpreter. */
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { POSIX_PYTHON } from '../../envs/python/command.ts'

/**
 * The interpreter's path if it belongs to a virtual or conda environment. Returns null for the system's Python, whose path means nothing on
 * another host.
 */
export function ownPython({ GRAPEVINE_PYTHON, PATH = '' } = process.env): string | null {
  const inPath = PATH.split(delimiter).map((folder) => resolve(folder, POSIX_PYTHON))
  const python = GRAPEVINE_PYTHON || inPath.find((path) => existsSync(path))
  return python !== undefined && ['pyvenv.cfg', 'conda-meta'].some((name) => existsSync(join(python, '../..', name))) ? python : null
}
