/**
 * Asks a new Python process for an environment's spaces and other facts. The caller must block, but the process's pipes need an event
 * loop, so a bridge thread talks to the process. In a rehearsal that process goes on to make the plays (kept-child.ts).
 */

import { isMainThread, MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { GrapevineError } from '../../../util/errors.ts'
import { showPrinted } from '../../../util/prints.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import { untilCtrlC } from '../../life/ctrl-c.ts'
import { beforeCall } from '../../life/instances.ts'
import { CLOSE_TIMEOUT_MS, FORK_TIMEOUT_MS } from '../../life/limits.ts'
import { countOpen } from '../../life/threads.ts'
import type { CallTimes } from '../../step-cost.ts'
import { LEAVE_WATCH_MS, THREAD_START_TIMEOUT_MS, WORKER_GRACE_MS } from '../limits.ts'
import type { PythonTask } from '../tasks/names.ts'
import type { BridgeOptions } from '../tasks/options.ts'
import { noAnswer } from '../tasks/refusals.ts'
import { isProcessKept, returnBridgeThread, startBridgeThread } from './bridge-thread.ts'

export interface DescribeJob {
  /** The user's name for the task, for messages. */
  readonly id: string
  readonly task: PythonTask
  readonly options: BridgeOptions
  /** The further fields of the request (`describe` in bridge.py). */
  readonly request: object
  /** Whether a few steps are timed too. */
  readonly timed: boolean
}

export interface DescribeThreadData {
  readonly job: DescribeJob
  readonly keepsProcess: boolean
  readonly port: MessagePort
  /** A shared flag that becomes 1 when the reply has been posted to `port`. */
  readonly done: Int32Array
}

export interface Described {
  readonly description: unknown
  /** Null if timing failed. */
  readonly times?: CallTimes | null
}

export type Reply = (Described | { readonly error: Pick<GrapevineError, 'code' | 'message' | 'data'> }) & {
  readonly notes: readonly string[]
}

/** Blocks until the instance is closed again. Throws the errors of `describe`. */
export function askPython(job: DescribeJob): Described {
  const { port1, port2 } = new MessageChannel()
  const data: DescribeThreadData = { job, keepsProcess: isProcessKept(), port: port2, done: sharedWords(1) }
  const worker = startBridgeThread(data)
  // The instance counts as one of a check, which gets a moment to close after Ctrl-C.
  countOpen(1, 1)
  waitFor(data.done, THREAD_START_TIMEOUT_MS + FORK_TIMEOUT_MS + 2 * (job.options.startTimeoutMs + CLOSE_TIMEOUT_MS) + WORKER_GRACE_MS)
  countOpen(-1, -1)
  const reply: Reply | undefined = receiveMessageOnPort(port1)?.message
  if (reply !== undefined && data.keepsProcess) returnBridgeThread(worker)
  else void worker.terminate()
  if (reply === undefined) throw noAnswer(job.id, job.options.python, new Error('gave no answer'))
  for (const note of reply.notes) showPrinted(note)
  if ('error' in reply) throw new GrapevineError(reply.error.code, 'local', reply.error.message, reply.error.data)
  return reply
}

/** Blocks until `done` is set. A constructor may take minutes, so Ctrl-C is heard meanwhile. */
function waitFor(done: Int32Array, timeoutMs: number): void {
  const wait = () => {
    for (let left = timeoutMs; left > 0 && Atomics.wait(done, 0, 0, LEAVE_WATCH_MS) === 'timed-out'; left -= LEAVE_WATCH_MS) beforeCall()
  }
  const tellAndGoOn = () => {
    process.emit('SIGINT', 'SIGINT')
    waitFor(done, timeoutMs)
  }
  if (isMainThread && process.listenerCount('SIGINT') > 0) untilCtrlC(wait, tellAndGoOn)
  else wait()
}
