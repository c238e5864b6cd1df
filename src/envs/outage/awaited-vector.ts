/**
 * Carries a vector environment of any kind and language through an outage (outage.ts). When the vector gives up, it is closed with its
 * processes and threads, and the failed call blocks until a new vector works (trial.ts). Each row's next step then truncates the episode
 * that was running, at its last observation and with reward 0. A lane is the adjacent rows that one worker steps at its own pace.
 */

import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { allocateActions } from '../buffers.ts'
import { ENVIRONMENT_FAULTS_MAX } from '../limits.ts'
import { seedAfter } from '../seeds.ts'
import { KeptRows, type RowRange } from '../singles/kept-rows.ts'
import { closeBroken } from '../singles/patience.ts'
import type { FaultTeller, VectorBuffers, VectorEnvironment } from '../types.ts'
import type { Outage } from './outage.ts'
import { tryStepping } from './trial.ts'

/** Creates the vector with `make`. Faults that the vector mends itself reach `faults`, except during an outage, whose cause is known. */
export function awaitedVector(make: (faults: FaultTeller) => VectorEnvironment, faults: FaultTeller, outage: Outage): VectorEnvironment {
  const source: Source = { outage, faults: 0, make: () => make({ ...faults, tell }) }
  function tell(message: string): void {
    source.faults++
    if (!outage.isOn) faults.tell(message)
  }
  let first: VectorEnvironment
  try {
    first = source.make()
  } catch (error) {
    first = outage.retry(error, source.make)
  }
  return new Awaited(source, first).vector()
}

/** What a vector shares with the vectors that are resized from it. */
interface Source {
  readonly outage: Outage
  /** Creates the vector in its original size. */
  readonly make: () => VectorEnvironment
  /** The number of faults that the vectors have mended themselves. */
  faults: number
}

/** A lane, or all rows of a vector without lanes. */
interface Lane extends RowRange {
  /** Whether the lane's episodes were lost with the previous vector, and no step has truncated them yet. */
  isLost: boolean
  /** Whether a step of the lane has begun and was not finished yet. */
  isBegun: boolean
  /** The lane's steps in the current vector. */
  steps: number
}

class Awaited {
  readonly #source: Source
  readonly #kept: KeptRows
  readonly #lanes: readonly Lane[]
  /** The actions of each row's last step. */
  readonly #actions: Int32Array | Float32Array
  #hasActions = false
  /** Null while there is no vector: during an outage, and after the environment was given up. */
  #inner: VectorEnvironment | null
  /** The first observations of the vector that replaced a failed one. */
  #begun = new Float32Array(0)
  /** The value of `Source.faults` when the current vector was last reset. */
  #faultsAtReset = 0
  #ignored: Uint8Array | null = null
  #seed = 0
  #attempts = 0

  constructor(source: Source, inner: VectorEnvironment) {
    this.#source = source
    this.#inner = inner
    this.#kept = new KeptRows(inner)
    this.#actions = allocateActions(inner.actionSpace, inner.count)
    let end = 0
    this.#lanes = (inner.lanes?.counts ?? [inner.count]).map((count) => {
      end += count
      return { first: end - count, end, isLost: false, isBegun: false, steps: 0 }
    })
  }

  /** The vector for the caller. It has the optional members that the wrapped vector has. */
  vector(): VectorEnvironment {
    const inner = this.#inner!
    const { count, observationSpace, actionSpace } = inner
    const { actionMasks, team, movers } = this.#kept
    return {
      ...{ count, observationSpace, actionSpace, actionMasks, team, movers },
      reset: (seed, observations) => this.#reset(seed, observations),
      step: (actions, out) => this.#step(actions, out),
      close: () => this.#inner?.close(),
      lanes: inner.lanes && {
        counts: inner.lanes.counts,
        begin: (lane, actions) => this.#beginLane(lane, actions),
        next: () => this.#nextLane(),
        finish: (lane, out) => this.#finishLane(lane, out),
      },
      resized: inner.resized && ((size) => this.#resized(size)),
      ...(inner.begin && { begin: (actions) => this.#lanes[0]!.isLost || this.#inner!.begin!(actions) }),
      ...(inner.hasAnswer && { hasAnswer: (ofAnyLane) => this.#lanes.some(isLostStep) || this.#inner!.hasAnswer!(ofAnyLane) }),
      ...(inner.restart && { restart: (flags, observations) => this.#restart(flags, observations) }),
      ...(inner.ignore && { ignore: (flags) => this.#ignore(flags) }),
      ...(inner.taken && { taken: (actions) => this.#inner!.taken!(actions) }),
      ...(inner.finalInfo && { finalInfo: (row) => (this.#hasStepped(row) ? this.#inner!.finalInfo!(row) : undefined) }),
      ...(inner.goalInfo && { goalInfo: (row) => (this.#hasStepped(row) ? this.#inner!.goalInfo!(row) : undefined) }),
      ...(inner.taskReward && { taskReward: (row) => (this.#hasStepped(row) ? this.#inner!.taskReward!(row) : undefined) }),
      ...(inner.render && { render: (row) => this.#inner!.render!(row) }),
      // During an outage no episode is running, and the saved state is empty.
      ...(inner.saveState && { saveState: () => (this.#inner === null ? new Uint8Array(0) : this.#inner.saveState!()) }),
      ...(inner.restoreState && { restoreState: (bytes) => this.#inner!.restoreState!(bytes) }),
    }
  }

  #reset(seed: number | null, observations: Float32Array): void {
    this.#seed = seed ?? this.#seed
    try {
      this.#inner!.reset(seed, observations)
    } catch (error) {
      this.#replace(error)
      observations.set(this.#begun)
    }
    for (const lane of this.#lanes) lane.isLost = lane.isBegun = false
    this.#faultsAtReset = this.#source.faults
    this.#kept.keepCurrent(this.#inner!, observations)
  }

  #step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    const lanes = this.#lanes
    this.#keepActions(actions, 0)
    if (!lanes[0]!.isLost)
      try {
        this.#inner!.step(actions, out)
      } catch (error) {
        this.#replace(error)
      }
    this.#complete(lanes, this.#kept.all, out)
  }

  #beginLane(index: number, actions: Int32Array | Float32Array): void {
    const lane = this.#lanes[index]!
    lane.isBegun = true
    this.#keepActions(actions, lane.first)
    if (!lane.isLost) this.#inner!.lanes!.begin(index, actions)
  }

  #keepActions(actions: Int32Array | Float32Array, first: number): void {
    this.#actions.set(actions, (first * this.#actions.length) / this.#kept.all.end)
    this.#hasActions = true
  }

  #nextLane(): number {
    const lost = this.#lanes.findIndex(isLostStep)
    return lost >= 0 ? lost : this.#inner!.lanes!.next()
  }

  #finishLane(index: number, out: VectorBuffers): void {
    const lane = this.#lanes[index]!
    if (!lane.isLost)
      try {
        this.#inner!.lanes!.finish(index, out)
      } catch (error) {
        this.#replace(error)
      }
    this.#complete([lane], lane, out)
  }

  /** Completes a step of `lanes`, which have the rows `range`. Either all of those lanes are lost, or none is. */
  #complete(lanes: readonly Lane[], range: RowRange, out: VectorBuffers): void {
    const [kept, inner, { isLost }] = [this.#kept, this.#inner!, lanes[0]!]
    for (const lane of lanes) {
      lane.isLost = lane.isBegun = false
      if (!isLost) lane.steps++
    }
    if (isLost) {
      kept.truncate(out, range)
      out.observations.set(kept.rowsOf(this.#begun, range))
      kept.keepCurrent(inner, out.observations, range)
      return
    }
    kept.keepStep(inner, out.observations, range)
    // A step whose fault the vector mended itself proves nothing. But a vector that fails at every step gives up within a few steps.
    const needed = this.#source.faults === this.#faultsAtReset ? 1 : ENVIRONMENT_FAULTS_MAX + 1
    if (this.#lanes.every(({ steps }) => steps >= needed)) this.#source.outage.stepped()
  }

  /** If the vector fails, the flagged rows get its replacement's observations, and the other rows keep theirs until the next step. */
  #restart(flags: Uint8Array, observations: Float32Array): void {
    const kept = this.#kept
    const isLost = this.#lanes[0]!.isLost || !this.#restarted(flags, observations)
    const agents = kept.team?.agents ?? 1
    for (let first = 0; first < flags.length; first += agents) {
      if (flags[first] !== 1) continue
      const range = { first, end: first + agents }
      const rows = kept.rowsOf(observations, range)
      if (isLost) rows.set(kept.rowsOf(this.#begun, range))
      kept.keepCurrent(this.#inner!, rows, range)
    }
  }

  /** Returns false if the vector failed and was replaced. */
  #restarted(flags: Uint8Array, observations: Float32Array): boolean {
    try {
      this.#inner!.restart!(flags, observations)
      return true
    } catch (error) {
      this.#replace(error)
      return false
    }
  }

  #ignore(flags: Uint8Array | null): void {
    this.#ignored = flags
    this.#inner!.ignore!(flags)
  }

  #resized(count: number): VectorEnvironment | undefined {
    try {
      const resized = this.#inner!.resized!(count)
      return resized && new Awaited(this.#source, resized).vector()
    } catch (error) {
      // A step that was still in progress has failed. The caller now creates a new vector, and waits for that one.
      if (this.#source.outage.covers(error)) return undefined
      throw error
    }
  }

  #hasStepped(row: number): boolean {
    return this.#lanes.find(({ end }) => row < end)!.steps > 0
  }

  /** Replaces the vector that threw `error`, and blocks until that has succeeded. Throws as `Outage.retry` does. */
  #replace(error: unknown): void {
    const { outage } = this.#source
    if (!outage.covers(error)) throw error
    const broken = this.#inner!
    this.#inner = null
    this.#begun = new Float32Array(broken.count * broken.observationSpace.low.length)
    closeBroken(broken)
    this.#inner = outage.retry(error, () => this.#attempt())
    // The attempt has included a trial.
    if (this.#hasActions) outage.stepped()
    if (this.#ignored !== null) this.#inner.ignore!(this.#ignored)
    this.#faultsAtReset = this.#source.faults
    for (const lane of this.#lanes) Object.assign(lane, { isLost: true, steps: 0 })
  }

  /** Creates a vector with this one's rows and lanes, tries it, and resets it with a new seed. */
  #attempt(): VectorEnvironment {
    const count = this.#kept.all.end
    const seed = seedAfter(this.#seed, ++this.#attempts)
    let vector = this.#source.make()
    try {
      if (vector.count !== count) {
        // A vector can be resized only once its workers run.
        vector.reset(seed, new Float32Array(vector.count * vector.observationSpace.low.length))
        vector = vector.resized!(count) ?? lostWorker()
      }
      vector.reset(seed, this.#begun)
      if (!this.#hasActions) return vector
      tryStepping(vector, this.#actions, () => this.#source.faults, seededRandom(seed, 'trial'))
      vector.reset(seed, this.#begun)
      return vector
    } catch (error) {
      closeBroken(vector)
      throw error
    }
  }
}

function isLostStep({ isLost, isBegun }: Lane): boolean {
  return isLost && isBegun
}

function lostWorker(): never {
  const lastFault = 'it lost a worker right after its start'
  throw new GrapevineError('environment_failed', 'local', `The environment was not created, because ${lastFault}.`, { lastFault })
}
