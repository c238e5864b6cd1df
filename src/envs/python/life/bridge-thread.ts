/** Starts the threads that talk to Python processes. A thread loads before it gets its work, so that a caller can start one early. */
import type { MessagePort, Worker } from 'node:worker_threads'
import { newWorker } from '../../../util/threads/new-worker.ts'
import { WORKER } from '../files.ts'

const ahead: Worker[] = []

/** Starts the threads for this thread's next `count` calls of `startBridgeThread` now. */
export function loadBridgeAhead(count = 1): void {
  try {
    while (ahead.length < count) ahead.push(loadingThread())
  } catch {
    // The system allows no further thread. `startBridgeThread` tries again, and reports that.
  }
}

/** Ends the threads of `loadBridgeAhead` that got no work. */
export function endBridgeAhead(): void {
  for (const worker of ahead.splice(0)) void worker.terminate()
}

/** The thread takes over `work.port`. It does not keep alive a process that forgot to close its environment. */
export function startBridgeThread(work: { readonly port: MessagePort }): Worker {
  const worker = ahead.shift() ?? loadingThread()
  worker.postMessage(work, [work.port])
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
