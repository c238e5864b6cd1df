/** Real daemons on loopback, started as a user starts them: joiners paste the command that the creator prints. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { PeerStatus } from '../../../src/observe/events.ts'
import { askDaemon } from '../../../src/platform/node/control.ts'
import type { Run } from '../runner/study.ts'
import { LAUNCHER, wordsOf } from './command.ts'
import { descendants } from './cpu.ts'

/** A daemon whose benchmark was killed ends by itself after this time, unless it has a budget of its own. */
const ORPHAN_MINUTES = 15

/** More processes that start at once on two cores miss the deadline for their first answer. */
const JOINING_AT_ONCE = 3

/** Settings of a machine, which joiners need too. */
const LOCAL = /^--set=(maxStepsPerSecond|minPeriodMs|env\.python|env\.processes)=/

export interface DaemonRun extends Run<'env' | 'peers' | 'flags'> {
  /** What each daemon's command begins with. */
  readonly prefixes?: readonly (readonly string[])[]
  /** What it ends with. */
  readonly suffixes?: readonly (readonly string[])[]
  /** A script that the creator runs in the place of `grapevine`. */
  readonly launcher?: string
  /** The program that runs `launcher`. The default is Node. */
  readonly interpreter?: string
  /** A script that the others run, in the place of the one in the printed command. */
  readonly joiner?: string
  /** With false, each peer trains from its own start, and does not wait for the others. */
  readonly waits?: false
  /** If given, the others join this address in place of the printed invite token, and so are guests. */
  readonly address?: string
}

/** Calls `use` once all run, the creator first, and stops them afterwards. By default they begin to train together. */
export async function withDaemons<T>(run: DaemonRun, use: (all: [Daemon, ...Daemon[]]) => Promise<T>): Promise<T> {
  const { env, peers, seed, flags, prefixes = [], suffixes = [], launcher = LAUNCHER, waits = true } = run
  let started = 0
  const start = (...command: string[]) =>
    new Daemon([...(prefixes[started] ?? []), ...command, ...(suffixes[started++] ?? []), `--wait-for-peers=${waits ? peers - 1 : 0}`])
  const words = wordsOf({ env, seed: String(seed), ...flags })
  const all: [Daemon, ...Daemon[]] = [start(run.interpreter ?? process.execPath, launcher, 'start', ...words)]
  try {
    const printed = (await all[0].joinCommand()).replace(/(?<= join )\S+/, (token) => run.address ?? token)
    const command = run.joiner ? printed.replace(/^.*? join /, `"${process.execPath}" "${run.joiner}" join `) : printed
    while (all.length < peers) {
      await all.at(-JOINING_AT_ONCE)?.joinCommand()
      all.push(start('sh', '-c', `exec ${command} "$@"`, 'sh', ...words.filter((word) => LOCAL.test(word))))
    }
    await Promise.all(all.map((daemon) => daemon.joinCommand()))
    return await use(all)
  } finally {
    await Promise.all(all.map((daemon) => daemon.stop()))
  }
}

export class Daemon {
  readonly dataDir: string
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown>
  readonly #command = Promise.withResolvers<string>()

  constructor(command: readonly string[], dataDir = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))) {
    this.dataDir = dataDir
    const [program, ...words] = command
    const until = words.some((word) => word.startsWith('--until=')) ? [] : ['--until', `minutes=${ORPHAN_MINUTES}`]
    const own = ['--data-dir', this.dataDir, '--no-http', ...until]
    const child = spawn(program!, [...words, ...own], { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#child = child
    this.#ended = once(child, 'close').finally(() => this.#command.reject(new Error(`${words.join(' ')} ended before it trained.`)))
    this.#command.promise.catch(() => undefined)
    let before = ''
    createInterface(child.stdout).on('line', (line) => {
      if (before === 'Paste this to join:') this.#command.resolve(line.trim())
      before = line
    })
  }

  get pid(): number {
    return this.#child.pid!
  }

  /** Resolves once it runs. */
  joinCommand(): Promise<string> {
    return this.#command.promise
  }

  async status(): Promise<PeerStatus> {
    return (await askDaemon(this.dataDir, 'status')) as PeerStatus
  }

  signal(name: NodeJS.Signals): void {
    for (const pid of [this.#child.pid!, ...descendants(this.#child.pid)]) process.kill(pid, name)
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.#ended
  }

  async stop(): Promise<void> {
    // A pasted command may begin with npm, which passes no signal on.
    await askDaemon(this.dataDir, 'stop').catch(() => this.#child.kill('SIGTERM'))
    await this.#ended
    rmSync(this.dataDir, { recursive: true, force: true })
  }
}
