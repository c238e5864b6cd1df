/** Ends the Python worker processes, and runs the short-lived Python process that reports an environment's spaces. */
import { spawnSync } from 'node:child_process'
import { closeSync, fstatSync, openSync, readSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryFolder } from '../../util/temporary-folder.ts'
import { CLOSE_TIMEOUT_MS } from '../life/limits.ts'
import { countOpen } from '../life/threads.ts'
import { newMark, Warden } from '../life/warden.ts'
import { SCRIPT } from './files.ts'
import { type DescribeJob, describeInFork, type Ended } from './life/forked-description.ts'
import { spawnOptions } from './life/spawn-options.ts'
import { CLOSE_BEGIN_MS, INTERRUPT_AFTER_MS, REMOVAL_RETRIES, TEXT_BYTES_MAX } from './limits.ts'

/**
 * Ends a child process whose input is being closed. The child is interrupted, and is killed if it stays silent for too long. Call the
 * result's `alive` whenever the child sends output, and `ended` once the child has exited.
 */
export function endProcess(child: { kill(signal: NodeJS.Signals): unknown }, failed: boolean): { alive(): void; ended(): void } {
  const killAfter = (ms: number) => setTimeout(() => child.kill('SIGKILL'), ms)
  // On Windows every signal kills, so there the child interrupts itself when its input ends.
  const interrupt = setTimeout(() => process.platform === 'win32' || child.kill('SIGTERM'), failed ? 0 : INTERRUPT_AFTER_MS)
  let deadline = killAfter(CLOSE_BEGIN_MS + (failed ? 0 : CLOSE_TIMEOUT_MS))
  return {
    alive() {
      clearTimeout(deadline)
      deadline = killAfter(CLOSE_BEGIN_MS + CLOSE_TIMEOUT_MS)
    },
    ended() {
      clearTimeout(interrupt)
      clearTimeout(deadline)
    },
  }
}

export interface Described {
  readonly error: Error | undefined
  readonly status: number | null
  readonly signal: string | null
  readonly stdout: string
  readonly stderr: string
}

/**
 * Runs `bridge.py --describe`, which creates one instance and prints its spaces and other facts, and ends any processes that it leaves
 * behind. Its output goes to files, because a pipe stays open until every process that inherited it has exited.
 */
export function runDescribe(python: string, input: string, timeoutMs: number): Described {
  const folder = temporaryFolder()
  const out = openSync(join(folder, 'out'), 'a+')
  const err = openSync(join(folder, 'err'), 'a+')
  const mark = newMark()
  const warden = new Warden(mark)
  // Count the instance as open, so that this thread is not terminated before Python has closed the instance.
  countOpen(1)
  try {
    const job = { python, mark, input, out, err, timeoutMs }
    const { error, status, signal, pid } = describeInFork(job) ?? describeInChild(job)
    warden.sweepNow(pid)
    return { error, status, signal, stdout: endOf(out), stderr: endOf(err) }
  } finally {
    countOpen(-1)
    closeSync(out)
    closeSync(err)
    // On Windows, processes that the instance started keep the files open until their job object ends them, so removal is retried.
    rmSync(folder, { recursive: true, force: true, maxRetries: REMOVAL_RETRIES })
  }
}

function describeInChild({ python, mark, input, out, err, timeoutMs }: DescribeJob): Ended {
  return spawnSync(python, [SCRIPT, '--describe'], {
    ...spawnOptions(mark),
    input,
    stdio: ['pipe', out, err],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
}

function endOf(file: number): string {
  const { size } = fstatSync(file)
  const bytes = Buffer.alloc(Math.min(size, TEXT_BYTES_MAX))
  readSync(file, bytes, 0, bytes.length, size - bytes.length)
  return bytes.toString('utf8')
}
