/**
 * The jobs of one connection to a host. A job is one Grapevine command that ends by itself, and that leaves its results in a folder. Unlike
 * a peer, a job never outlives the agent: it reads its request from stdin, and takes the end of stdin for Ctrl-C. So private arguments
 * appear in no command line.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, mkdtempSync, openSync } from 'node:fs'
import { open, readdir, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { remove } from '../../platform/node/system/busy-files.ts'
import { CHUNK_BYTES, PEER_STOP_MS } from '../limits.ts'
import { slashed } from '../tree.ts'
import { type Command, errorInLog, LOG_FILE } from './process.ts'
import { lastRecorded } from './recorded.ts'

export interface JobOrder {
  /** A number that no other job of this connection has. */
  readonly id: number
  /** The arguments of `grapevine`. */
  readonly words: readonly string[]
  /** The process gets this object as a line of JSON, with the path of its folder added as `folder`. */
  readonly request: object
  /** An existing folder for the job. By default the job gets a temporary one. */
  readonly folder?: string | undefined
}

export interface JobFile {
  /** The path within the job's folder, with forward slashes. */
  readonly name: string
  readonly bytes: number
  /** Whether only its owner may read the file. */
  readonly isSecret: boolean
}

export interface JobEnd {
  /** Why the process failed, or null if it exited with code 0. */
  readonly failure: string | null
  /** Whether a signal ended the process, as at a reboot or when memory runs out. */
  readonly wasKilled: boolean
  readonly files: readonly JobFile[]
}

interface Running {
  readonly child: ChildProcess
  readonly folder: string
  readonly isTemporary: boolean
  /** Resolves with the exit code, the name of a signal, or the error that kept the process from starting. */
  readonly exit: Promise<number | string | Error>
}

export class Jobs {
  readonly #base: string
  readonly #jobs = new Map<number, Running>()

  /** Temporary folders are made below `base`. */
  constructor(base: string) {
    this.#base = join(base, 'jobs')
  }

  async run({ program, cwd, env }: Command, { id, words, request, folder: given }: JobOrder): Promise<JobEnd> {
    if (given === undefined) mkdirSync(this.#base, { recursive: true, mode: 0o700 })
    const folder = given ?? mkdtempSync(join(this.#base, 'job-'))
    const log = openSync(join(folder, LOG_FILE), 'w', 0o600)
    // In a session of its own, the job does not get the terminal's Ctrl-C before its launcher does.
    const child = spawn(process.execPath, [program, ...words], { cwd, env, detached: true, windowsHide: true, stdio: ['pipe', log, log] })
    closeSync(log)
    const exit: Running['exit'] = new Promise((resolve) => child.on('error', resolve).on('exit', (code, name) => resolve(code ?? name!)))
    this.#jobs.set(id, { child, folder, isTemporary: given === undefined, exit })
    // A process that has ended without reading its request is explained by its exit.
    child.stdin?.on('error', () => undefined).write(`${JSON.stringify({ ...request, folder })}\n`)
    const how = await exit
    child.stdin?.destroy()
    const files = given === undefined ? await filesIn(folder) : []
    return { failure: await failureOf(how, folder), wasKilled: typeof how === 'string', files }
  }

  async steps(id: number): Promise<number> {
    const job = this.#jobs.get(id)
    return (job && (await lastRecorded(job.folder)).point?.steps) ?? 0
  }

  async chunk(id: number, name: string, offset: number): Promise<string> {
    await using file = await open(join(this.#jobs.get(id)!.folder, name), 'r')
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(CHUNK_BYTES), position: offset })
    return buffer.toString('base64', 0, bytesRead)
  }

  /** Asks the job to end, kills it if it does not, and removes its folder if that is temporary. */
  async drop(id: number): Promise<void> {
    const job = this.#jobs.get(id)
    if (job === undefined) return
    job.child.stdin?.end()
    // A job that is stepping an environment does not read its input. On Windows every signal kills at once.
    if (process.platform !== 'win32') job.child.kill('SIGINT')
    const deadline = setTimeout(() => job.child.kill('SIGKILL'), PEER_STOP_MS)
    await job.exit
    clearTimeout(deadline)
    if (job.isTemporary) await remove(job.folder, { recursive: true })
    this.#jobs.delete(id)
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.#jobs.keys()].map((id) => this.drop(id)))
  }
}

async function failureOf(exit: number | string | Error, folder: string): Promise<string | null> {
  if (exit instanceof Error) return `its process could not be started (${exit.message})`
  if (typeof exit === 'string') return `its process was killed by ${exit}`
  return exit === 0 ? null : ((await errorInLog(join(folder, LOG_FILE))) ?? `its process exited with code ${exit}`)
}

async function filesIn(folder: string): Promise<JobFile[]> {
  const entries = (await readdir(folder, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile())
  return Promise.all(
    entries.map(async ({ parentPath, name }) => {
      const { size, mode } = await stat(join(parentPath, name))
      return { name: slashed(relative(folder, join(parentPath, name))), bytes: size, isSecret: (mode & 0o077) === 0 }
    }),
  )
}
