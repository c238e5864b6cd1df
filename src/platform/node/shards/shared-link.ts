/**
 * The link between shards, through shared memory. In an all-reduce each shard writes its contribution to its own slot, adds up one slice of
 * all slots, and reads the whole total. So a shard's work does not grow with the number of shards, and all shards get bit-identical totals.
 *
 * A shard waits only for the work of other shards, whose steps have deadlines. If a shard hangs or fails, the main thread asks all shards
 * to exit (shard-threads.ts), which a waiting shard notices within LOOK_MS.
 */

import { receiveMessageOnPort } from 'node:worker_threads'
import { beforeCall } from '../../../envs/host/life/instances.ts'
import { sumOf } from '../../../learn/algorithms/reducing.ts'
import type { EpisodeLog } from '../../../learn/collect/episodes.ts'
import type { ShardLink, ShardReport } from '../../../learn/shards/link.ts'
import { type StateFields, saveFields } from '../../../learn/state.ts'
import type { Part } from '../../../ports/group.ts'
import type { LearnerState } from '../../../ports/replica.ts'
import { drain } from '../../../util/threads/shared.ts'
import { type SharedState, SharedStateWriter, viewSharedState } from '../learner/shared-state.ts'
import { threadCpuMs } from '../threads/thread-cpu.ts'
import { ARRIVED, CALLS, CPU, OPENED, SHARDS, type ShardData, wordOf } from './protocol.ts'

/** A shard with a core of its own polls for this many milliseconds before it sleeps. Waking a sleeping core takes about as long. */
const SPIN_MS = 0.3
/** The interval at which a waiting thread checks whether it should exit, in milliseconds. */
const LOOK_MS = 250
/** Each shard that wakes at the barrier wakes this many others, so that no shard has to wake all. */
const WAKES = 2
/** Slices begin at multiples of this many elements, so that two shards rarely write to one cache line. */
const SLICE_UNIT = 16
/** The unit, in milliseconds, in which a shard writes its CPU time to shared memory. */
const CPU_UNIT_MS = 10

/** The memory of one contribution. */
interface Slot {
  readonly weight: Float64Array
  readonly sums: Float64Array
  readonly values: Float32Array
}

/** The message with which the leader announces new shared memory. `slots` has one slot for each shard, and a last slot for the total. */
type Notice = { readonly state: SharedState } | { readonly slots: readonly Slot[] }

export class SharedLink implements ShardLink {
  readonly rank: number
  /**
   * Callbacks that a follower's thread sets. `onOrder` runs before each of the follower's iterations, and `onRollout` after each rollout.
   */
  onOrder = (): void => undefined
  onRollout = (): void => undefined
  readonly #data: ShardData
  readonly #writer = new SharedStateWriter((state) => this.#announce({ state }))
  #state: SharedState | null = null
  #slots: readonly Slot[] = []
  /** The number of shards that take part in the current iteration. */
  #shards = 1
  /** The number of the leader's wake-up calls that this follower has handled. */
  #calls = 0
  #waitedMs = 0
  /** Each follower's latest message about the current rollout. A follower's final message is its complete report, and has `stepMs`. */
  readonly #heard: (Partial<ShardReport> | undefined)[] = []
  #lengths = { sums: 0, values: 0 }

  constructor(data: ShardData) {
    this.rank = data.rank
    this.#data = data
  }

  workedMs(): number {
    return this.#data.hasCore ? performance.now() - this.#waitedMs : Number.NaN
  }

  /** The number of steps in the followers' unfinished rollouts. Only the leader reads this. */
  get followersSteps(): number {
    return this.shown().reduce((sum, { steps }) => sum + steps, 0)
  }

  get followersCpuMs(): number {
    const { ports, words } = this.#data
    return CPU_UNIT_MS * ports.reduce((sum, _, i) => sum + Atomics.load(words, wordOf(i + 1, CPU)), 0)
  }

  showCpuTime(): void {
    Atomics.store(this.#data.words, wordOf(this.rank, CPU), (threadCpuMs() ?? 0) / CPU_UNIT_MS)
  }

  lead(shards: number, describe: (fields: StateFields) => void): void {
    this.#shards = shards
    if (shards > 1) this.#writer.write((room) => saveFields(describe, room))
    this.#callFollowers()
  }

  follow(idle: () => boolean): LearnerState {
    this.#awaitCall(idle)
    this.#shards = Atomics.load(this.#data.words, wordOf(this.rank, SHARDS))
    this.#readNotices()
    this.onOrder()
    return viewSharedState(this.#state!)
  }

  allReduce(own: Part): Part {
    if (this.#shards === 1) return own
    const lengths = { sums: own.sums.length, values: own.values.length }
    this.#lengths = lengths
    this.#makeRoom()
    write(own, this.#slots[this.rank]!)
    this.#barrier()
    const [sums, values] = [this.#sliceOf(lengths.sums), this.#sliceOf(lengths.values)]
    const sliced = (slot: Slot): Part => ({
      weight: slot.weight[0]!,
      sums: slot.sums.subarray(...sums),
      values: slot.values.subarray(...values),
    })
    const into = sliced(this.#slots.at(-1)!)
    const total = sumOf(this.#slots.slice(0, this.#shards).map(sliced), into, into.values.fill(0))
    into.sums.set(total.sums)
    this.#barrier()
    return this.#total(total.weight)
  }

  sendTotal(total: Part): void {
    if (this.#shards > 1) write(total, this.#slots.at(-1)!)
    this.#callFollowers()
  }

  receiveTotal(idle: () => boolean): Part {
    this.#awaitCall(idle)
    return this.#total(this.#slots.at(-1)!.weight[0]!)
  }

  show(episodes: (shards: number) => EpisodeLog): void {
    this.#data.ports[0]!.postMessage({ episodes: episodes(this.#shards) })
  }

  shown(): EpisodeLog[] {
    this.#hear()
    return this.#heard.flatMap((heard) => heard?.episodes ?? [])
  }

  report(report: ShardReport): void {
    this.#data.ports[0]!.postMessage(report)
    this.onRollout()
  }

  reports(): ShardReport[] {
    this.#hear()
    return this.#heard.splice(0) as ShardReport[]
  }

  #hear(): void {
    for (const [i, port] of this.#data.ports.slice(0, this.#shards - 1).entries()) {
      while (this.#heard[i]?.stepMs === undefined) {
        const packet = receiveMessageOnPort(port)
        if (packet === undefined) break
        this.#heard[i] = packet.message
      }
    }
  }

  #total(weight: number): Part {
    const { sums, values } = this.#slots.at(-1)!
    return { weight, sums: sums.slice(0, this.#lengths.sums), values: values.subarray(0, this.#lengths.values) }
  }

  #sliceOf(length: number): readonly [number, number] {
    const each = SLICE_UNIT * Math.ceil(length / this.#shards / SLICE_UNIT)
    return [Math.min(length, this.rank * each), Math.min(length, (this.rank + 1) * each)]
  }

  /**
   * Enlarges the slots if they are too small for this all-reduce. All shards contribute arrays of the same lengths, so all of them reach
   * the barriers in this method during the same all-reduce.
   */
  #makeRoom(): void {
    const [first] = this.#slots
    const sums = Math.max(this.#lengths.sums, first?.sums.length ?? 0)
    const values = Math.max(this.#lengths.values, first?.values.length ?? 0)
    if (sums === first?.sums.length && values === first.values.length) return
    // Wait for all shards first. A follower that is still reading the leader's messages could otherwise get the new slots early, find them
    // large enough, and skip these barriers.
    this.#barrier()
    if (this.rank === 0) {
      this.#slots = slotsOf(this.#data.ports.length + 2, sums, values)
      this.#announce({ slots: this.#slots })
    }
    this.#barrier()
    if (this.rank > 0) this.#readNotices()
  }

  #announce(notice: Notice): void {
    for (const port of this.#data.ports) port.postMessage(notice)
  }

  #readNotices(): void {
    const port = this.#data.ports[0]!
    drain(port, (notice: Notice) => {
      if ('state' in notice) this.#state = notice.state
      else this.#slots = notice.slots
    })
  }

  #callFollowers(): void {
    const { words } = this.#data
    for (let rank = 1; rank < this.#shards; rank++) {
      Atomics.store(words, wordOf(rank, SHARDS), this.#shards)
      Atomics.add(words, wordOf(rank, CALLS), 1)
      Atomics.notify(words, wordOf(rank, CALLS))
    }
  }

  #awaitCall(idle: () => boolean): void {
    const word = wordOf(this.rank, CALLS)
    while (Atomics.load(this.#data.words, word) === this.#calls && idle());
    this.#awaitChange(word, this.#calls)
    this.#calls = (this.#calls + 1) | 0
  }

  /** Blocks until all shards of the iteration have called this method. */
  #barrier(): void {
    const { words } = this.#data
    const opened = Atomics.load(words, OPENED)
    if (Atomics.add(words, ARRIVED, 1) + 1 < this.#shards) this.#awaitChange(OPENED, opened)
    else {
      Atomics.store(words, ARRIVED, 0)
      Atomics.add(words, OPENED, 1)
    }
    Atomics.notify(words, OPENED, WAKES)
  }

  #awaitChange(word: number, from: number): void {
    const { words, hasCore } = this.#data
    const beganMs = performance.now()
    while (Atomics.load(words, word) === from) {
      if (hasCore && performance.now() - beganMs < SPIN_MS) continue
      beforeCall()
      Atomics.wait(words, word, from, LOOK_MS)
    }
    this.#waitedMs += performance.now() - beganMs
  }
}

function write({ weight, sums, values }: Part, slot: Slot): void {
  slot.weight[0] = weight
  slot.sums.set(sums)
  slot.values.set(values)
}

function slotsOf(count: number, sums: number, values: number): Slot[] {
  const doubles = 1 + sums + Math.ceil(values / 2)
  const buffer = new SharedArrayBuffer(8 * doubles * count)
  return Array.from({ length: count }, (_, i) => ({
    weight: new Float64Array(buffer, 8 * doubles * i, 1),
    sums: new Float64Array(buffer, 8 * (doubles * i + 1), sums),
    values: new Float32Array(buffer, 8 * (doubles * i + 1 + sums), values),
  }))
}
