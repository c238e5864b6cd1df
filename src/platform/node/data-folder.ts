/**
 * Opens a daemon's data folder. A folder that the user named is either used or refused. Without a name, the daemon takes the first of
 * `~/.grapevine/default`, `default-2`, ... that no live daemon holds.
 */

import { readdir, stat } from 'node:fs/promises'
import { homedir, userInfo } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { MAX_DEFAULT_FOLDERS } from './limits.ts'
import { acquireLock, type FolderLock, lockHolder } from './lock.ts'

export interface DataFolder extends FolderLock {
  /** The absolute path. */
  readonly path: string
}

/** The user's home folder. Services and scripts may start with an empty HOME, which would otherwise mean the working directory. */
export function homeFolder(): string {
  return homedir() || userInfo().homedir
}

/** Replaces the user's home folder with `~` in a path, or in a text that contains paths. */
export function withTilde(text: string): string {
  const home = homeFolder()
  if (text === home) return '~'
  return text.split(home + sep).reduce((before, after) => `${before}${/(^|[\s'"(=])$/.test(before) ? '~' : home}${sep}${after}`)
}

/** A check that runs once the folder is locked. It rejects with `data_dir_in_use` if something other than a daemon uses the folder. */
type RequireFree = (path: string) => Promise<void>

/**
 * Opens and locks the folder `named`, or the first free default folder if `named` is null. Fails with `data_dir_in_use` or `data_dir`.
 * `home` is the user's home folder.
 */
export function openDataFolder(named: string | null, home = homeFolder(), requireFree?: RequireFree): Promise<DataFolder> {
  if (named !== null) return open(resolve(named), requireFree)
  return openFirstFree((number) => defaultFolder(home, number), `default data folders in ${join(home, '.grapevine')}`, requireFree)
}

/** Opens and locks the folder, or returns null if it is in use. */
export async function openIfFree(path: string, requireFree?: RequireFree): Promise<DataFolder | null> {
  try {
    return await open(path, requireFree)
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'data_dir_in_use') return null
    throw error
  }
}

export async function openFirstFree(numbered: (number: number) => string, what: string, requireFree?: RequireFree): Promise<DataFolder> {
  for (let number = 1; number <= MAX_DEFAULT_FOLDERS; number++) {
    const folder = await openIfFree(numbered(number), requireFree)
    if (folder !== null) return folder
  }
  throw new GrapevineError('data_dir', 'local', `All ${MAX_DEFAULT_FOLDERS} ${what} are in use; choose one with ${flag('data-dir')}.`)
}

/**
 * Fails with `data_dir` if a folder is named and does not exist. This check is for commands that only read, and which must not create the
 * folder.
 */
export async function requireFolder(named: string | null): Promise<void> {
  if (named === null) return
  const found = await stat(resolve(named)).catch(() => null)
  if (found?.isDirectory() === true) return
  throw new GrapevineError('data_dir', 'local', `There is no folder ${resolve(named)}; name the data folder of an earlier run.`, {
    folder: resolve(named),
  })
}

/**
 * Finds the data folder for commands such as `status` and `stop`: the folder that was named, or else the only default folder with a live
 * daemon. Fails with `no_daemon` if there is none, and with `several_daemons` if there is more than one.
 */
export async function findDaemon(named: string | null, home = homeFolder()): Promise<string> {
  if (named !== null) return resolve(named)
  const base = join(home, '.grapevine')
  const folders: string[] = []
  for (const folder of await defaultFolders(home)) if ((await lockHolder(folder)) !== null) folders.push(folder)
  if (folders.length > 1) {
    throw new GrapevineError(
      'several_daemons',
      'local',
      `${folders.length} daemons run here; say which with ${flag('data-dir')}: ${folders.join(', ')}.`,
      { folders },
    )
  }
  const [folder] = folders
  if (folder === undefined) {
    throw new GrapevineError(
      'no_daemon',
      'local',
      `No daemon runs in a default folder of ${base}; start one, or name its folder with ${flag('data-dir')}.`,
    )
  }
  return folder
}

/** The default data folders that exist. */
export async function defaultFolders(home = homeFolder()): Promise<string[]> {
  const names = await readdir(join(home, '.grapevine')).catch(() => [])
  return names.sort().flatMap((name) => (/^default(-\d+)?$/.test(name) ? [join(home, '.grapevine', name)] : []))
}

async function open(path: string, requireFree?: RequireFree): Promise<DataFolder> {
  const lock = await acquireLock(path)
  await requireFree?.(path).catch(async (error: unknown) => {
    await lock.release()
    throw error
  })
  return { path, ...lock }
}

function defaultFolder(home: string, number: number): string {
  return join(home, '.grapevine', number === 1 ? 'default' : `default-${number}`)
}
