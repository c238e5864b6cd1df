/** Threads. Their entry files lie beside this one and have its extension: `.js` in the published package, and `.ts` in the source tree. */
import type { Worker, WorkerOptions } from 'node:worker_threads'
import { closeAtExit } from '../../../envs/python/life/instances.ts'
import { withInstances } from '../../../envs/python/life/threads.ts'
import { newWorker } from '../../../util/threads/new-worker.ts'
import { shareFlagTurns } from '../../../util/threads/v8-flags.ts'

const EXTENSION = import.meta.url.endsWith('.js') ? '.js' : '.ts'

export function startWorker(entry: string, options: WorkerOptions): Worker {
  shareFlagTurns()
  closeAtExit()
  return withInstances(() => newWorker(new URL(`./${entry}${EXTENSION}`, import.meta.url), options))
}
