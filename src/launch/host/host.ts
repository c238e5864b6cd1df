/**
 * What a launcher (the process that the user started with `--hosts`) can do on one host: copy file trees, check that the environment works,
 * start and stop peers, and run jobs. On another machine a helper program (agent.ts) serves these methods over ssh; for localhost the launcher calls
 * them directly. Arguments and results are JSON. Each peer's data folder is BASE/OWNER/RUN-NUMBER, so a folder is never reused for another
 * run. OWNER identifies the launcher, and NUMBER counts its peers on this host.
 */

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, realpathSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { delimiter, dirname, join, resolve } from 'node:path'
import { NOTES_VARIABLE, tracebackFor } from '../../envs/host/notes.ts'
import { UNCOPIED_VARIABLE } from '../../envs/loading/listed-folders.ts'
import { FORWARDED_VARIABLE } from '../../envs/loading/variables.ts'
import type { Point } from '../../observe/dashboard/history.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { availableCores } from '../../platform/node/cores.ts'
import { homeFolder } from '../../platform/node/data-folder.ts'
import { replaceWhole } from '../../platform/node/system/whole-file.ts'
import type { Failure } from '../../ports/hosts.ts'
import { CALLER_VARIABLE, type NamedCaller } from '../../util/advice.ts'
import { CHUNK_BYTES } from '../limits.ts'
import { firstReachable } from '../reach.ts'
import type { ScriptPeer } from '../script/variables.ts'
import { survival } from '../setup/logout.ts'
import { versionsIn } from '../setup/versions.ts'
import type { TreeFile } from '../tree.ts'
import { type Carry, Tunnel } from '../tunnel.ts'
import { type Variables, variableDigests } from '../variables.ts'
import { usableDawnBuild } from './dawn-build.ts'
import { type JobEnd, type JobOrder, Jobs } from './jobs.ts'
import { type Admission, type Command, ensurePeer, stopPeer, untilReady } from './process.ts'
import { lastRecorded } from './recorded.ts'
import { ledgerIn, logChunk, type Packed, packed, peersIn } from './results.ts'
import { Trees } from './trees.ts'

/** Notifications from a host to the launcher. */
export interface HostNews {
  /** Called when a peer that had joined the run has ended. `peer` is its index on the host, and `failure` is null for a normal exit. */
  ended(peer: number, failure: Failure | null): void
  /** Forwards data that a peer on the host sent into the ssh tunnel (../tunnel.ts) to the launcher's end of the tunnel. */
  carry: Carry
}

/** Where a peer runs within the copy of the environment's files. Paths use forward slashes. */
export interface Layout {
  readonly cwd: string
  /** The folders to put on PYTHONPATH. */
  readonly importRoots: readonly string[]
  /** The folders that the environment lists, and that are too large to be copied. */
  readonly uncopied?: readonly string[]
  /**
   * The interface that the user called (such as the command line or the Python package), which decides how the peers' messages spell
   * settings.
   */
  readonly caller: NamedCaller
}

export type Started =
  | { readonly id: string; readonly addresses: readonly string[]; readonly adopted: boolean }
  /** The peer ended before it was ready. `failure` is null for a normal exit. */
  | { readonly failure: Failure | null }

const SCRIPT_NEVER_JOINED = 'its script ended before it had joined; check that it reaches its Swarm there too'

/** The number of hex digits of the run id in a folder's name. */
const RUN_DIGITS = 12

export class HostAgent {
  readonly #base: string
  readonly #news: HostNews
  readonly #trees: Trees
  readonly #jobs: Jobs
  readonly #tunnel: Tunnel
  readonly #closing = new AbortController()
  #command: Command | null
  #server: Server | null = null
  #folders: readonly string[] = []
  #packed: Uint8Array = new Uint8Array()
  /** Settles when no copy is being written, and every requested process has been started and recorded. */
  #settled: Promise<unknown> = Promise.resolve()

  /**
   * `base` is the folder for the peers' data folders and the copied files. `command` says how to start Grapevine, and is null on a remote
   * host, where `install` derives the command from the copied files.
   */
  constructor(base: string, news: HostNews, command: Command | null = null) {
    this.#base = base
    this.#news = news
    this.#command = command
    this.#trees = new Trees(base)
    this.#jobs = new Jobs(base)
    this.#tunnel = new Tunnel(news.carry)
  }

  /** Facts about this host. `client` is the launcher's address as sshd sees it. */
  facts(): { readonly home: string; readonly cores: number; readonly client: string | null } {
    return { home: homeFolder(), cores: availableCores(), client: process.env.SSH_CONNECTION?.split(' ')[0] ?? null }
  }

  readonly dawnBuild = usableDawnBuild

  readonly versions = versionsIn

  readonly variableDigests = variableDigests

  /** Arranges for peers started from now on to survive the ssh logout. Resolves with what the user must still do for that, or null. */
  async surviveLogout(): Promise<string | null> {
    const { before, remedy } = await survival()
    this.#command = { ...this.#command!, before }
    return remedy
  }

  /** Announces the files of Grapevine and of the environment. Resolves with the digests of the files that this host lacks. */
  offer(grapevine: readonly TreeFile[], environment: readonly TreeFile[]): Promise<string[]> {
    return this.#track(this.#trees.offer([grapevine, environment]).catch(this.#cannotCopy))
  }

  /** Appends a chunk to the missing file that `offer` reported with this digest. */
  receive(digest: string, base64: string): void {
    this.#trees.receive(digest, base64)
  }

  /**
   * Installs the copied files, after checking that a peer with the settings `flags` can create its environment from them. Throws that
   * peer's error if the check fails. If `flags` is null, the check is skipped. The check and the peers get `variables` in their environment.
   */
  install(layout: Layout, flags: object | null, variables: Variables = {}): Promise<void> {
    return this.#track(this.#install(layout, flags, { ...process.env, ...variables, [FORWARDED_VARIABLE]: Object.keys(variables).join() }))
  }

  async #install(layout: Layout, flags: object | null, env: NodeJS.ProcessEnv): Promise<void> {
    const draft = commandIn(await this.#trees.assemble().catch(this.#cannotCopy), layout, env)
    if (flags !== null) await check(draft, await this.#trees.scratch('settings.json', JSON.stringify(flags)), this.#closing.signal)
    this.#command = commandIn(await this.#trees.commit().catch(this.#cannotCopy), layout, env)
  }

  /** The first of `addresses` that accepts a TCP connection from this host, or null if none does. */
  reach(addresses: readonly string[]): Promise<string | null> {
    return firstReachable(addresses)
  }

  /** Opens a loopback port that is tunnelled to the launcher, and resolves with its number. */
  async openTunnel(): Promise<number> {
    const server = createServer({ noDelay: true }, (socket) => this.#tunnel.add(socket))
    this.#server = server
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }

  /** Writes data from the launcher to one TCP connection of the ssh tunnel. A null `base64` closes that connection. */
  carry(connection: number, base64: string | null): void {
    this.#tunnel.take(connection, base64)
  }

  closeTunnel(): void {
    this.#server?.close()
    this.#tunnel.close()
  }

  /**
   * Starts one peer for each entry of `peers`, which holds their settings. `owner` is the folder of this launcher's peers on this host.
   * Peers that already run are left alone. The owner's other peers are stopped, and counted in `replaced`.
   */
  async start(
    owner: string,
    admission: Admission,
    peers: readonly object[],
    scripts: readonly ScriptPeer[] = [],
  ): Promise<{ readonly replaced: number; readonly peers: Started[] }> {
    const folders = this.#foldersOf(owner, admission.run, peers.length)
    this.#folders = folders
    const stopping = this.#stopAllExcept(owner, folders)
    const spawning = folders.map((folder, i) => stopping.then(() => ensurePeer(folder, this.#command!, admission, peers[i]!, scripts[i])))
    this.#track(Promise.allSettled(spawning))
    const started = spawning.map(async (spawned, i): Promise<Started> => {
      const peer = await spawned
      const status = await untilReady(folders[i]!, peer)
      if (status === null) return { failure: (await peer.ended) ?? (scripts[i] === undefined ? null : { cause: SCRIPT_NEVER_JOINED }) }
      void peer.ended.then((failure) => this.#news.ended(i, failure))
      return { id: status.peer, addresses: status.addresses, adopted: peer.adopted }
    })
    return { peers: await Promise.all(started), replaced: await stopping }
  }

  /**
   * Writes the file `name` into the data folder of each of a run's peers, whether or not they have started. A null `text` removes the file.
   */
  async store(owner: string, run: string, peers: number, name: string, text: string | null): Promise<void> {
    for (const folder of this.#foldersOf(owner, run, peers)) {
      const path = join(folder, name)
      if (text === null) await rm(path, { force: true })
      else {
        await mkdir(folder, { recursive: true, mode: 0o700 })
        await replaceWhole({ path, content: text })
      }
    }
  }

  #foldersOf(owner: string, run: string, length: number): string[] {
    return Array.from({ length }, (_, i) => join(this.#base, owner, `${run.slice(0, RUN_DIGITS)}-${i + 1}`))
  }

  /**
   * Makes a peer dial another peer at the first reachable address in `addresses`. `peer` is its index in the last call of `start`. Resolves
   * with whether any address was reachable.
   */
  async meet(peer: number, addresses: readonly string[]): Promise<boolean> {
    const address = await firstReachable(addresses)
    if (address !== null) await askDaemon(this.#folders[peer]!, 'meet', { address })
    return address !== null
  }

  /** The state of the peers of `run` in the launcher's folder `owner`, whether or not they are running, and this host's current time. */
  async peers(owner: string, run: string) {
    const peers = await peersIn(join(this.#base, owner), `${run.slice(0, RUN_DIGITS)}-`)
    return { peers, unixSeconds: Math.floor(Date.now() / 1_000) }
  }

  /** The merged ledgers of those peers, as `ledgerText` writes them. */
  ledger(owner: string, run: string): Promise<string> {
    return ledgerIn(join(this.#base, owner), `${run.slice(0, RUN_DIGITS)}-`, run)
  }

  /**
   * Loads a file of the peer in `folder` into memory, so that `chunk` reads a consistent copy while the peer keeps writing. Resolves with
   * its size in bytes.
   */
  async pack(folder: string, what: Packed): Promise<number> {
    this.#packed = await packed(folder, what)
    return this.#packed.length
  }

  /** One chunk of the file that `pack` loaded, in base64. */
  chunk(offset: number): string {
    return Buffer.from(this.#packed.subarray(offset, offset + CHUNK_BYTES)).toString('base64')
  }

  readonly log = logChunk

  /** The newest point of the curves of the peer in `folder`, or null if it has none. */
  async point(folder: string): Promise<Point | null> {
    return (await lastRecorded(folder)).point ?? null
  }

  /** Runs a job (jobs.ts), and resolves when its process has ended. */
  runJob(order: JobOrder): Promise<JobEnd> {
    return this.#jobs.run(this.#command!, order)
  }

  /** The steps that the job `id` has trained so far. */
  jobSteps(id: number): Promise<number> {
    return this.#jobs.steps(id)
  }

  /** One chunk of a file that the job `id` has left, in base64. */
  jobChunk(id: number, name: string, offset: number): Promise<string> {
    return this.#jobs.chunk(id, name, offset)
  }

  /** Ends the job `id` if it is running, and removes its temporary folder. */
  dropJob(id: number): Promise<void> {
    return this.#jobs.drop(id)
  }

  /** Stops all peers in the launcher's folder `owner`, and resolves with how many were running. */
  async stop(owner: string): Promise<number> {
    this.#closing.abort()
    await this.#settled
    return this.#stopAllExcept(owner, [])
  }

  /** Closes the tunnel, ends the jobs, and removes unfinished copies. The peers keep running. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.closeTunnel()
    await Promise.all([this.#settled, this.#jobs.close()])
    await this.#trees.discard()
  }

  #track<T>(work: Promise<T>): Promise<T> {
    this.#settled = Promise.allSettled([this.#settled, work])
    return work
  }

  async #stopAllExcept(owner: string, kept: readonly string[]): Promise<number> {
    const names = await readdir(join(this.#base, owner)).catch(() => [])
    const folders = names.map((name) => join(this.#base, owner, name)).filter((folder) => !kept.includes(folder))
    return (await Promise.all(folders.map(stopPeer))).filter(Boolean).length
  }

  readonly #cannotCopy = (error: NodeJS.ErrnoException): never => {
    throw error.code === undefined
      ? error
      : new Error(`cannot write to ${this.#base} (${error.code}); make room there, or make it writable`)
  }
}

function commandIn([grapevine, environment]: readonly string[], layout: Layout, env: NodeJS.ProcessEnv): Command {
  const { cwd, importRoots, uncopied = [], caller } = layout
  const { PYTHONPATH } = env
  const program = join(grapevine!, 'lib/cli/grapevine.cjs')
  // A custom training loop imports the Python package that the launcher sent. That package starts its daemon with the command in the
  // environment variable GRAPEVINE.
  const own = [...(caller === 'loop' ? [join(grapevine!, 'lib/python')] : []), ...importRoots.map((root) => resolve(environment!, root))]
  const roots = [...own, ...(PYTHONPATH ? [PYTHONPATH] : [])]
  const GRAPEVINE = [process.execPath, program].map((word) => JSON.stringify(word)).join(' ')
  mkdirSync(resolve(environment!, cwd), { recursive: true })
  const lacking = { [UNCOPIED_VARIABLE]: JSON.stringify(uncopied.map((name) => resolve(realpathSync(environment!), name))) }
  return {
    program,
    cwd: resolve(environment!, cwd),
    env: { ...env, ...lacking, GRAPEVINE, [CALLER_VARIABLE]: caller, ...(roots.length === 0 ? {} : { PYTHONPATH: roots.join(delimiter) }) },
  }
}

/** Checks the environment with `join --dry-run`, which creates and resets it and dials nobody. */
function check({ program, cwd, env }: Command, settings: string, signal: AbortSignal): Promise<void> {
  const words = [program, 'join', '127.0.0.1:1', '--config', settings, '--dry-run']
  const notes = dirname(settings)
  return new Promise((done, fail) => {
    execFile(
      process.execPath,
      words,
      { cwd, env: { ...env, [NOTES_VARIABLE]: notes }, signal, windowsHide: true, maxBuffer: Number.POSITIVE_INFINITY },
      (error, _, stderr) => {
        const said = /^grapevine(?: failed)?: (.*)/m.exec(stderr)?.[1] ?? (stderr.trim().split('\n').at(-1) || error?.message)
        if (error === null) done()
        else fail(new Error([said, ...(tracebackFor(notes, String(said))?.split('\n') ?? [])].join('\n  ')))
      },
    )
  })
}
