/**
 * Workers that begin as forks of one Python process which has imported Gymnasium (bridge/python/grapevine_bridge/life/template.py): a few milliseconds each
 * instead of a third of a second. The main thread starts the template, and the threads that it starts later know of it. It is only a shorter way:
 * wherever it is missing, fails or is late, Python is started as usual. Linux only: Windows cannot fork, and macOS's system libraries do not bear it.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { constants, getPriority, setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { defaultPython } from '../command.ts'
import { SCRIPT } from '../files.ts'
import { spawnOptions } from '../interpreter.ts'
import { openPipe, type Pipe } from '../pipe.ts'
import { isCommand } from '../tasks/options.ts'
import { closeAtExit } from './instances.ts'
import { FORK_TIMEOUT_MS } from './limits.ts'
import { openInProcess } from './threads.ts'
import { newMark } from './warden.ts'

const SHARED = 'grapevine: Python template'

interface Template {
  readonly python: string
  readonly folder: string
}

let running: { readonly child: ChildProcess; readonly ended: Promise<void> } | null = null

/** `given`: the option `python`, as it was given; what cannot be one is refused where the environment is described. */
export function startTemplate(given?: unknown): void {
  if (process.platform !== 'linux' || running !== null) return
  const python = given ?? defaultPython()
  if (!isCommand(python)) return
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-'))
  const removeFolder = () => rmSync(folder, { recursive: true, force: true })
  const mark = newMark()
  let child: ChildProcess
  try {
    // Its outputs are sockets, as those of a worker: Python notes once whether it can seek in them.
    child = spawn(python, [SCRIPT, '--template', folder, String(process.pid), mark], {
      stdio: ['ignore', 'pipe', 'pipe'],
      ...spawnOptions(mark, true),
    })
  } catch {
    removeFolder()
    return
  }
  for (const output of [child.stdout, child.stderr]) (output as Socket | null)?.resume().unref()
  const ended = new Promise((resolve) => child.once('exit', resolve).once('error', resolve)).then(removeFolder)
  // In this order, so that its workers close their instances first.
  closeAtExit()
  process.once('exit', () => {
    child.kill('SIGKILL')
    removeFolder()
  })
  child.unref()
  setEnvironmentData(SHARED, { python, folder } satisfies Template)
  running = { child, ended }
}

/** Where instances are still closing it is left to the exit of this process, because its workers end with it. */
export async function endTemplate(): Promise<void> {
  if (running === null || openInProcess() > 0) return
  const { child, ended } = running
  running = null
  setEnvironmentData(SHARED, undefined)
  child.ref()
  child.kill('SIGKILL')
  await ended
}

/** A worker with `mark` in its environment and one thread for NumPy, and its standard input; null: it has to be started as usual. */
export async function forkWorker(python: string, mark: string): Promise<{ readonly process: Fork; readonly pipe: Pipe } | null> {
  const template = getEnvironmentData(SHARED) as Template | undefined
  if (template?.python !== python) return null
  const sockets: Socket[] = []
  const late = setTimeout(() => sockets.at(-1)!.destroy(new Error('late')), FORK_TIMEOUT_MS)
  const connection = async () => {
    const socket = connect(join(template.folder, 'socket')).on('error', () => undefined)
    sockets.push(socket)
    await once(socket, 'connect')
    socket.write(`${mark}\n`)
    return socket
  }
  try {
    const [stdout, stderr, status] = [await connection(), await connection(), await connection()]
    const lines = createInterface(status)[Symbol.asyncIterator]()
    const next = async (word: string) => Number(String((await lines.next()).value).replace(word, ''))
    const pid = await next('pid')
    if (pid > 0) {
      // As a child of this thread would have it.
      setPriority(pid, getPriority())
      return { pipe: openPipe(join(template.folder, mark)), process: new Fork(pid, stdout, stderr, next('exit')) }
    }
  } catch {
    // The usual start tells what is wrong with Python, if anything is.
  } finally {
    clearTimeout(late)
  }
  for (const socket of sockets) socket.destroy()
  return null
}

/** As much of a ChildProcess as the bridge uses. */
class Fork extends EventEmitter {
  readonly pid: number
  readonly stdin = null
  readonly stdout: Socket
  readonly stderr: Socket
  #ended = false

  /** `exit`: its code, or the negative number of a signal; none where the template has ended, which makes the kernel send SIGTERM to its forks. */
  constructor(pid: number, stdout: Socket, stderr: Socket, exit: Promise<number>) {
    super()
    this.pid = pid
    this.stdout = stdout
    this.stderr = stderr
    const end = (code: number) => {
      this.#ended = true
      const signal = Object.entries(constants.signals).find(([, number]) => number === -code)?.[0] ?? 'SIGTERM'
      // Whoever asked for the fork listens by then.
      setImmediate(() => (code >= 0 ? this.emit('exit', code, null) : this.emit('exit', null, signal)))
    }
    exit.then(end, () => end(Number.NaN))
  }

  kill(signal: NodeJS.Signals): void {
    try {
      if (!this.#ended) process.kill(this.pid, signal)
    } catch {
      // Its exit is on the way.
    }
  }
}
