/**
 * What the threads of a process share about their environment instances: how many each has open, whether it is to leave, and which indices are
 * taken. A thread is ended only when it has nothing open, or has not moved for CLOSE_TIMEOUT_MS. A thread's words also count for the threads that
 * it started, and a request to leave reaches those too.
 */

import { getEnvironmentData, setEnvironmentData, threadId, type Worker } from 'node:worker_threads'
import { assignment } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { CLOSE_TIMEOUT_MS, ENDING_POLL_MS, INDICES_MAX, LEFTOVER_GRACE_MS } from './limits.ts'

const LEAVE = 0
const OPEN = 1
/** Changes whenever an instance gets on. */
const MOVES = 2
const WORDS = 3

/** One call or `close`, then the processes that it left. */
const STILL_MS = CLOSE_TIMEOUT_MS + 2 * LEFTOVER_GRACE_MS

const KEY = 'grapevine: environment instances'

interface Shared {
  /** This thread's words, then those of the threads that started it. */
  readonly chain: readonly Int32Array[]
  /** For each index, 1 + the id of the thread that has it; 0: free. */
  readonly owners: Int32Array
}

const sharedWords = (count: number) => new Int32Array(new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT))

const shared = (getEnvironmentData(KEY) as Shared | undefined) ?? { chain: [sharedWords(WORDS)], owners: sharedWords(INDICES_MAX) }
const own = shared.chain[0]!
const started = new Map<Worker, Int32Array>()

/** The thread that `start` starts, known here from now on. */
export function withInstances(start: () => Worker): Worker {
  const words = sharedWords(WORDS)
  setEnvironmentData(KEY, { ...shared, chain: [words, ...shared.chain] } satisfies Shared)
  const worker = start()
  // Threads that others start are nobody's to end.
  setEnvironmentData(KEY, undefined)
  const owner = worker.threadId + 1
  started.set(worker, words)
  worker.once('exit', () => {
    started.delete(worker)
    countOpen(-Atomics.load(words, OPEN))
    for (let at = shared.owners.indexOf(owner); at >= 0; at = shared.owners.indexOf(owner, at + 1)) releaseIndex(at)
  })
  return worker
}

/** Asks a thread to close its instances and leave, and terminates it once it has had `graceMs` and has none open. Resolves when it is gone. */
export async function endThread(worker: Worker, graceMs: number): Promise<void> {
  const words = started.get(worker)
  if (words === undefined) return
  Atomics.store(words, LEAVE, 1)
  const isClosing = closingWatch(words)
  const beganMs = performance.now()
  const look = () => {
    if (isClosing() || performance.now() - beganMs < graceMs) return
    clearInterval(watch)
    void worker.terminate()
  }
  const watch = setInterval(look, ENDING_POLL_MS)
  const exited = new Promise((resolve) => worker.once('exit', resolve))
  look()
  await exited
  clearInterval(watch)
}

/** Asks threads that this one started to leave, by default all, and blocks while they close their instances. `waiting` hears for how long. */
export function awaitThreads(waiting: (ms: number) => void, threads: readonly Worker[] = [...started.keys()]): void {
  const all = threads.flatMap((thread) => started.get(thread) ?? [])
  for (const words of all) Atomics.store(words, LEAVE, 1)
  const watches = all.map(closingWatch)
  const beganMs = performance.now()
  while (watches.filter((isClosing) => isClosing()).length > 0) {
    waiting(performance.now() - beganMs)
    Atomics.wait(own, LEAVE, Atomics.load(own, LEAVE), ENDING_POLL_MS)
  }
}

/** Whether a thread has instances open and still moves; the first call begins its time. */
function closingWatch(words: Int32Array): () => boolean {
  let moves = Atomics.load(words, MOVES)
  let movedAtMs = performance.now()
  return () => {
    const now = Atomics.load(words, MOVES)
    if (now !== moves) movedAtMs = performance.now()
    moves = now
    return Atomics.load(words, OPEN) > 0 && performance.now() - movedAtMs < STILL_MS
  }
}

/** Whether this thread was asked to leave; never true of the main thread. */
export function isLeaving(): boolean {
  return shared.chain.some((words) => Atomics.load(words, LEAVE) !== 0)
}

/** Instances that are open in all threads; a vector in Python counts once. */
export function openInProcess(): number {
  return Atomics.load(shared.chain.at(-1)!, OPEN)
}

export function countOpen(change: number): void {
  for (const words of shared.chain) Atomics.add(words, OPEN, change)
  moved()
}

/** An instance got on: whoever waits for this thread waits again. */
export function moved(): void {
  for (const words of shared.chain) Atomics.add(words, MOVES, 1)
}

/** The lowest number that no other instance of this process has. Throws `option` where all are taken. */
export function claimIndex(): number {
  for (let index = 0; index < INDICES_MAX; index++) if (Atomics.compareExchange(shared.owners, index, 0, threadId + 1) === 0) return index
  const message = `{index} numbers at most ${INDICES_MAX.toLocaleString('en-US')} instances at once; use fewer with ${assignment('environments', 'N')}.`
  throw new GrapevineError('option', 'local', message)
}

export function releaseIndex(index: number): void {
  Atomics.store(shared.owners, index, 0)
}
