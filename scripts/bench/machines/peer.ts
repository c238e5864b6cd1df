/** A daemon as a user starts it, in a data folder of its own, known by what it prints for a person. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { PeerStatus } from '../../../src/observe/events.ts'
import { askDaemon } from '../../../src/platform/node/control.ts'
import { residentBytes } from '../../../test/support/process-tree.ts'

const LAUNCHER = join(import.meta.dirname, '../../../src/cli/grapevine.cjs')

/** A daemon whose benchmark was killed ends by itself after this time. */
const ORPHAN_MINUTES = 15

export class BenchPeer {
  /** From its first step and from its start; absent: not yet. */
  solved: { readonly seconds: number; readonly commandSeconds: number } | undefined
  /** What it says that it uses. */
  machine = ''
  readonly dataDir = mkdtempSync(join(tmpdir(), 'grapevine-bench-'))
  readonly #child: ChildProcess
  readonly #ended: Promise<unknown>
  readonly #command = Promise.withResolvers<string>()

  /** `before`: what runs it, such as taskset. `launcher`: a script in the place of `grapevine`. */
  static start(flags: readonly string[], before: readonly string[] = [], launcher = LAUNCHER): BenchPeer {
    return new BenchPeer([...before, process.execPath, launcher, 'start', ...flags])
  }

  /** `command` goes to a shell as it is. */
  static paste(command: string, flags: readonly string[]): BenchPeer {
    return new BenchPeer(['sh', '-c', `exec ${command} "$@"`, 'sh', ...flags])
  }

  private constructor([program, ...words]: readonly string[]) {
    const beganMs = performance.now()
    const own = ['--data-dir', this.dataDir, '--no-http', '--until', `minutes=${ORPHAN_MINUTES}`]
    const child = spawn(program!, [...words, ...own], { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#child = child
    this.#ended = once(child, 'close').finally(() => this.#command.reject(new Error(`${words.join(' ')} ended before it trained.`)))
    let before = ''
    createInterface(child.stdout).on('line', (line) => {
      if (before === 'Paste this to join:') this.#command.resolve(line.trim())
      before = line
      this.machine = /^ {2}machine +(.*)/.exec(line)?.[1] ?? this.machine
      const [, minutes = 0, seconds] = /^solved .* in (?:(\d+) min )?([\d.]+) s/.exec(line) ?? []
      if (seconds === undefined) return
      this.solved = { seconds: 60 * Number(minutes) + Number(seconds), commandSeconds: (performance.now() - beganMs) / 1_000 }
    })
  }

  /** Resolves once it runs. */
  joinCommand(): Promise<string> {
    return this.#command.promise
  }

  async status(): Promise<PeerStatus> {
    return (await askDaemon(this.dataDir, 'status')) as PeerStatus
  }

  residentBytes(): number {
    return residentBytes(this.#child.pid!)
  }

  async stop(): Promise<void> {
    // A pasted command may begin with npm, which passes no signal on.
    await askDaemon(this.dataDir, 'stop').catch(() => this.#child.kill('SIGTERM'))
    await this.#ended
    rmSync(this.dataDir, { recursive: true, force: true })
  }
}
