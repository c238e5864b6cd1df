/** Starts a worker thread that may create instances of an environment. */

import type { Worker, WorkerOptions } from 'node:worker_threads'
import { ownEntry } from '../../../util/own-files.ts'
import { newWorker } from '../../../util/threads/new-worker.ts'
import { shareFlagTurns } from '../../../util/threads/v8-flags.ts'
import { closeAtExit } from '../life/instances.ts'
import { withInstances } from '../life/threads.ts'

export interface Starting extends WorkerOptions {
  /** Whether the thread only checks the user's code. Ctrl-C does not wait long for such a thread (envs/host/life/threads.ts). */
  readonly isCheck?: boolean
}

/** `entry` is the name of a file in platform/node/entries, or a path below `src`, without its extension. */
export function startWorker(entry: string, { isCheck = false, ...options }: Starting): Worker {
  shareFlagTurns()
  closeAtExit()
  const path = entry.includes('/') ? entry : `platform/node/entries/${entry}`
  return withInstances(() => newWorker(ownEntry(path), options), isCheck)
}
