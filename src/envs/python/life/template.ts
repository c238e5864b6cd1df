/**
 * Starts workers by forking a template process that has already imported Gymnasium (python/server/grapevine_bridge/life/template.py). That
 * takes a few milliseconds per worker instead of a third of a second. The main thread starts the template, and threads that it starts later
 * can use it. If the template is missing, fails or is late, Python is started normally. Linux only: Windows cannot fork, and macOS's system
 * libraries are not fork-safe.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { existsSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { constants, getPriority, setPriority } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { temporaryFolder } from '../../../util/temporary-folder.ts'
import { closeAtExit } from '../../host/life/instances.ts'
import { FORK_TIMEOUT_MS, TEMPLATE_POLL_MS, TEMPLATE_START_MS } from '../../host/life/limits.ts'
import { openInProcess } from '../../host/life/threads.ts'
import { newMark } from '../../host/life/warden.ts'
import { defaultPython } from '../command.ts'
import { SCRIPT } from '../files.ts'
import { openPipe, type Pipe } from '../pipe.ts'
import { isCommand } from '../tasks/options.ts'
import { endBridgeAhead, loadBridgeAhead } from './bridge-thread.ts'
import { spawnOptions } from './spawn-options.ts'

const SHARED = 'grapevine: Python template'

interface Template {
  readonly python: string
  readonly folder: string
  /** The time until which a missing socket means that the template is still starting, on the clock of `process.uptime`. */
  readonly startsUntilMs: number
}

let running: { readonly child: ChildProcess; readonly ended: Promise<void> } | null = null

/**
 * Starts the template process, on Linux only. `given` is the unvalidated option `python`. An invalid value is ignored here, and reported
 * when the environment is first created. If all forks will create the same environment, `env` is its value of --env, so that the template
 * can import that environment's physics engine in advance.
 */
export function startTemplate(given?: unknown, env = ''): void {
  if (process.platform !== 'linux' || running !== null) return
  const python = given ?? defaultPython()
  if (!isCommand(python)) return
  const folder = temporaryFolder()
  const removeFolder = () => rmSync(folder, { recursive: true, force: true })
  const mark = newMark()
  let child: ChildProcess
  try {
    // The template's outputs are sockets, like a worker's, because Python checks only once whether its outputs are seekable, and a fork
    // inherits that answer.
    child = spawn(python, [SCRIPT, '--template', folder, String(process.pid), mark, env], {
      stdio: ['ignore', 'pipe', 'pipe'],
      ...spawnOptions(mark, true),
    })
  } catch {
    removeFolder()
    return
  }
  for (const output of [child.stdout, child.stderr]) (output as Socket | null)?.resume().unref()
  const ended = new Promise((resolve) => child.once('exit', resolve).once('error', resolve)).then(removeFolder)
  // Registered before the listener below, so that the forked workers close their instances before the template is killed.
  closeAtExit()
  process.once('exit', () => {
    child.kill('SIGKILL')
    removeFolder()
  })
  child.unref()
  running = { child, ended }
  if (child.pid === undefined) return
  setEnvironmentData(SHARED, { python, folder, startsUntilMs: uptimeMs() + TEMPLATE_START_MS } satisfies Template)
  // This thread will next ask Python for the environment's spaces, which needs a bridge thread, so that thread is started now.
  loadBridgeAhead()
}

/**
 * Ends the template process, unless instances are still open. The forked workers end with the template, so in that case the template runs
 * until this process exits.
 */
export async function endTemplate(): Promise<void> {
  if (running === null || openInProcess() > 0) return
  const { child, ended } = running
  running = null
  setEnvironmentData(SHARED, undefined)
  endBridgeAhead()
  child.ref()
  child.kill('SIGKILL')
  await ended
}

/** Whether a template process was started and is still available. If `python` is given, the template must run that interpreter. */
export function hasTemplate(python?: string): boolean {
  const template = getEnvironmentData(SHARED) as Template | undefined
  return template !== undefined && (python === undefined || python === template.python) && existsSync(template.folder)
}

function uptimeMs(): number {
  return 1_000 * process.uptime()
}

/**
 * Forks a worker that has the environment variable `mark` (by which its leftover processes are found) and one NumPy thread, and returns it
 * with its input pipe. Null if the worker has to be started normally.
 */
export async function forkWorker(python: string, mark: string): Promise<{ readonly process: Fork; readonly pipe: Pipe } | null> {
  const template = getEnvironmentData(SHARED) as Template | undefined
  if (template?.python !== python) return null
  const address = join(template.folder, 'socket')
  while (uptimeMs() < template.startsUntilMs && hasTemplate(python) && !existsSync(address)) await sleep(TEMPLATE_POLL_MS)
  const sockets: Socket[] = []
  const late = setTimeout(() => sockets.at(-1)!.destroy(new Error('late')), FORK_TIMEOUT_MS)
  const connection = async () => {
    const socket = connect(address).on('error', () => undefined)
    sockets.push(socket)
    await once(socket, 'connect')
    socket.write(`${mark}\n`)
    return socket
  }
  try {
    const stdout = await connection()
    const stderr = await connection()
    const status = await connection()
    const lines = createInterface(status)[Symbol.asyncIterator]()
    const next = async (word: string) => Number(String((await lines.next()).value).replace(word, ''))
    const pid = await next('pid')
    if (pid > 0) {
      // Give the fork the CPU priority that a child of this thread would inherit.
      setPriority(pid, getPriority())
      return { pipe: openPipe(join(template.folder, mark)), process: new Fork(pid, stdout, stderr, next('exit')) }
    }
  } catch {
    // Fall back to a normal start, which reports any problem with Python.
  } finally {
    clearTimeout(late)
  }
  for (const socket of sockets) socket.destroy()
  return null
}

/** A forked worker, with the parts of ChildProcess's interface that the bridge uses. */
class Fork extends EventEmitter {
  readonly pid: number
  readonly stdin = null
  readonly stdout: Socket
  readonly stderr: Socket
  #ended = false

  /**
   * `exit` resolves with the exit code, or with the negated signal number. It resolves with NaN if the template process has ended, in which
   * case the kernel sends SIGTERM to the forks.
   */
  constructor(pid: number, stdout: Socket, stderr: Socket, exit: Promise<number>) {
    super()
    this.pid = pid
    this.stdout = stdout
    this.stderr = stderr
    const end = (code: number) => {
      this.#ended = true
      const signal = Object.entries(constants.signals).find(([, number]) => number === -code)?.[0] ?? 'SIGTERM'
      // Emit later, so that the caller of `forkWorker` has attached its listeners.
      setImmediate(() => (code >= 0 ? this.emit('exit', code, null) : this.emit('exit', null, signal)))
    }
    exit.then(end, () => end(Number.NaN))
  }

  kill(signal: NodeJS.Signals): void {
    try {
      if (!this.#ended) process.kill(this.pid, signal)
    } catch {
      // The process has already exited, and its exit event will follow.
    }
  }
}
