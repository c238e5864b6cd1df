/**
 * Writes a run's record (its curves, events and statuses) into the data folder while the daemon runs, for `grapevine report`. Lines are
 * appended as things happen, and the file is rewritten compactly when it has grown. A write failure, such as a full disk, is reported once
 * and does not end the run; the whole record is written again with a later status. Nothing here rejects.
 */

import type { Past } from '../observe/dashboard/history.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { MAX_RECORD_GROWTH_BYTES, STATUS_EVERY_STATS } from '../observe/limits.ts'
import { type Life, type RecordedRun, RunRecord } from '../observe/reports/run-record.ts'
import { movesSearch } from '../observe/search/history.ts'
import type { Clock } from '../ports/clock.ts'
import type { Log } from '../ports/log.ts'
import type { Storage } from '../ports/storage.ts'
import { recordOf } from '../store/records.ts'
import { messageOf } from '../util/errors.ts'
import { addCurves, loadHostRecords, pastOf } from './host-records.ts'
import { MAX_EARLY_EVENTS } from './limits.ts'
import { decodeRecord, trainedSeconds } from './upgrade-record.ts'

export interface RecordKeeperOptions {
  readonly clock: Clock
  readonly warn: (code: string, message: string) => void
}

/** The data that a peer provides once it has a run. */
export interface RecordSource {
  readonly storage: Storage
  readonly run: RecordedRun
  readonly incarnation: number
  readonly steps: number
  status(): PeerStatus
  /** Calls the listener at least every second while the peer trains. The returned function unsubscribes. */
  onProgress(listener: (steps: number, returnMean: number | null) => void): () => void
  /** Named training statistics of the last update. */
  statistics(): Readonly<Record<string, number>>
}

export class RecordKeeper {
  /** The run's curves from before this start. */
  past: Past | undefined
  readonly #options: RecordKeeperOptions
  #startedAtMs = 0
  #storage: Storage | null = null
  /** The events that are buffered until the run is known, and null afterwards. */
  #early: { readonly event: PeerEvent; readonly atMs: number }[] | null = []
  #source: RecordSource | null = null
  #record = new RunRecord()
  #name = ''
  /** The seconds of uptime from earlier starts. */
  #earlierUptimeSeconds = 0
  #pending = ''
  #appendedBytes = 0
  #stats = 0
  /** True if the file is missing lines, so the next write must rewrite it completely. */
  #needsRewrite = false
  #hasWarned = false
  #writing: Promise<void> | null = null
  #unsubscribe: () => void = () => undefined

  constructor(options: RecordKeeperOptions) {
    this.#options = options
  }

  /** Loads and continues the run's record, or starts a new one. */
  async begin(source: RecordSource): Promise<void> {
    const { clock } = this.#options
    const { storage } = source
    this.#storage = storage
    this.#startedAtMs = clock.now()
    try {
      this.#name = await recordOf(storage, source.run.run)
      const bytes = await storage.read(this.#name)
      if (bytes !== null) this.#record = decodeRecord(bytes)
      const ofHosts = await loadHostRecords(storage, source.run.run)
      addCurves({ record: this.#record, clockAheadSeconds: 0 }, ofHosts)
      this.past = pastOf(this.#record, source.run.peer)
    } catch (error) {
      this.#failed(error)
    }
    this.#earlierUptimeSeconds = this.#record.seconds
    this.#source = source
    const life: Life = {
      seconds: this.#earlierUptimeSeconds,
      unixSeconds: clock.unixSeconds(),
      incarnation: source.incarnation,
      steps: source.steps,
    }
    this.#record.begin(source.run, life)
    this.#needsRewrite = true
    const early = this.#early ?? []
    this.#early = null
    for (const { event, atMs } of early) this.#take(event, this.#secondsAt(atMs))
    this.#unsubscribe = source.onProgress((steps, returnMean) => {
      this.#pending += this.#record.takeReturn(this.#secondsAt(clock.now()), steps, returnMean, () => source.statistics())
    })
    this.#write()
  }

  /** The seconds for which the run had trained before this start, if the record tells them. */
  earlierSeconds(isCreator: boolean): number | undefined {
    return trainedSeconds(this.#record, this.#earlierUptimeSeconds, isCreator)
  }

  take(event: PeerEvent): void {
    const nowMs = this.#options.clock.now()
    if (this.#early === null) this.#take(event, this.#secondsAt(nowMs))
    else if (this.#early.length < MAX_EARLY_EVENTS) this.#early.push({ event, atMs: nowMs })
  }

  /** Wraps `log` so that its warnings and errors are recorded too. */
  following(log: Log): Log {
    const recorded =
      (level: 'warn' | 'error'): Log['warn'] =>
      (message, fields) => {
        log[level](message, fields)
        const cause = fields?.error ?? fields?.message
        this.take({ event: 'warning', code: 'log', message: cause === undefined ? message : `${message}: ${cause}` })
      }
    return { debug: log.debug.bind(log), info: log.info.bind(log), warn: recorded('warn'), error: recorded('error') }
  }

  /** Records the stop reason (null if unknown) and the final status. Resolves when they are written or the write has failed. */
  async end(reason: string | null): Promise<void> {
    const source = this.#source
    if (source === null) return
    this.#unsubscribe()
    const status = source.status()
    if (reason !== null) this.take({ event: 'stopped', reason, steps: status.steps })
    const seconds = this.#secondsAt(this.#options.clock.now())
    this.#pending +=
      this.#record.takeSearch(status, seconds) + this.#record.takePeers(status.peers, seconds) + this.#record.takeStatus(status, seconds)
    this.#source = null
    await this.flush()
  }

  /** Writes the events that came after `end`, such as warnings while the daemon shuts down. */
  async flush(): Promise<void> {
    if (this.#storage === null) return
    await this.#writing
    this.#write()
    await this.#writing
  }

  #secondsAt(nowMs: number): number {
    return Math.round(this.#earlierUptimeSeconds * 1_000 + Math.max(0, nowMs - this.#startedAtMs)) / 1_000
  }

  #take(event: PeerEvent, seconds: number): void {
    const source = this.#source
    if (source === null && event.event !== 'warning' && event.event !== 'error') return
    this.#pending += this.#record.take(event, seconds, () => source?.statistics() ?? {})
    if (source === null || !movesSearch(event)) return
    const status = source.status()
    this.#pending += this.#record.takeSearch(status, seconds)
    if (event.event !== 'stats') return
    this.#pending += this.#record.takePeers(status.peers, seconds)
    const isStatusDue = this.#stats++ % STATUS_EVERY_STATS === 0
    if (isStatusDue) this.#pending += this.#record.takeStatus(status, seconds)
    // After a failed write, retry only when a status is recorded.
    if (!this.#needsRewrite || isStatusDue) this.#write()
  }

  /** Starts a write unless one is in progress. Lines that arrive meanwhile go out with the next write. */
  #write(): void {
    if (this.#writing !== null) return
    const whole = this.#needsRewrite || this.#appendedBytes > MAX_RECORD_GROWTH_BYTES
    const text = whole ? this.#record.lines() : this.#pending
    this.#pending = ''
    if (text === '') return
    this.#writing = this.#put(new TextEncoder().encode(text), whole).finally(() => {
      this.#writing = null
    })
  }

  async #put(bytes: Uint8Array, whole: boolean): Promise<void> {
    const storage = this.#storage!
    try {
      if (whole) await storage.write(this.#name, bytes)
      else await storage.append(this.#name, bytes)
      this.#appendedBytes = whole ? 0 : this.#appendedBytes + bytes.length
      this.#needsRewrite = false
      this.#hasWarned = false
    } catch (error) {
      this.#needsRewrite = true
      this.#failed(error)
    }
  }

  #failed(error: unknown): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const reason = messageOf(error)
    const next = this.#source === null ? '' : '; training continues, and it is tried again'
    this.#options.warn('record_failed', `What grapevine report shows of this run could not be written${next}. ${reason}`)
  }
}
