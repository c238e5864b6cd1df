/**
 * Starts a worker thread. The entry files are in this folder and have this file's extension: `.js` in the published package, and `.ts` in
 * the source tree.
 */

import type { Worker, WorkerOptions } from 'node:worker_threads'
import { ownEntry } from '../../../util/own-files.ts'
import { newWorker } from '../../../util/threads/new-worker.ts'
import { shareFlagTurns } from '../../../util/threads/v8-flags.ts'
import { closeAtExit } from '../life/instances.ts'
import { withInstances } from '../life/threads.ts'

/** The entries whose threads only check an environment. Ctrl-C does not wait long for them (envs/host/life/threads.ts). */
const CHECKS = ['preflight-worker', 'network-preflight-worker', 'sample-worker', 'files-worker']

/** `entry` is the name of a file in this folder, or a path below `src`, without its extension. */
export function startWorker(entry: string, options: WorkerOptions): Worker {
  shareFlagTurns()
  closeAtExit()
  const path = entry.includes('/') ? entry : `platform/node/entries/${entry}`
  return withInstances(() => newWorker(ownEntry(path), options), CHECKS.includes(entry))
}
