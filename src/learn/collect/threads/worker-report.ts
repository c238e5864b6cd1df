/**
 * What an A3C worker thread reports to its learner: counters, statistics, and finished episodes in a ring buffer. There is one writer and
 * one reader. A full ring makes the worker wait until the learner has read it.
 *
 * Layout: doubles for the counters in the order of COUNTERS, then a return and a length per ring slot; two words for the episodes written
 * and read; then a table with each slot's info.
 */

import { InfoTable, infoTableBytes } from '../../../envs/contract/infos/table.ts'
import { type FinalInfo, RunningEpisodes } from '../../../envs/contract/running-episodes.ts'
import type { TeamStep } from '../../../envs/contract/types.ts'
import type { EpisodeInfo } from '../../../ports/info.ts'
import { EPISODES_AHEAD } from '../../limits.ts'
import type { EpisodeRecord } from '../collector.ts'
import { Signs } from '../signs.ts'
import { waitWhile } from './waiting.ts'

/** The thread's environment steps, updates and skipped updates; the non-finite terms of the last skipped one; and its latest statistics. */
const COUNTERS = [
  'steps',
  'updates',
  'bad',
  'badTerms',
  'policyLoss',
  'valueLoss',
  'entropy',
  'gradientNorm',
  'explainedVariance',
  'policyLag',
  'policyLagMax',
  'atBounds',
] as const
const DOUBLES = COUNTERS.length + 2 * EPISODES_AHEAD
const WRITTEN = 0
const READ = 1
const INFOS_AT = DOUBLES * Float64Array.BYTES_PER_ELEMENT + 2 * Int32Array.BYTES_PER_ELEMENT

type Counter = (typeof COUNTERS)[number]

export function reportBuffer(): SharedArrayBuffer {
  return new SharedArrayBuffer(INFOS_AT + infoTableBytes(EPISODES_AHEAD))
}

export class WorkerReport {
  readonly #doubles: Float64Array
  readonly #words: Int32Array
  readonly #infos: InfoTable

  constructor(buffer: SharedArrayBuffer) {
    this.#doubles = new Float64Array(buffer, 0, DOUBLES)
    this.#words = new Int32Array(buffer, DOUBLES * Float64Array.BYTES_PER_ELEMENT, 2)
    this.#infos = new InfoTable(EPISODES_AHEAD, buffer, INFOS_AT)
  }

  /** Not atomic. There is only one writer, so a reader misses at most the latest change. */
  get(counter: Counter): number {
    return this.#doubles[COUNTERS.indexOf(counter)]!
  }

  set(counter: Counter, value: number): void {
    this.#doubles[COUNTERS.indexOf(counter)] = value
  }

  add(counter: Counter, value: number): void {
    this.#doubles[COUNTERS.indexOf(counter)]! += value
  }

  /** For the worker: adds a finished episode. If the ring is full, waits briefly and returns false. */
  push(episodeReturn: number, length: number, info?: EpisodeInfo): boolean {
    const written = Atomics.load(this.#words, WRITTEN)
    const read = Atomics.load(this.#words, READ)
    if (((written - read) | 0) >= EPISODES_AHEAD) {
      waitWhile(this.#words, READ, read)
      return false
    }
    const at = COUNTERS.length + 2 * place(written)
    this.#doubles[at] = episodeReturn
    this.#doubles[at + 1] = length
    this.#infos.set(place(written), info)
    Atomics.store(this.#words, WRITTEN, (written + 1) | 0)
    return true
  }

  /** For the learner: passes all unread episodes to `take`. */
  drain(take: (episodeReturn: number, length: number, info?: EpisodeInfo) => void): void {
    let read = Atomics.load(this.#words, READ)
    const written = Atomics.load(this.#words, WRITTEN)
    for (; read !== written; read = (read + 1) | 0) {
      const at = COUNTERS.length + 2 * place(read)
      take(this.#doubles[at]!, this.#doubles[at + 1]!, this.#infos.get(place(read)))
    }
    Atomics.store(this.#words, READ, read)
    Atomics.notify(this.#words, READ)
  }
}

/** Counts the episodes of one worker and reports them as they finish. */
export class ReportedEpisodes implements EpisodeRecord {
  readonly signs = new Signs()
  readonly #report: WorkerReport
  readonly #running: RunningEpisodes

  constructor(environments: number, report: WorkerReport, stopped: () => boolean) {
    this.#report = report
    this.#running = new RunningEpisodes(environments, (_, episodeReturn, length, info) => {
      while (!report.push(episodeReturn, length, info)) if (stopped()) return
    })
  }

  record(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep, finalInfo?: FinalInfo): void {
    this.#report.add('steps', rewards.length)
    this.#running.add(rewards, terminated, truncated, team, finalInfo)
  }
}

/** Counters wrap at 32 bits; EPISODES_AHEAD divides 2^32. */
function place(count: number): number {
  return (count >>> 0) % EPISODES_AHEAD
}
