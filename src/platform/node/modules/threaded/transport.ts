/**
 * The transport to worker threads, each of which imports an environment module and steps its share of the instances in order. Steps, faults
 * and saved states equal those of a single thread bit for bit, unless instances share state through the module. The threads end on `close`,
 * or when the process exits.
 */
import { besideOthers, hasIndex, withIndex, withRole } from '../../../../envs/indexed.ts'
import type { Picture } from '../../../../envs/picture.ts'
import { keepOpen } from '../../../../envs/python/life/instances.ts'
import { claimIndex, releaseIndex } from '../../../../envs/python/life/threads.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import { packStates, unpackStates } from '../../../../envs/singles/states.ts'
import type { BoxSpace, Space, ThreadedJob, VectorEnvironment } from '../../../../envs/types.ts'
import { closedError, type Transport } from '../../../../envs/workers/transport.ts'
import { WorkerVector } from '../../../../envs/workers/vector.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'
import { GrapevineError } from '../../../../util/errors.ts'
import { portable } from '../attributes.ts'
import { type Created, type FinalInfos, type Request, type SharedRows, sharedRows, sharedWords } from './protocol.ts'
import { EnvironmentWorker } from './worker.ts'

/**
 * Milliseconds in one call after which a worker is suspected of hanging. This is longer than most simulators take to reset, and a third of
 * the hang limit.
 */
const OVERDUE_MS = 10_000

/** A worker and the instances that it steps: from `from` up to but excluding `to`. */
interface Share {
  readonly worker: EnvironmentWorker
  readonly from: number
  readonly to: number
}

interface Lane extends Share {
  /** The worker's rows in the vector run from `first` up to but excluding `end`. */
  readonly first: number
  readonly end: number
  readonly rows: SharedRows
}

/** Blocks until all instances are created. If one fails, closes the others and throws what a single thread would. */
export function threadedVector(module: OwnModule, { id, count, options, masked, workers, faults }: ThreadedJob): VectorEnvironment {
  const pulse = sharedWords(1)
  const indices: number[] = []
  const shares: Share[] = []
  const close = keepOpen(() => {
    EnvironmentWorker.closeAll(shares.map(({ worker }) => worker))
    for (const index of indices) releaseIndex(index)
  })
  try {
    // Reserve the numbers that replace `{index}` in the options here, so that an instance's number does not depend on which thread starts
    // first.
    while (hasIndex(options) && indices.length < count) indices.push(claimIndex())
    for (let i = 0; i < workers; i++) {
      const [from, to] = [Math.floor((i * count) / workers), Math.floor(((i + 1) * count) / workers)]
      const own = Array.from({ length: to - from }, (_, k) => withIndex(portable(withRole(options)), indices[from + k] ?? 0))
      const first = faults === undefined ? null : faults.first + from
      shares.push({ worker: new EnvironmentWorker({ module, masked, options: own, first }, pulse, faults), from, to })
    }
    return new WorkerVector(new Threads(id, shares, created(id, shares), masked, pulse, close))
  } catch (error) {
    close()
    throw error
  }
}

function created(id: string, shares: readonly Share[]): Created {
  const outcomes = shares.map(({ worker }) => worker.outcome())
  const made = outcomes.flatMap((outcome) => ('value' in outcome ? [outcome.value as Created] : []))
  const error = outcomes.find((outcome) => 'error' in outcome)?.error
  if (error === undefined) return made[0]!
  throw made.length === 0 || error instanceof GrapevineError ? error : besideOthers(id, `threw "${error.message}"`)
}

class Threads implements Transport {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly lanes: number
  readonly packsFinals = false
  readonly goalInfos: (string | undefined)[]
  readonly infos: (EpisodeInfo | undefined)[]
  readonly saveState?: () => Uint8Array
  readonly restoreState?: (bytes: Uint8Array) => void
  readonly render?: (row: number) => Picture
  readonly #id: string
  readonly #lanes: readonly Lane[]
  readonly #pulse: Int32Array
  readonly #close: () => void
  #closed = false

  constructor(id: string, shares: readonly Share[], facts: Created, masked: boolean, pulse: Int32Array, close: () => void) {
    this.observationSpace = facts.observationSpace
    this.actionSpace = facts.actionSpace
    this.lanes = shares.length
    this.#id = id
    this.#pulse = pulse
    this.#close = close
    this.#lanes = shares.map((share) => {
      const [first, end] = [share.from * facts.agents, share.to * facts.agents]
      return { ...share, first, end, rows: sharedRows(end - first, facts, masked) }
    })
    this.infos = Array(this.#lanes.at(-1)!.end).fill(undefined)
    this.goalInfos = Array(this.infos.length).fill(undefined)
    if (facts.saves) this.saveState = () => this.#save()
    if (facts.saves) this.restoreState = (bytes) => this.#restore(bytes)
    if (facts.draws) this.render = (row) => this.#render(row)
    ask(this.#lanes, ({ rows }) => ({ kind: 'share', rows }))
  }

  rows(lane: number): SharedRows {
    return this.#lanes[lane]!.rows
  }

  reset(seed: number | null, flags: Uint8Array | null): void {
    const answers = ask(this.#lanes, ({ from, first, end }) =>
      flags === null ? { kind: 'reset', seed: seed === null ? null : seed + from } : { kind: 'restart', flags: flags.slice(first, end) },
    )
    this.#keepInfos(this.#lanes, answers)
  }

  begin(lane: number, actions: Int32Array | Float32Array): void {
    if (this.#closed) throw closedError(this.#id)
    this.rows(lane).actions.set(actions)
    this.#lanes[lane]!.worker.ask()
  }

  finish(indices: readonly number[]): void {
    if (this.#closed) throw closedError(this.#id)
    const lanes = indices.map((index) => this.#lanes[index]!)
    for (const { first, end } of lanes) this.infos.fill(undefined, first, end)
    this.#keepInfos(lanes, answersOf(lanes))
  }

  isDone(lane: number): boolean {
    return this.#lanes[lane]!.worker.isDone
  }

  /**
   * Whether the worker may be hanging. The caller should then wait for this worker alone, because the hang watchdog sees no hang while
   * other workers make progress.
   */
  isOverdue(lane: number): boolean {
    return this.#lanes[lane]!.worker.look() >= OVERDUE_MS
  }

  pulse(): number {
    return Atomics.load(this.#pulse, 0)
  }

  sleep(pulse: number): void {
    Atomics.wait(this.#pulse, 0, pulse, LEAVE_WATCH_MS)
  }

  close(): void {
    this.#closed = true
    this.#close()
  }

  #save(): Uint8Array {
    const saved = ask(this.#lanes, () => ({ kind: 'save' })) as Uint8Array[]
    return packStates(this.#lanes.flatMap(({ from, to }, i) => unpackStates(saved[i]!, to - from)))
  }

  #restore(bytes: Uint8Array): void {
    const parts = unpackStates(bytes, this.#lanes.at(-1)!.to)
    ask(this.#lanes, ({ from, to }) => ({ kind: 'restore', bytes: packStates(parts.slice(from, to)) }))
  }

  #render(row: number): Picture {
    const owner = this.#lanes.filter(({ first, end }) => row >= first && row < end)
    return ask(owner, ({ first }) => ({ kind: 'render', row: row - first }))[0] as Picture
  }

  #keepInfos(lanes: readonly Lane[], answers: readonly unknown[]): void {
    for (const [i, { first, end }] of lanes.entries()) {
      this.goalInfos.fill(undefined, first, end)
      for (const [row, info, goalInfo] of (answers[i] ?? []) as FinalInfos) {
        if (info !== undefined) this.infos[first + row] = info
        this.goalInfos[first + row] = goalInfo
      }
    }
  }
}

function ask(lanes: readonly Lane[], requestFor: (lane: Lane) => Request): unknown[] {
  for (const lane of lanes) lane.worker.ask(requestFor(lane))
  return answersOf(lanes)
}

/** Waits for all workers before it throws the first error, so that none is still busy afterwards. */
function answersOf(lanes: readonly Lane[]): unknown[] {
  return lanes
    .map(({ worker }) => worker.outcome())
    .map((outcome) => {
      if ('error' in outcome) throw outcome.error
      return outcome.value
    })
}
