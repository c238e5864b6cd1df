/**
 * Finds the files that a module's environment uses. The search runs in a new thread, where nothing is loaded or cached yet, while the
 * caller blocks. It runs on demand because a joining peer learns the options from the manifest, and different options may open different
 * files.
 */

import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import type { FileSource, UsedFiles } from '../contract/used-files.ts'
import { Connection, type GiveUp, startLinked } from '../host/threads/connection.ts'
import { ENDED } from '../host/threads/link.ts'
import { TRACKING_MS } from '../identity/files/limits.ts'
import { type Glance, instanceOptions } from './glance.ts'
import { watchOpened } from './opened.ts'
import { guardFiles } from './records/guard.ts'
import { isGrapevines, modulesOf } from './sources.ts'

export interface FilesJob {
  readonly file: string
  readonly options: Readonly<Record<string, unknown>>
  readonly isRemote: boolean
}

/**
 * Returns a cached lookup of the files that the module uses with given options. The lookup throws `environment_module` if the thread does
 * not answer. The files of a `glance` with the same options need no further instance.
 */
export function usedFilesOf(file: string, isRemote: boolean, glance?: Glance): FileSource['used'] {
  const known = new Map<string, UsedFiles>()
  return (options) => {
    if (glance?.files && isDeepStrictEqual(instanceOptions(options), glance.options)) return glance.files
    const key = JSON.stringify(options)
    const used = known.get(key) ?? track({ file, options, isRemote })
    known.set(key, used)
    return used
  }
}

/**
 * Watches this thread, which must not have imported the module `file` yet. The result gives the files used since. Math.random is seeded
 * from now on, so that an environment that picks its first level at random opens the same file on every peer.
 */
export function watchUsedFiles(file: string): () => UsedFiles {
  const random = seededRandom(0, 'files')
  Math.random = () => random.uint32() / 2 ** 32
  guardFiles()
  const opened = watchOpened()
  return () => {
    const named = realpathSync(file)
    const seen = opened()
    const read = seen.opened.filter((path) => !isGrapevines(path))
    return { ...seen, named, folder: dirname(named), modules: modulesOf(file).map((path) => ({ path })), opened: read }
  }
}

function track(job: FilesJob): UsedFiles {
  const giveUp: GiveUp = (life, waitedMs) => {
    if (life !== ENDED && waitedMs < TRACKING_MS) return
    const how = life === ENDED ? 'ended its thread' : `took more than ${TRACKING_MS / 1_000} s`
    const message = `The module ${job.file} cannot serve as an environment: creating and resetting it ${how}; grapevine envs --check reports more.`
    throw new GrapevineError('environment_module', 'local', message, { file: job.file })
  }
  // Discard this instance's output, because the training instances print the same.
  const host = startLinked('files-worker', job, { name: 'files', stdout: true, stderr: true, isCheck: true })
  try {
    return new Connection(host, giveUp).result() as UsedFiles
  } finally {
    void host.thread.terminate()
  }
}
