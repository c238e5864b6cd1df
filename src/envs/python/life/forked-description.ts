/**
 * Gets an environment's spaces and other facts from a fork of the template process, which has already imported Gymnasium (template.ts).
 * That saves starting Python and importing Gymnasium again. The caller must block, but requesting a fork needs sockets and so an event
 * loop. A separate bridge thread therefore makes the request.
 */

import { once } from 'node:events'
import { closeSync, writeFileSync } from 'node:fs'
import { isMainThread, MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { sharedWords } from '../../../util/threads/shared.ts'
import { untilCtrlC } from '../../life/ctrl-c.ts'
import { FORK_TIMEOUT_MS } from '../../life/limits.ts'
import { THREAD_START_TIMEOUT_MS } from '../limits.ts'
import { startBridgeThread } from './bridge-thread.ts'
import { forkWorker, hasTemplate } from './template.ts'

export interface DescribeJob {
  readonly python: string
  /** The environment variable by which the fork's leftover processes are found. */
  readonly mark: string
  readonly input: string
  /** The descriptors of the files that get the standard output and the standard error. */
  readonly out: number
  readonly err: number
  readonly timeoutMs: number
}

export interface DescribeThreadData {
  readonly job: DescribeJob
  readonly port: MessagePort
  /** A shared flag that becomes 1 when the result has been posted to `port`. */
  readonly done: Int32Array
}

/** How a process ended, as `spawnSync` reports it. */
export interface Ended {
  readonly pid: number
  readonly status: number | null
  readonly signal: string | null
  readonly error?: Error | undefined
}

type ForkEnd = Ended & { readonly isLate: boolean }

/** Blocks until the fork has ended. Returns null if nothing was forked, so that Python must be started normally. */
export function describeInFork(job: DescribeJob): Ended | null {
  if (!hasTemplate(job.python)) return null
  const { port1, port2 } = new MessageChannel()
  const data: DescribeThreadData = { job, port: port2, done: sharedWords(1) }
  const worker = startBridgeThread(data)
  waitFor(data.done, THREAD_START_TIMEOUT_MS + FORK_TIMEOUT_MS + job.timeoutMs)
  const ended: ForkEnd | null = receiveMessageOnPort(port1)?.message ?? null
  void worker.terminate()
  return ended?.isLate ? { ...ended, error: Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' }) } : ended
}

/** Blocks until `done` is set. A constructor may take minutes, so the program's listeners hear of Ctrl-C meanwhile. */
function waitFor(done: Int32Array, timeoutMs: number): void {
  const wait = () => void Atomics.wait(done, 0, 0, timeoutMs)
  const tellAndGoOn = () => {
    process.emit('SIGINT', 'SIGINT')
    waitFor(done, timeoutMs)
  }
  if (isMainThread && process.listenerCount('SIGINT') > 0) untilCtrlC(wait, tellAndGoOn)
  else wait()
}

/** The bridge thread's side of `describeInFork`. */
export async function serveDescription({ job, port, done }: DescribeThreadData): Promise<void> {
  try {
    port.postMessage(await runFork(job))
  } finally {
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  }
}

async function runFork({ python, mark, input, out, err, timeoutMs }: DescribeJob): Promise<ForkEnd | null> {
  const forked = await forkWorker(python, mark)
  if (forked === null) return null
  const { process: fork, pipe } = forked
  let isLate = false
  const deadline = setTimeout(() => {
    isLate = true
    fork.kill('SIGKILL')
  }, timeoutMs)
  fork.stdout.on('data', (bytes) => writeFileSync(out, bytes))
  fork.stderr.on('data', (bytes) => writeFileSync(err, bytes))
  closeSync(pipe.readEnd)
  try {
    writeFileSync(pipe.writeEnd, input)
  } catch {
    // The fork has already ended, and its exit status says why.
  }
  closeSync(pipe.writeEnd)
  const [status, signal] = await once(fork, 'exit')
  clearTimeout(deadline)
  // A process that the environment left behind may keep the outputs open. So instead of waiting for them to close, one more turn of the
  // event loop reads what the fork wrote.
  await new Promise(setImmediate)
  fork.stdout.destroy()
  fork.stderr.destroy()
  return { pid: fork.pid, status, signal, isLate }
}
