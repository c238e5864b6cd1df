/**
 * Starts a Python worker process: by forking a process that has already imported Gymnasium (template.ts) if possible, otherwise as a child
 * of this thread. Forks have one NumPy thread and the template's hash seed, so a worker that needs otherwise is never forked.
 */
import { spawn } from 'node:child_process'
import type { EventEmitter } from 'node:events'
import { closeSync } from 'node:fs'
import type { Readable, Writable } from 'node:stream'
import type { StepCost } from '../../../ports/machine.ts'
import { THREADED_STEP_MS } from '../../host/life/limits.ts'
import { newMark, Warden } from '../../host/life/warden.ts'
import { SCRIPT } from '../files.ts'
import { makePipe } from '../pipe.ts'
import type { BridgeOptions } from '../tasks/options.ts'
import { spawnOptions } from './spawn-options.ts'
import { forkWorker } from './template.ts'

/** Emits `exit` and `error` as a ChildProcess does. */
export interface WorkerProcess extends EventEmitter {
  readonly pid?: number | undefined
  readonly stdin: Writable | null
  readonly stdout: Readable
  readonly stderr: Readable
  kill(signal: NodeJS.Signals): unknown
}

export interface Started {
  readonly process: WorkerProcess
  /** The file descriptor of the named pipe for requests. If null, requests go to the process's stdin stream. */
  readonly requests: number | null
  readonly warden: Warden
}

/**
 * Starts one worker process. `step` is the measured cost of a step, or null if unknown. A worker that is not forked inherits the file
 * descriptors `inherited` as its descriptors 3, 4 and so on. A process that cannot start emits `error`.
 */
export async function startWorker(
  { python, processes, firstEnvironment, separateRandom, hashSeed }: BridgeOptions,
  step: StepCost | null,
  inherited: readonly number[],
): Promise<Started> {
  // Multi-threaded sums round differently, so with `separateRandom` (set by --deterministic) even a single worker gets one thread. The
  // run's result then does not depend on its number of workers.
  const oneThread = processes > 1 || firstEnvironment !== undefined || separateRandom || (step !== null && step.cpuMs < THREADED_STEP_MS)
  const mark = newMark()
  // Await even without a fork: resuming here lets the caller attach its listeners before a failed spawn emits its error.
  const forked = await (oneThread && hashSeed === undefined ? forkWorker(python, mark) : null)
  const { process, pipe } = forked ?? spawnWorker(python, spawnOptions(mark, oneThread, hashSeed), inherited)
  if (pipe !== null) closeSync(pipe.readEnd)
  return { process, requests: pipe?.writeEnd ?? null, warden: new Warden(mark, process.pid) }
}

function spawnWorker(python: string, options: ReturnType<typeof spawnOptions>, inherited: readonly number[]) {
  const pipe = makePipe()
  const process = spawn(python, [SCRIPT], {
    stdio: [pipe?.readEnd ?? 'pipe', 'pipe', 'pipe', ...inherited],
    ...options,
  })
  return { process: process as WorkerProcess, pipe }
}
