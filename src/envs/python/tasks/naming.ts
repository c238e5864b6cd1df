/** The flags with which a user names the custom environment of a stored run or policy, for the advice of the error `unnamed`. */
import { existsSync } from 'node:fs'
import type { GrapevineError } from '../../../util/errors.ts'
import type { Flags } from '../../../util/shell/command.ts'

/**
 * `folders` are the data folders that may hold the run. `grapevine.train` keeps its pickled environment there, not in the working
 * directory.
 */
export function namingFlags({ data }: GrapevineError, folders: readonly string[]): Flags {
  const flags = data.flags as Flags
  const [, file, digest] = /^\.\/([\w.-]+\.py) ([0-9a-f]+)$/.exec(String(data.version)) ?? []
  const paths = file === undefined ? [] : folders.map((folder) => `${folder.replace(/[/\\]+$/, '')}/environments/${digest}/${file}`)
  return { ...flags, env: paths.find((path) => existsSync(path)) ?? flags.env }
}
