/**
 * The shared memory and the ports that connect the threads of a peer's shards. The main thread creates them, but takes no part in the
 * exchanges between shards.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads'

/**
 * The number of Int32 entries ("words") in a cache line. The shared array gives one cache line to each of the barrier's two counters, and
 * then one to each shard, so that threads do not slow each other down.
 */
const LINE_WORDS = 16

/** Indices of the barrier's counters: the number of shards that have reached the barrier, and the number of times that it has opened. */
export const ARRIVED = 0
export const OPENED = LINE_WORDS

/**
 * Offsets within a shard's cache line. CALLS counts how often the leader has woken the shard, SHARDS is the number of shards in the current
 * iteration, and CPU is the shard's CPU time in hundredths of a second.
 */
export const [CALLS, SHARDS, CPU] = [0, 1, 2]

/** The index in the shared array of the entry `word` (CALLS, SHARDS or CPU) of the shard `rank`. */
export function wordOf(rank: number, word: number): number {
  return (2 + rank) * LINE_WORDS + word
}

export interface ShardData {
  readonly rank: number
  /** The array of counters that all shards share. */
  readonly words: Int32Array
  /** The leader has one port to each follower, and a follower has one port to the leader. */
  readonly ports: readonly MessagePort[]
  /** Whether each shard has a core of its own. */
  readonly hasCore: boolean
}

/** Creates the shared memory and the ports for `count` shards, and returns each shard's data in the order of their ranks. */
export function connectShards(count: number, hasCore: boolean): ShardData[] {
  const words = new Int32Array(new SharedArrayBuffer(wordOf(count, 0) * Int32Array.BYTES_PER_ELEMENT))
  const channels = Array.from({ length: count - 1 }, () => new MessageChannel())
  const ports = [channels.map(({ port1 }) => port1), ...channels.map(({ port2 }) => [port2])]
  return ports.map((own, rank) => ({ rank, words, ports: own, hasCore }))
}

/** Wakes a waiting shard, so that it notices that its thread was asked to exit. */
export function wakeShard({ words, rank }: ShardData): void {
  for (const word of [OPENED, wordOf(rank, CALLS)]) Atomics.notify(words, word)
}
