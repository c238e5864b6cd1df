/**
 * A vector environment over worker threads, each of which imports an environment module and steps its share of the instances in order.
 * Steps, faults and saved states equal those of a single thread bit for bit, unless instances share state through the module. The threads
 * end on `close`, or when the process exits.
 */

import type { Worker } from 'node:worker_threads'
import { besideOthers, hasIndex, withIndex, withRole } from '../../../../envs/indexed.ts'
import { keepOpen } from '../../../../envs/life/instances.ts'
import { awaitThreads, claimIndex, releaseIndex } from '../../../../envs/life/threads.ts'
import type { Picture } from '../../../../envs/picture.ts'
import { LEAVE_WATCH_MS } from '../../../../envs/python/limits.ts'
import { packStates, unpackStates } from '../../../../envs/singles/states.ts'
import type { BoxSpace, Space, ThreadedJob, VectorEnvironment } from '../../../../envs/types.ts'
import { closedError, type Transport } from '../../../../envs/workers/transport.ts'
import { WorkerVector } from '../../../../envs/workers/vector.ts'
import type { EpisodeInfo } from '../../../../ports/info.ts'
import type { OwnModule } from '../../../../ports/learner-settings.ts'
import { flag } from '../../../../util/advice.ts'
import { GrapevineError, messageOf } from '../../../../util/errors.ts'
import { sharedWords } from '../../../../util/threads/shared.ts'
import { portable } from '../attributes.ts'
import { Connection, type GiveUp, startHost } from '../transport/connection.ts'
import { ENDED, HOST, STARTING } from '../transport/protocol.ts'
import type { Created, FinalInfos, WorkerCalls, WorkerJob } from './protocol.ts'

/**
 * Milliseconds in one call after which a worker is suspected of hanging. This is longer than most simulators take to reset, and a third of
 * the hang limit.
 */
const OVERDUE_MS = 10_000

/** The time that a worker has to start, in milliseconds. It normally takes 0.2 s, but far longer if dozens start at once on busy cores. */
const START_TIMEOUT_MS = 120_000

/** A worker and the instances that it steps: from `from` up to but excluding `to`. */
interface Share {
  readonly worker: Connection
  readonly from: number
  readonly to: number
}

/** A worker's share together with its rows. A row is one environment, or one agent of a multi-agent environment. */
interface Lane extends Share {
  /** The worker's rows in the vector run from `first` up to but excluding `end`. */
  readonly first: number
  readonly end: number
  readonly rows: Created['rows']
}

/**
 * Blocks until all instances are created. If an instance fails, closes the others and throws the error that a single thread would throw.
 */
export function threadedVector(module: OwnModule, { id, count, options, masked, workers, faults }: ThreadedJob): VectorEnvironment {
  const pulse = sharedWords(1)
  const indices: number[] = []
  const shares: Share[] = []
  const threads: Worker[] = []
  const close = keepOpen(() => {
    const listen = () => {
      for (const { worker } of shares) worker.listen()
    }
    send(shares, 'close', () => [])
    awaitThreads(listen, threads)
    listen()
    for (const thread of threads) void thread.terminate()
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
      const host = startHost('environment-worker', { module, masked, options: own, first, pulse } satisfies WorkerJob, {
        name: 'environments',
      })
      threads.push(host.thread)
      shares.push({ worker: new Connection(host, givingUp(module), faults), from, to })
    }
    return new WorkerVector(new Threads(id, shares, created(id, shares, hasIndex(options)), pulse, close))
  } catch (error) {
    close()
    throw error
  }
}

function givingUp({ file }: OwnModule): GiveUp {
  const lost = (how: string) => new GrapevineError('environment_failed', 'local', `The module ${file} ${how}.`, { file })
  return (life, waitedMs) => {
    if (life === ENDED) throw lost('ended its thread; leave out process.exit()')
    if (life === STARTING && waitedMs >= START_TIMEOUT_MS)
      throw lost(`got no thread within ${START_TIMEOUT_MS / 1_000} s; free some memory, or use fewer with ${flag('cores')}`)
  }
}

function created(id: string, shares: readonly Share[], isIndexed: boolean): Created[] {
  const made: Created[] = []
  try {
    return answersOf(shares, made)
  } catch (error) {
    throw made.length === 0 || error instanceof GrapevineError ? error : besideOthers(id, `threw "${messageOf(error)}"`, isIndexed)
  }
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

  constructor(id: string, shares: readonly Share[], made: readonly Created[], pulse: Int32Array, close: () => void) {
    const facts = made[0]!
    const agents = facts.rows.team?.agents ?? 1
    this.observationSpace = facts.observationSpace
    this.actionSpace = facts.actionSpace
    this.lanes = shares.length
    this.#id = id
    this.#pulse = pulse
    this.#close = close
    this.#lanes = shares.map((share, i) => ({ ...share, first: share.from * agents, end: share.to * agents, rows: made[i]!.rows }))
    this.infos = Array(this.#lanes.at(-1)!.end).fill(undefined)
    this.goalInfos = Array(this.infos.length).fill(undefined)
    if (facts.saves) this.saveState = () => this.#save()
    if (facts.saves) this.restoreState = (bytes) => this.#restore(bytes)
    if (facts.draws) this.render = (row) => this.#render(row)
  }

  rows(lane: number): Created['rows'] {
    return this.#lanes[lane]!.rows
  }

  reset(seed: number | null, flags: Uint8Array | null): void {
    if (flags === null) send(this.#lanes, 'reset', ({ from }) => [seed === null ? null : seed + from])
    else send(this.#lanes, 'restart', ({ first, end }) => [flags.slice(first, end)])
    this.#awaitInfos(this.#lanes)
  }

  begin(lane: number, actions: Int32Array | Float32Array): void {
    if (this.#closed) throw closedError(this.#id)
    const { rows, worker } = this.#lanes[lane]!
    rows.actions.set(actions)
    worker.begin()
    worker.flush()
  }

  finish(indices: readonly number[]): void {
    if (this.#closed) throw closedError(this.#id)
    const lanes = indices.map((index) => this.#lanes[index]!)
    for (const { first, end } of lanes) this.infos.fill(undefined, first, end)
    this.#awaitInfos(lanes)
  }

  isDone(lane: number): boolean {
    return this.#lanes[lane]!.worker.isDone
  }

  /**
   * Whether the worker may be hanging. The caller should then wait for this worker alone, because the hang watchdog sees no hang while
   * other workers make progress.
   */
  isOverdue(lane: number): boolean {
    return this.#lanes[lane]!.worker.look() + OVERDUE_MS <= performance.now()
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
    const saved = answersOf<Uint8Array>(send(this.#lanes, 'saveState', () => []))
    return packStates(this.#lanes.flatMap(({ from, to }, i) => unpackStates(saved[i]!, to - from)))
  }

  #restore(bytes: Uint8Array): void {
    const parts = unpackStates(bytes, this.#lanes.at(-1)!.to)
    answersOf(send(this.#lanes, 'restoreState', ({ from, to }) => [packStates(parts.slice(from, to))]))
  }

  #render(row: number): Picture {
    const owner = this.#lanes.filter(({ first, end }) => row >= first && row < end)
    return answersOf<Picture>(send(owner, 'render', ({ first }) => [row - first]))[0]!
  }

  #awaitInfos(lanes: readonly Lane[]): void {
    const answers = answersOf<FinalInfos | undefined>(lanes)
    for (const [i, { first, end }] of lanes.entries()) {
      this.goalInfos.fill(undefined, first, end)
      for (const [row, info, goalInfo] of answers[i] ?? []) {
        if (info !== undefined) this.infos[first + row] = info
        this.goalInfos[first + row] = goalInfo
      }
    }
  }
}

/** Calls `method` in the worker of each share without waiting, and returns `shares`. */
function send<S extends Share, M extends keyof WorkerCalls>(shares: readonly S[], method: M, args: (of: S) => Parameters<WorkerCalls[M]>) {
  for (const share of shares) {
    share.worker.begin({ instance: HOST, method, args: args(share) })
    share.worker.flush()
  }
  return shares
}

/**
 * Appends the workers' results to `answers`, and returns that array. Waits for all workers before it throws the first error, so that none
 * is still busy afterwards.
 */
function answersOf<T>(shares: readonly Share[], answers: T[] = []): T[] {
  let first: unknown
  for (const { worker } of shares) {
    try {
      answers.push(worker.result() as T)
    } catch (error) {
      first ??= error
    }
  }
  if (first !== undefined) throw first
  return answers
}
