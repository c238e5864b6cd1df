/**
 * Asks a new Python process for an environment's spaces and other facts. The caller must block, but the process's pipes need an event
 * loop, so a bridge thread talks to the process. In a rehearsal that process goes on to make the plays (kept-child.ts).
 */

import { isMainThread } from 'node:worker_threads'
import { untilCtrlC } from '../../host/life/ctrl-c.ts'
import { beforeCall } from '../../host/life/instances.ts'
import { CLOSE_TIMEOUT_MS, FORK_TIMEOUT_MS } from '../../host/life/limits.ts'
import { countOpen } from '../../host/life/threads.ts'
import { Connection, newLink } from '../../host/threads/connection.ts'
import { THREAD_START_TIMEOUT_MS, WORKER_GRACE_MS } from '../limits.ts'
import { noAnswer } from '../tasks/refusals.ts'
import { isProcessKept, returnBridgeThread, startBridgeThread } from './bridge-thread.ts'
import type { Described, DescribeJob, Question } from './serve-description.ts'

/** Blocks until the instance is closed again. Throws the errors of `describe`. */
export function askPython(question: Question): Described {
  const { id, options } = question
  const limitMs = THREAD_START_TIMEOUT_MS + FORK_TIMEOUT_MS + 2 * (options.startTimeoutMs + CLOSE_TIMEOUT_MS) + WORKER_GRACE_MS
  const [{ near, far }, keepsProcess] = [newLink(), isProcessKept()]
  const job: DescribeJob = { describes: question, keepsProcess, links: [far] }
  const thread = startBridgeThread(job)
  const connection = new Connection(near, (_, waitedMs) => {
    beforeCall()
    if (waitedMs >= limitMs) throw noAnswer(id, options.python, new Error('gave no answer'))
  })
  // The instance counts as one of a check, which gets a moment to close after Ctrl-C.
  countOpen(1, 1)
  try {
    return hearingCtrlC(() => connection.result() as Described)
  } finally {
    countOpen(-1, -1)
    if (keepsProcess && connection.isDone) returnBridgeThread(thread)
    else void thread.terminate()
  }
}

/** A constructor may take minutes, so the listeners of Ctrl-C are called while the main thread waits. */
function hearingCtrlC<T>(wait: () => T): T {
  if (!isMainThread || process.listenerCount('SIGINT') === 0) return wait()
  return untilCtrlC(wait, () => {
    process.emit('SIGINT', 'SIGINT')
    return hearingCtrlC(wait)
  })
}
