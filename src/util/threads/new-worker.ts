/** The only place that starts a thread of Node. */

import { Worker, type WorkerOptions } from 'node:worker_threads'
import { ownFile } from '../own-files.ts'
import { overAddressLimit, spareAddresses } from './address-space.ts'

const SOURCE_WORKER = 'platform/node/entries/source-worker.cjs'

/** MiB of addresses for a thread's compiled code under `ulimit -v`. V8 would reserve 512; a learner's code takes a few. */
const LIMITED_CODE_MIB = 32
/** Addresses that a new thread takes: that code, its stack and its first heap. */
const THREAD_BYTES = 96 * 1_048_576

/** Threads that have not reserved their addresses yet. */
let starting = 0

/**
 * `entry` is a `.js` file in the published package. In the source tree it is a `.ts` file, and is loaded through the cache of stripped sources:
 * a thread that strips its modules itself takes a second of CPU time to start. Throws `address_space`.
 */
export function newWorker(entry: URL, options: WorkerOptions): Worker {
  const spare = spareAddresses()
  if (!Number.isFinite(spare)) return start(entry, options)
  if (spare < (starting + 1) * THREAD_BYTES) throw overAddressLimit('another thread')
  starting++
  return start(entry, { ...options, resourceLimits: { codeRangeSizeMb: LIMITED_CODE_MIB } }).once('online', () => starting--)
}

function start(entry: URL, options: WorkerOptions): Worker {
  if (!entry.pathname.endsWith('.ts')) return new Worker(entry, options)
  return new Worker(ownFile(SOURCE_WORKER), { ...options, argv: [entry.href] })
}
