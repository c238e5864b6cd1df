/** The only module that starts Node worker threads. */

import { Worker, type WorkerOptions } from 'node:worker_threads'
import { GrapevineError, messageOf } from '../errors.ts'
import { ownFile } from '../own-files.ts'
import { overAddressLimit, spareAddressBytes } from './address-space.ts'
import { awaitHolders, wordsOfNextThread } from './holds.ts'

const SOURCE_WORKER = 'platform/node/entries/source-worker.cjs'

/** The MiB of address space for a thread's compiled code under `ulimit -v`. V8 would reserve 512, but a learner's code needs only a few. */
const LIMITED_CODE_MIB = 32
/** The address space that a new thread needs for its compiled code, its stack and its initial heap. */
const THREAD_BYTES = 96 * 1_048_576

/** The number of threads that are starting and have not reserved their address space yet. */
let starting = 0

/** The words (holds.ts) of the threads that this one started and that still run. */
const running = new Set<Int32Array>()
process.on('exit', () => running.forEach(awaitHolders))

/** A thread that is terminated only once nothing in or below it holds that off. */
class HeldWorker extends Worker {
  readonly #words: Int32Array

  constructor(entry: URL, options: WorkerOptions) {
    const words = wordsOfNextThread()
    super(entry, options)
    this.#words = words
    running.add(words)
    this.once('exit', () => running.delete(words))
  }

  override terminate(): Promise<number> {
    awaitHolders(this.#words)
    return super.terminate()
  }
}

/**
 * Starts a worker thread. `entry` is a `.js` file in the published package. In the source tree it is a `.ts` file, which is loaded through
 * the cache of type-stripped sources, because stripping types would cost each thread a second of CPU time. Throws GrapevineError
 * `address_space` or `thread_limit`.
 */
export function newWorker(entry: URL, options: WorkerOptions): Worker {
  const spare = spareAddressBytes()
  if (!Number.isFinite(spare)) return start(entry, options)
  if (spare < (starting + 1) * THREAD_BYTES) throw overAddressLimit('another thread')
  const worker = start(entry, { ...options, resourceLimits: { codeRangeSizeMb: LIMITED_CODE_MIB } })
  starting++
  return worker.once('online', () => starting--)
}

function start(entry: URL, given: WorkerOptions): Worker {
  // A thread inherits Node's options, and `--input-type` (as in `node --input-type=module -e`) would stop it from loading its entry file.
  const options = process.execArgv.some((word) => word.startsWith('--input-type')) ? { execArgv: [], ...given } : given
  try {
    return entry.pathname.endsWith('.ts')
      ? new HeldWorker(ownFile(SOURCE_WORKER), { ...options, argv: [entry.href] })
      : new HeldWorker(entry, options)
  } catch (error) {
    if (!messageOf(error).includes('EAGAIN')) throw error
    const message = "The system allows no further thread; raise ulimit -u or the container's pids.max, or end other programs."
    throw new GrapevineError('thread_limit', 'local', message)
  }
}
