/** The shared memory and the ports that connect the threads of a peer's shards. The main thread creates them, and takes no further part. */
import { MessageChannel, type MessagePort } from 'node:worker_threads'

/** Each shard's words have a cache line of their own, as have the two words of the barrier. */
const LINE_WORDS = 16

/** The shards that have reached the barrier, and the number of times that it has opened. */
export const ARRIVED = 0
export const OPENED = LINE_WORDS

/** A shard's words: how often the leader has called it, the number of shards in its iteration, and its CPU time in hundredths of a second. */
export const [CALLS, SHARDS, CPU] = [0, 1, 2]

export function wordOf(rank: number, word: number): number {
  return (2 + rank) * LINE_WORDS + word
}

export interface ShardData {
  readonly rank: number
  readonly words: Int32Array
  /** The leader has a port to each follower, and a follower one to the leader. */
  readonly ports: readonly MessagePort[]
  /** Whether each shard has a core of its own. */
  readonly hasCore: boolean
}

/** One entry for each shard. */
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
