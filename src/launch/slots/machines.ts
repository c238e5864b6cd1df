/**
 * The machines of a job queue (queue.ts): this one, and the hosts. A host is prepared as for `start --hosts`. Its jobs (../host/jobs.ts) run
 * in temporary folders there, which are copied home when the job has ended. A job on this machine runs in its own folder.
 */

import { mkdir, open, readFile } from 'node:fs/promises'
import { dirname, join, resolve, sep } from 'node:path'
import { plural } from '../../observe/format.ts'
import { remove } from '../../platform/node/system/busy-files.ts'
import { type Host, isLocal } from '../../settings/machines/hosts.ts'
import { messageOf } from '../../util/errors.ts'
import { parsedJson } from '../../util/json.ts'
import { inTime } from '../asking/in-time.ts'
import type { JobFile } from '../host/jobs.ts'
import { LaunchedHost } from '../launched-host.ts'
import { ANSWER_FILE, CHUNK_BYTES, HOST_STOP_MS, JOB_POLL_MS } from '../limits.ts'
import { localLink } from '../local-link.ts'
import { HostRecord } from '../record.ts'
import { type Link, Ssh, type SshOptions } from '../ssh.ts'
import { type Task, withPython } from '../task.ts'
import { type SourceFile, sourceFiles } from '../tree.ts'
import type { Connection, Machine, Outcome } from './queue.ts'

/** What a job needs to know of the machine that runs it. */
export interface Place {
  /** The machine's Python interpreter, if it differs from the default. */
  readonly python: string | undefined
  /** Whether the job runs on copies of the environment's files. */
  readonly isCopy: boolean
}

/** `again` is why the job must run again. `leave` has the sentences that say why its machine must also take no further job. */
export type Objection = { readonly again: string } | { readonly leave: string }

export interface Job {
  /** The absolute path on this machine of the job's folder. Whatever is there is replaced. */
  readonly folder: string
  request(place: Place): object
  /** Asked now and then while the job runs. If it is true, the job is stopped. */
  isSpoiled?(): boolean
  /** Called when the job has ended on `host`, with its answer if it has one. Returns null if that outcome counts. */
  objection?(host: string, answer: unknown): Objection | null
}

export interface MachinesOptions<J> {
  /** The arguments of `grapevine` that run a job. */
  readonly words: readonly string[]
  /** The folder below which the jobs' folders lie. */
  readonly folder: string
  /** What hosts need. It may be null if no host is another machine. */
  readonly task: Task | null
  readonly ssh: SshOptions
  /** Gets each sentence about a host. */
  readonly say: (text: string, isWarning: boolean) => void
  /** Called now and then with the steps that a running job has trained. */
  readonly onSteps: (job: J, steps: number) => void
}

/** A machine for each of `hosts`, with a slot for each of its `peers`. */
export async function machinesOf<J extends Job, Answer>(
  hosts: readonly Host[],
  options: MachinesOptions<J>,
): Promise<Machine<J, Answer>[]> {
  const { folder, task, say } = options
  const [ssh, silentSsh] = [new Ssh(options.ssh), new Ssh({ ...options.ssh, interactive: false })]
  const record = await HostRecord.load(folder)
  let files: Promise<readonly SourceFile[]> | undefined

  const connectHere = async (host: Host) => {
    const link = localLink(folder, { ended: () => undefined, carry: () => undefined })
    return new JobConnection<J, Answer>(host, link, { python: host.python, isCopy: false }, options)
  }
  const connectThere = async (host: Host, signal: AbortSignal, isAgain: boolean) => {
    const tell = (text: string, isWarning = false) => say(`host ${host.name}: ${text}`, isWarning)
    const launched = new LaunchedHost(withPython(host, task!), {
      ...{ folder, record, ssh: isAgain ? silentSsh : ssh },
      emit: ({ state, message }) => isAgain || tell(message, state === 'failed'),
    })
    const giveUp = () => void launched.close()
    signal.addEventListener('abort', giveUp)
    const isUsable = await launched.prepare(task!, () => (files ??= sourceFiles(task!.paths)))
    signal.removeEventListener('abort', giveUp)
    if (!isUsable || signal.aborted) return launched.close().then(() => null)
    // Jobs end with their connection anyway, so it does not matter whether they would survive a logout.
    for (const { code, message } of isAgain ? [] : launched.warnings) if (code !== 'host_logout') say(message, true)
    const { link, python, cores } = launched.prepared
    const more =
      host.peers === 1 && cores > 1 && !isAgain ? `; it has ${cores} cores, and :${cores} after its name gives it as many slots` : ''
    tell(`${isAgain ? 'is back' : 'ready'}, with ${plural(host.peers, 'slot')}${more}`)
    return new JobConnection<J, Answer>(host, link, { python, isCopy: true }, options)
  }
  return hosts.map((host) => ({
    name: host.name,
    connect: (signal, isAgain) => (isLocal(host) ? connectHere(host) : connectThere(host, signal, isAgain)),
  }))
}

class JobConnection<J extends Job, Answer> implements Connection<J, Answer> {
  readonly slots: number
  isLost = false
  isUnfit = false
  readonly #name: string
  readonly #link: Link
  readonly #place: Place
  readonly #options: MachinesOptions<J>
  readonly #running = new Set<number>()
  #next = 0
  #closing: Promise<void> | null = null

  constructor(host: Host, link: Link, place: Place, options: MachinesOptions<J>) {
    this.slots = host.peers
    this.#name = host.name
    this.#link = link
    this.#place = place
    this.#options = options
    void link.ended.then((cause) => {
      this.isLost = true
      if (this.#closing === null)
        options.say(`host ${host.name}: ${cause}; its runs go to the next free slots, and it is tried again`, true)
    })
  }

  async run(job: J): Promise<Outcome<Answer>> {
    const [id, link, { isCopy }] = [this.#next++, this.#link, this.#place]
    const report = (steps: number) => this.#running.has(id) && this.#options.onSteps(job, steps)
    const look = () => (job.isSpoiled?.() ? this.#drop(id) : link.call('jobSteps', id).then(report, () => undefined))
    let poll: NodeJS.Timeout | undefined
    this.#running.add(id)
    try {
      await remove(job.folder, { recursive: true })
      await mkdir(job.folder, { recursive: true, mode: 0o700 })
      if (this.#closing !== null) return { lost: 'it was stopped' }
      const order = { id, words: this.#options.words, request: job.request(this.#place), folder: isCopy ? undefined : job.folder }
      poll = setInterval(look, JOB_POLL_MS)
      const { failure, wasKilled, files } = await link.call('runJob', order)
      for (const file of files) await this.#fetch(id, file, job.folder)
      const answer = failure === null ? parsedJson(await readFile(join(job.folder, ANSWER_FILE), 'utf8').catch(() => '')) : undefined
      const objection = job.objection?.(this.#name, answer)
      if (objection) return 'leave' in objection ? this.#leaveOut(objection.leave) : { lost: objection.again }
      if (failure !== null) return wasKilled ? { lost: failure } : { failure }
      return answer === undefined ? { lost: 'it was stopped' } : { answer: answer as Answer }
    } catch (error) {
      // This also waits until `isLost` is set, if the connection's end was the cause.
      await this.#drop(id)
      return this.isLost ? { lost: messageOf(error) } : { failure: messageOf(error) }
    } finally {
      clearInterval(poll)
      await this.#drop(id)
    }
  }

  close(): Promise<void> {
    this.#closing ??= Promise.all([...this.#running].map((id) => this.#drop(id))).then(() => this.#link.close())
    return this.#closing
  }

  #leaveOut(objection: string): Outcome<Answer> {
    if (this.#closing === null) this.#options.say(objection, true)
    this.isLost = true
    this.isUnfit = true
    void this.close()
    return { lost: 'its environment differs' }
  }

  /** A host that does not answer ends the job itself once its connection closes. */
  async #drop(id: number): Promise<void> {
    await inTime(this.#link.call('dropJob', id), HOST_STOP_MS).catch(() => undefined)
    this.#running.delete(id)
  }

  async #fetch(id: number, { name, bytes, isSecret }: JobFile, folder: string): Promise<void> {
    const path = resolve(folder, name)
    if (!path.startsWith(folder + sep)) throw new Error(`its host named the file ${name}, which lies outside the run's folder`)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await using file = await open(path, 'w', isSecret ? 0o600 : 0o666)
    for (let offset = 0; offset < bytes; offset += CHUNK_BYTES)
      await file.writeFile(await this.#link.call('jobChunk', id, name, offset), 'base64')
  }
}
