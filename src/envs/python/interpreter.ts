/** How Python is started and ended for the bridge: in a process group of its own, which Ctrl-C in a terminal does not reach, and marked for its warden. */
import { spawnSync } from 'node:child_process'
import { closeSync, fstatSync, mkdtempSync, openSync, readSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SCRIPT } from './files.ts'
import { CLOSE_TIMEOUT_MS } from './life/limits.ts'
import { countOpen } from './life/threads.ts'
import { HAS_WARDENS, newMark, Warden } from './life/warden.ts'
import { CLOSE_BEGIN_MS, INTERRUPT_AFTER_MS, REMOVAL_RETRIES, TEXT_BYTES_MAX } from './limits.ts'

/** NumPy and PyTorch start a thread for each core, in every process, unless these say otherwise. */
const ONE_THREAD = { OMP_NUM_THREADS: '1', OPENBLAS_NUM_THREADS: '1', MKL_NUM_THREADS: '1' }

/** `oneThread`: for NumPy and PyTorch. What the user has set wins. */
export function spawnOptions(mark: string, oneThread = false) {
  const threads = oneThread && !Object.keys(ONE_THREAD).some((name) => name in process.env) ? ONE_THREAD : {}
  // With a random hash seed the order of a set of strings differs between two runs of one --seed.
  const env = { PYTHONHASHSEED: '0', ...threads, ...process.env, [mark]: '1', GRAPEVINE_CLOSE_SECONDS: String(CLOSE_TIMEOUT_MS / 1_000) }
  return { env, detached: HAS_WARDENS, windowsHide: true }
}

/** Interrupts a child whose input ends, and kills it where it is silent for too long. Call `alive` at each sign of life, `ended` when it is gone. */
export function endProcess(child: { kill(signal: NodeJS.Signals): unknown }, failed: boolean): { alive(): void; ended(): void } {
  const killAfter = (ms: number) => setTimeout(() => child.kill('SIGKILL'), ms)
  // On Windows every signal kills; there the child interrupts itself when its input ends.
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

/** Runs `bridge.py --describe` and ends what it leaves behind. It writes to files: the end of a pipe would wait for every process that inherited it. */
export function runDescribe(python: string, input: string, timeoutMs: number): Described {
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-'))
  const [out, err] = [openSync(join(folder, 'out'), 'a+'), openSync(join(folder, 'err'), 'a+')]
  const mark = newMark()
  const warden = new Warden(mark)
  // Whoever ends this thread waits until Python has closed the instance.
  countOpen(1)
  try {
    const { error, status, signal, pid } = spawnSync(python, [SCRIPT, '--describe'], {
      ...spawnOptions(mark),
      input,
      stdio: ['pipe', out, err],
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    })
    warden.sweepNow(pid)
    return { error, status, signal, stdout: endOf(out), stderr: endOf(err) }
  } finally {
    countOpen(-1)
    closeSync(out)
    closeSync(err)
    // On Windows what the instance started holds the files until its job has ended it.
    rmSync(folder, { recursive: true, force: true, maxRetries: REMOVAL_RETRIES })
  }
}

function endOf(file: number): string {
  const { size } = fstatSync(file)
  const bytes = Buffer.alloc(Math.min(size, TEXT_BYTES_MAX))
  readSync(file, bytes, 0, bytes.length, size - bytes.length)
  return bytes.toString('utf8')
}
