/** The launcher's Python, which a host with the same home folder has too. */
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { POSIX_PYTHON } from '../../envs/python/command.ts'

/** Its path, if it is a virtual or conda environment's. The system's Python says nothing about a host's, so it gives null. */
export function ownPython({ GRAPEVINE_PYTHON, PATH = '' } = process.env): string | null {
  const inPath = PATH.split(delimiter).map((folder) => resolve(folder, POSIX_PYTHON))
  const python = GRAPEVINE_PYTHON || inPath.find((path) => existsSync(path))
  return python !== undefined && ['pyvenv.cfg', 'conda-meta'].some((name) => existsSync(join(python, '../..', name))) ? python : null
}
