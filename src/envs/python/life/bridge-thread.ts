/**
 * Starts the bridge threads, which talk to Python processes. A thread loads its code before it gets its work, so that a caller can start
 * the thread early.
 */
import type { MessagePort, Worker } from 'node:worker_threads'
import { newWorker } from '../../../util/threads/new-worker.ts'
import type { Link } from '../../host/threads/link.ts'
import { WORKER } from '../files.ts'

const preloaded: Worker[] = []
let keepsProcess = false

/**
 * From now on, a vector environment of this thread that has one Python process leaves that process to the next one, with its instances
 * closed. The environment is then imported only once. The process ends with this thread.
 */
export function keepPythonProcess(): void {
  keepsProcess = true
}

export function isProcessKept(): boolean {
  return keepsProcess
}

/** Takes back a bridge thread that keeps its Python process, for the next call of `startBridgeThread`. */
export function returnBridgeThread(worker: Worker): void {
  preloaded.unshift(worker)
}

/** Starts a thread now, so that it has loaded its code when this thread next calls `startBridgeThread`. */
export function loadBridgeAhead(): void {
  try {
    if (preloaded.length === 0) preloaded.push(loadingThread())
  } catch {
    // The system allows no further thread. `startBridgeThread` will try again, and will report the error.
  }
}

/** Ends the threads that `loadBridgeAhead` started and that got no work. */
export function endBridgeAhead(): void {
  for (const worker of preloaded.splice(0)) void worker.terminate()
}

/**
 * Gives `job` to a bridge thread, and transfers the ports of its links. The thread does not keep the process alive, even if the
 * environment is never closed.
 */
export function startBridgeThread(job: { readonly links: readonly Link[] }): Worker {
  const worker = preloaded.shift() ?? loadingThread()
  worker.postMessage(
    job,
    job.links.map(({ port }) => port as MessagePort),
  )
  return worker
}

function loadingThread(): Worker {
  // Inherited Node arguments, such as --eval, would keep the thread from starting.
  const worker = newWorker(WORKER, { name: 'environment bridge', execArgv: [] })
  // The caller's deadline detects a dead thread. Without this listener, the thread's error would end the process.
  worker.on('error', () => undefined)
  worker.unref()
  return worker
}
