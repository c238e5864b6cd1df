/** The only place that starts a thread of Node. */
import { Worker, type WorkerOptions } from 'node:worker_threads'

const SOURCE_WORKER = '../../platform/node/entries/source-worker.cjs'

/**
 * `entry` is a `.js` file in the published package. In the source tree it is a `.ts` file, and is loaded through the cache of stripped sources:
 * a thread that strips its modules itself takes a second of CPU time to start.
 */
export function newWorker(entry: URL, options: WorkerOptions): Worker {
  if (!entry.pathname.endsWith('.ts')) return new Worker(entry, options)
  return new Worker(new URL(SOURCE_WORKER, import.meta.url), { ...options, argv: [entry.href] })
}
