/**
 * The history of a run that a peer keeps in its data folder for reports. It spans all starts ("lives") of the daemon in that run, in
 * constant memory: full curves lose every second point, and lists keep their latest entries.
 *
 * On disk, a record is lines of JSON, and each appended line describes one thing that happened. `lines()` writes the whole record in
 * compact form, which stays below MAX_RECORD_BYTES. Reading skips and counts invalid lines, because a crash may have cut a line short.
 */

import { parsedJson } from '../../util/json.ts'
import { keep, Mean, MixMeans, type Point, pointOf } from '../dashboard/history.ts'
import { isSnapshotMix, type PeerEvent, type PeerStatus } from '../events.ts'
import {
  MAX_EARLY_STATISTICS,
  MAX_POINTS,
  MAX_RECORD_BYTES,
  MAX_RECORDED_EVALUATIONS,
  MAX_RECORDED_EVENTS,
  MAX_RECORDED_LIVES,
  MAX_RECORDED_MIXES,
  MAX_RECORDED_PEERS,
  MAX_RECORDED_TEXT,
} from '../limits.ts'
import { SearchHistory } from '../search/history.ts'
import { Spaced } from '../spaced.ts'
import { PeerCurves } from './peer-curves.ts'
import { type RecordLine, recordLine } from './record-line.ts'
import { upgradeRecordLine } from './upgrade-record.ts'

/** One start of the daemon. Times in the record are seconds of uptime, summed over all starts. */
export interface Life {
  readonly seconds: number
  readonly unixSeconds: number
  readonly incarnation: number
  /** Environment steps of this peer at the start. */
  readonly steps: number
}

/** The run's description at the daemon's last start, as plain JSON without secrets. */
export interface RecordedRun {
  readonly peer: string
  readonly run: string
  /** The version of Grapevine. */
  readonly version: string
  readonly manifest: unknown
  readonly settings: unknown
}

export interface RecordedPoint extends Point {
  /** How often other peers' weights were averaged in since the previous point. `mixDistance` is their mean relative distance from ours. */
  readonly mixes: number
  readonly mixDistance: number | null
  /** The steps of all known peers. Absent if the `stats` event had no total. */
  readonly swarmSteps?: number | undefined
}

/** A point of the return curve. At first there are ten a second, because a small environment can be learned between two `stats` events. */
export interface RecordedReturn {
  readonly seconds: number
  readonly steps: number
  /** The mean return of the last 100 training episodes. */
  readonly returnMean: number
  /** The training statistics, which only the first points have. */
  readonly statistics?: Readonly<Record<string, number | null>> | undefined
}

export interface Recorded<Event = PeerEvent> {
  readonly seconds: number
  readonly event: Event
}

type Named<Name extends PeerEvent['event']> = Extract<PeerEvent, { event: Name }>

/**
 * A recorded status. It lists only the peers that were averaged with most often, and adds the total number of known peers and the latest
 * `mix` events.
 */
export interface RecordedStatus {
  readonly seconds: number
  readonly status: PeerStatus
  readonly peersKnown: number
  readonly mixes: readonly Recorded<Named<'mix'>>[]
}

/** Membership events, problems and outcomes have separate lists, so that a flood of one kind does not push out the others. */
const SWARM: readonly PeerEvent['event'][] = ['joined', 'caught_up', 'served', 'peer']
const TROUBLE: readonly PeerEvent['event'][] = ['warning', 'error', 'refused']
const OUTCOMES: readonly PeerEvent['event'][] = ['solved', 'summary', 'stopped']

export class RunRecord {
  readonly curves = new Spaced<RecordedPoint>(MAX_POINTS)
  readonly returns = new Spaced<RecordedReturn>(MAX_POINTS)
  readonly peers = new PeerCurves()
  readonly search = new SearchHistory()
  readonly evaluations = new Spaced<Recorded<Named<'evaluation'>>>(MAX_RECORDED_EVALUATIONS)
  readonly swarm: Recorded[] = []
  readonly trouble: Recorded[] = []
  readonly outcomes: Recorded[] = []
  readonly lives: Life[] = []
  run: RecordedRun | null = null
  lastStatus: RecordedStatus | null = null
  /** Lines that could not be understood. */
  damaged = 0
  readonly #mixes: Recorded<Named<'mix'>>[] = []
  /** The mean staleness of the other peers' weights that were averaged in since the last point. */
  readonly #mixMeans = new MixMeans()
  #distances = new Mean()
  #mixCount = 0

  /** Reads a record file. If it exceeds MAX_RECORD_BYTES, which no daemon writes, only its end is read. */
  static decode(bytes: Uint8Array): RunRecord {
    return RunRecord.parse(new TextDecoder().decode(bytes.subarray(-MAX_RECORD_BYTES)))
  }

  /** The record in `text`, as far as it can be read. */
  static parse(text: string): RunRecord {
    const record = new RunRecord()
    for (const row of text.split('\n')) if (row !== '') record.#read(row)
    return record
  }

  /** The total uptime so far in seconds, over all starts. */
  get seconds(): number {
    return Math.max(
      0,
      ...[this.curves.points.at(-1), this.lives.at(-1), this.lastStatus, this.outcomes.at(-1), this.peers].map((at) => at?.seconds ?? 0),
    )
  }

  /** Records a start of the daemon. The new entries reach the file with the next `lines()`. */
  begin(run: RecordedRun, life: Life): void {
    this.#add({ kind: 'run', ...run })
    this.#add({ kind: 'life', ...life })
  }

  /**
   * Records an event at `seconds`. `statistics` supplies the training statistics for a `stats` event. Returns the line to append, or an
   * empty string.
   */
  take(event: PeerEvent, seconds: number, statistics: () => Readonly<Record<string, number>>): string {
    switch (event.event) {
      case 'stats':
        return this.#takePoint(event, seconds, statistics())
      case 'mix':
        this.#mixCount++
        this.#mixMeans.add(event)
        if (isSnapshotMix(event)) this.#distances.add(event.distance)
        keep(this.#mixes, { seconds, event }, MAX_RECORDED_MIXES)
        return ''
      case 'warning':
      case 'error':
        return this.#add({ kind: 'event', seconds, event: { ...event, message: event.message.slice(0, MAX_RECORDED_TEXT) } })
      case 'host':
        return event.state === 'failed' || event.state === 'disconnected'
          ? this.take(
              { event: 'warning', code: `host_${event.state}`, message: `Host ${event.host}: ${event.message}` },
              seconds,
              statistics,
            )
          : ''
      case 'listening':
      case 'awake':
      case 'note':
      case 'cloned':
      case 'checkpoint':
      case 'score':
      case 'copy':
        return ''
      default:
        return this.#add({ kind: 'event', seconds, event })
    }
  }

  /** Records the mean return, which is null until an episode has ended. Returns the line to append, or an empty string. */
  takeReturn(seconds: number, steps: number, returnMean: number | null, statistics?: () => Readonly<Record<string, number>>): string {
    if (returnMean === null || !this.returns.wants(seconds)) return ''
    const early = statistics !== undefined && this.returns.points.length < MAX_EARLY_STATISTICS ? { statistics: statistics() } : {}
    return this.#add({ kind: 'return', seconds, steps, returnMean, ...early })
  }

  /** Records the returns of the other peers. Returns the lines to append. */
  takePeers(peers: PeerStatus['peers'], seconds: number): string {
    return this.peers
      .news(peers, seconds)
      .map((curve) => this.#add({ kind: 'peer', ...curve }))
      .join('')
  }

  /** Records what is new in a hyperparameter search. Returns the line to append, or an empty string. */
  takeSearch(status: PeerStatus, seconds: number): string {
    const news = this.search.take(status, seconds)
    return news === null ? '' : this.#text({ kind: 'search', ...news })
  }

  /** Records the peer's current status, listing only the peers that it has averaged with most often. Returns the line to append. */
  takeStatus({ search: _, ...status }: PeerStatus, seconds: number): string {
    const peers = [...status.peers].sort((a, b) => b.mixes - a.mixes || b.refused - a.refused).slice(0, MAX_RECORDED_PEERS)
    // The ledger has the run's peers, so the record does not repeat them in each status.
    const wholeRun = status.wholeRun && { wholeRun: { ...status.wholeRun, peers: [] } }
    return this.#add({
      kind: 'standing',
      seconds,
      peersKnown: status.peers.length,
      status: { ...status, ...wholeRun, peers },
      mixes: this.#mixes,
    })
  }

  /** The whole record as lines of JSON. */
  lines(): string {
    const events = [...this.swarm, ...this.trouble, ...this.outcomes, ...this.evaluations.points]
    const search = this.search.all
    return [
      ...(this.run === null ? [] : [{ kind: 'run', ...this.run }]),
      ...this.lives.map((life) => ({ kind: 'life', ...life })),
      ...this.returns.points.map((point) => ({ kind: 'return', ...point })),
      ...this.curves.points.map((point) => ({ kind: 'point', ...point })),
      ...this.peers.all.map((curve) => ({ kind: 'peer', ...curve })),
      ...(search === null ? [] : [{ kind: 'search', ...search }]),
      ...events.map((recorded) => ({ kind: 'event', ...recorded })),
      ...(this.lastStatus === null ? [] : [{ kind: 'standing', ...this.lastStatus }]),
    ]
      .map((value) => this.#text(value))
      .join('')
  }

  #takePoint(event: Named<'stats'>, seconds: number, statistics: Readonly<Record<string, number>>): string {
    if (!this.curves.wants(seconds)) return ''
    const [mixes, mixDistance] = [this.#mixCount, this.#distances.value]
    this.#mixCount = 0
    this.#distances = new Mean()
    return this.#add({
      kind: 'point',
      ...pointOf(event, seconds, this.#mixMeans.take(), statistics),
      mixes,
      mixDistance,
      ...(event.swarm && { swarmSteps: event.swarm.steps }),
    })
  }

  /** Applies an entry to the record, and returns its line. */
  #add(value: { readonly kind: string; readonly [name: string]: unknown }): string {
    this.#apply(value as RecordLine)
    return this.#text(value)
  }

  #text(value: unknown): string {
    return `${JSON.stringify(value)}\n`
  }

  #read(row: string): void {
    const parsed = recordLine.safeParse(parsedJson(row))
    if (!parsed.success) this.damaged++
    const line = parsed.success ? upgradeRecordLine(parsed.data) : null
    if (line !== null) this.#apply(line)
  }

  #apply(line: RecordLine): void {
    if (line.kind === 'run') this.run = withoutKind(line)
    else if (line.kind === 'life') keep(this.lives, withoutKind(line), MAX_RECORDED_LIVES)
    else if (line.kind === 'point') this.curves.add(withoutKind(line) as unknown as RecordedPoint)
    else if (line.kind === 'return') this.returns.add(withoutKind(line))
    else if (line.kind === 'standing') this.lastStatus = withoutKind(line) as unknown as RecordedStatus
    else if (line.kind === 'peer') this.peers.add(line)
    else if (line.kind === 'search') this.search.add(line)
    else this.#storeEvent(line as unknown as Recorded)
  }

  #storeEvent(recorded: Recorded): void {
    const { event } = recorded
    if (event.event === 'evaluation') this.evaluations.add({ ...recorded, event })
    else if (SWARM.includes(event.event)) keep(this.swarm, recorded, MAX_RECORDED_EVENTS)
    else if (TROUBLE.includes(event.event)) keepTrouble(this.trouble, recorded)
    else if (OUTCOMES.includes(event.event)) keep(this.outcomes, recorded, MAX_RECORDED_EVENTS)
    else this.damaged++
  }
}

/**
 * Appends a problem. A full list drops the oldest entry of its most frequent kind, so a flood of refusals or of one warning does not push
 * out other warnings.
 */
function keepTrouble(trouble: Recorded[], recorded: Recorded): void {
  trouble.push(recorded)
  if (trouble.length <= MAX_RECORDED_EVENTS) return
  const kinds = Map.groupBy(trouble, ({ event }) => (event.event === 'warning' ? event.code : event.event))
  const most = [...kinds.values()].reduce((a, b) => (b.length > a.length ? b : a))
  trouble.splice(trouble.indexOf(most[0]!), 1)
}

function withoutKind<Line extends RecordLine>({ kind: _, ...content }: Line): Omit<Line, 'kind'> {
  return content
}
