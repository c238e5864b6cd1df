/**
 * Grapevine loads a custom environment only if the user names it, and otherwise throws the error `unnamed`. This file finds the flags that
 * the error's advice suggests for the environment of a stored run or policy.
 */
import { existsSync } from 'node:fs'
import type { GrapevineError } from '../../../util/errors.ts'
import type { Flags } from '../../../util/shell/command.ts'

/**
 * Returns the flags that the error carries, with `--env` pointing into one of the data folders `folders` if the environment's file is
 * there. Python's `grapevine.train` keeps its pickled environment in the data folder, not in the working directory.
 */
export function namingFlags({ data }: GrapevineError, folders: readonly string[]): Flags {
  const flags = data.flags as Flags
  const [, file, digest] = /^\.\/([\w.-]+\.py) ([0-9a-f]+)(?:\+|$)/.exec(String(data.version)) ?? []
  const paths = file === undefined ? [] : folders.map((folder) => `${folder.replace(/[/\\]+$/, '')}/environments/${digest}/${file}`)
  const env = paths.find((path) => existsSync(path)) ?? flags.env
  return env === undefined ? { set: flags.set } : { ...flags, env }
}
