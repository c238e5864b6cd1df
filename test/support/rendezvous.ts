/** One command started several times with --rendezvous, for its test and the fault bench. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { TestDaemon } from './daemon.ts'

/** Generous: the machines that run this are slow and busy. */
const DEADLINE_MS = 90_000

/** The processes of one job, which share a data folder. */
export class Job {
  readonly dataDir = mkdtempSync(join(tmpdir(), 'grapevine-job-'))
  readonly #daemons: TestDaemon[] = []

  /** Starts a peer after each of `delaysMs`, all with the same words, and waits until each sees all others. */
  start(words: readonly string[], delaysMs: readonly number[]) {
    return Promise.all(
      delaysMs.map(async (delayMs) => {
        if (delayMs > 0) await sleep(delayMs)
        const daemon = TestDaemon.spawn({ after: () => undefined }, words, { dataDir: this.dataDir, stepsPerSecond: 500 })
        this.#daemons.push(daemon)
        const { run, peer, addresses } = await daemon.event('listening', DEADLINE_MS)
        await daemon.event('stats', DEADLINE_MS, ({ peers }) => peers === delaysMs.length - 1)
        return { daemon, run, peer, addresses }
      }),
    )
  }

  /** Its message, from the first process that gives it. */
  async warning(code: string): Promise<string> {
    return (await Promise.any(this.#daemons.map((daemon) => daemon.event('warning', DEADLINE_MS, (event) => event.code === code)))).message
  }

  /** As a scheduler ends a job. */
  async stop(): Promise<void> {
    for (const daemon of this.#daemons) daemon.signal('SIGTERM')
    await Promise.all(this.#daemons.splice(0).map(({ ended }) => ended))
  }

  async remove(): Promise<void> {
    await Promise.all(this.#daemons.map((daemon) => daemon.kill()))
    rmSync(this.dataDir, { recursive: true, force: true })
  }
}
