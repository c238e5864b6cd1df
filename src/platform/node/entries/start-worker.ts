/**
 * Threads. Their entry files lie beside this one and have its extension: `.js` in the published package, and `.ts` in the source tree, where
 * they are loaded through the cache of stripped sources.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads'
import { closeAtExit } from '../../../envs/python/life/instances.ts'
import { withInstances } from '../../../envs/python/life/threads.ts'
import { shareFlagTurns } from '../../../util/v8-flags.ts'

export function startWorker(entry: string, options: WorkerOptions): Worker {
  shareFlagTurns()
  closeAtExit()
  const beside = (file: string) => new URL(`./${file}`, import.meta.url)
  if (import.meta.url.endsWith('.js')) return withInstances(() => new Worker(beside(`${entry}.js`), options))
  return withInstances(() => new Worker(beside('source-worker.cjs'), { ...options, argv: [beside(`${entry}.ts`).href] }))
}
