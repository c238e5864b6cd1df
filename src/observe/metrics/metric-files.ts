/**
 * Writes a run's metrics as TensorBoard event files and CSV, with one row per `stats` event (every two seconds). Every start creates new
 * files. A write failure is reported once, and training continues. The encoders are loaded on first use, so that a start does not wait for them.
 */
import type { Storage } from '../../ports/storage.ts'
import { messageOf } from '../../util/errors.ts'
import { MixMeans } from '../dashboard/history.ts'
import type { PeerEvent } from '../events.ts'
import type { MetricFile } from './kinds.ts'

export interface MetricFilesOptions {
  readonly kinds: readonly MetricFile[]
  /** The name of the run's folder in `metrics`. TensorBoard draws all event files of a folder as one curve. */
  readonly run: string
  /** The data folder. */
  readonly storage: Pick<Storage, 'read' | 'write' | 'append'>
  readonly unixSeconds: () => number
  /** Named training statistics of the last update. */
  readonly statistics: () => Readonly<Record<string, number>>
  readonly failed: (message: string) => void
}

/** The columns that each row has besides the training statistics. Their names make them sort next to those statistics in TensorBoard. */
export const COLUMNS = {
  'time/steps': 'Environment steps of this peer; the step of every scalar.',
  'time/updates': 'Optimiser steps of this peer.',
  'time/episodes': 'Completed training episodes of this peer.',
  'time/steps_per_second': 'Environment steps per second of this peer, over the last two seconds.',
  'rollout/return_mean': 'Mean raw return of the last 100 training episodes of this peer.',
  'swarm/peers': 'Other peers alive.',
  'swarm/consensus_distance': 'Estimated distance of the replicas from their mean, divided by the norm of the mean.',
  'swarm/staleness_updates': 'Mean staleness of the snapshots averaged since the previous row, in updates of their sender.',
  'swarm/staleness_ms': 'Mean age of the snapshots averaged since the previous row, in milliseconds.',
  'network/bytes_in': 'Bytes received so far.',
  'network/bytes_out': 'Bytes sent so far.',
} as const

type Line = Readonly<Record<keyof typeof COLUMNS, number | null>>

/** Writes the files. Pass every event of the peer to `take`. */
export class MetricFiles {
  readonly #options: MetricFilesOptions
  readonly #mixes = new MixMeans()
  readonly #startedAt: number
  /** Columns of the CSV file. */
  #header: readonly string[] = []
  #writing = Promise.resolve()
  #begun = false
  #broken = false

  constructor(options: MetricFilesOptions) {
    this.#options = options
    this.#startedAt = options.unixSeconds()
  }

  take(event: PeerEvent): void {
    if (event.event === 'mix') this.#mixes.add(event)
    if (event.event !== 'stats') return
    const { staleness, stalenessMs } = this.#mixes.take()
    const line: Line = {
      'time/steps': event.steps,
      'time/updates': event.updates,
      'time/episodes': event.episodes,
      'time/steps_per_second': event.stepsPerSecond,
      'rollout/return_mean': event.returnMean,
      'swarm/peers': event.peers,
      'swarm/consensus_distance': event.consensusDistance,
      'swarm/staleness_updates': staleness,
      'swarm/staleness_ms': stalenessMs,
      'network/bytes_in': event.bytesIn,
      'network/bytes_out': event.bytesOut,
    }
    const statistics = this.#options.statistics()
    if (this.#options.kinds.includes('tensorboard')) this.#writeScalars(line, statistics)
    // Wait for the first update, because the names of the statistics' columns are not known before it.
    if (this.#options.kinds.includes('csv') && event.updates > 0) this.#writeRow(line, statistics)
  }

  /** Resolves when all pending writes have finished or failed. */
  written(): Promise<void> {
    return this.#writing
  }

  #writeScalars(line: Line, statistics: Readonly<Record<string, number>>): void {
    const { storage, unixSeconds } = this.#options
    const nowSeconds = unixSeconds()
    const name = `metrics/${this.#options.run}/events.out.tfevents.${this.#startedAt}.grapevine`
    const known = Object.entries(line).filter((entry): entry is [string, number] => entry[1] !== null)
    const values = { ...Object.fromEntries(known), ...statistics }
    this.#inTurn(async () => {
      const { fileHeader, scalars } = await import('./tensorboard.ts')
      if (!this.#begun) await storage.append(name, fileHeader(nowSeconds))
      this.#begun = true
      await storage.append(name, scalars(nowSeconds, line['time/steps'] ?? 0, values))
    })
  }

  #writeRow(line: Line, statistics: Readonly<Record<string, number>>): void {
    const { storage, unixSeconds } = this.#options
    const name = `metrics/${this.#options.run}/metrics-${this.#startedAt}.csv`
    const values: Readonly<Record<string, number | null>> = { unix_seconds: unixSeconds(), ...line, ...statistics }
    this.#inTurn(async () => {
      const { csvLine } = await import('../../util/csv.ts')
      const added = Object.keys(values).filter((column) => !this.#header.includes(column))
      if (added.length > 0) await this.#addColumns(name, added)
      await storage.append(name, new TextEncoder().encode(csvLine(this.#header.map((column) => values[column] ?? ''))))
    })
  }

  /**
   * Rewrites the CSV file with more columns, which are empty in the earlier rows. Some statistics appear late, such as the success rate
   * after the first episode.
   */
  async #addColumns(name: string, added: readonly string[]): Promise<void> {
    const { storage } = this.#options
    const { csvLine } = await import('../../util/csv.ts')
    const header = [...this.#header, ...added]
    const [, ...rows] = new TextDecoder().decode((await storage.read(name)) ?? undefined).split('\n')
    const widened = rows.filter((row) => row !== '').map((row) => `${row}${','.repeat(added.length)}\n`)
    await storage.write(name, new TextEncoder().encode(csvLine(header) + widened.join('')))
    this.#header = header
  }

  #inTurn(write: () => Promise<void>): void {
    this.#writing = this.#writing.then(write).catch((error: unknown) => {
      if (this.#broken) return
      this.#broken = true
      this.#options.failed(`Metrics cannot be written (${messageOf(error)}); training continues without them.`)
    })
  }
}
