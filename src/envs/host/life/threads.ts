/**
 * State that the threads of a process share about their environment instances: how many each has open, whether it has been asked to exit,
 * and which values of `{index}` (a placeholder in options that gives each instance its own number) are taken. A thread is terminated only
 * when it has no open instance, or has made no progress for NO_PROGRESS_MS. A thread's counters include the threads that it started, and a
 * request to exit reaches those too. The instances of a check, such as the rehearsal, get only CHECK_CLOSE_MS if the thread that started the
 * check ends first, as it does after Ctrl-C.
 */

import { getEnvironmentData, setEnvironmentData, threadId, type Worker } from 'node:worker_threads'
import { assignment } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { sharedWords } from '../../../util/threads/shared.ts'
import { CHECK_CLOSE_MS, CLAIMED_FILES_MAX, CLOSE_TIMEOUT_MS, ENDING_POLL_MS, INDICES_MAX, LEFTOVER_GRACE_MS } from './limits.ts'

/** Indices into a thread's shared counters. SHOULD_EXIT is 1 once the thread was asked to exit, and OPEN counts its open instances. */
const SHOULD_EXIT = 0
const OPEN = 1
/** The index of a counter that changes whenever an instance makes progress. */
const PROGRESS = 2
/** The index of a counter for those open instances that belong to checks. */
const OPEN_IN_CHECKS = 3
/** The index of a flag that is 1 in a thread that runs a check, and in the threads that such a thread starts. */
const IS_CHECK = 4
const WORDS = 5

/** How long a closing thread may show no progress: enough for one call or `close`, and then for ending the processes left behind. */
const NO_PROGRESS_MS = CLOSE_TIMEOUT_MS + 2 * LEFTOVER_GRACE_MS

const KEY = 'grapevine: environment instances'

interface Shared {
  /** This thread's shared counters, then those of its ancestors up to the main thread. */
  readonly chain: readonly Int32Array[]
  /** For each index, 1 + the id of the thread that holds it, or 0 if the index is free. */
  readonly owners: Int32Array
  /** One word with the lowest index that the peer of this thread may use. */
  first: Int32Array
  readonly files: Int32Array
}

const shared = (getEnvironmentData(KEY) as Shared | undefined) ?? {
  chain: [sharedWords(WORDS)],
  owners: sharedWords(INDICES_MAX),
  first: sharedWords(1),
  files: sharedWords(3 * CLAIMED_FILES_MAX),
}
/** The words in which loading/records/claims.ts notes the files that instances write. */
export const fileWords = shared.files
const own = shared.chain[0]!
const started = new Map<Worker, Int32Array>()

/** Starts a thread by calling `start`, and tracks that thread's instances from then on. `isCheck` says that they are not for training. */
export function withInstances(start: () => Worker, isCheck = false): Worker {
  const words = sharedWords(WORDS)
  Atomics.store(words, IS_CHECK, Number(isCheck || isInCheck()))
  setEnvironmentData(KEY, { ...shared, chain: [words, ...shared.chain] } satisfies Shared)
  let worker: Worker
  try {
    worker = start()
  } finally {
    // Threads that other code starts must not inherit these shared counters, because this module does not end such threads.
    setEnvironmentData(KEY, undefined)
  }
  const owner = worker.threadId + 1
  started.set(worker, words)
  worker.once('exit', () => {
    forget(worker)
    for (let at = shared.owners.indexOf(owner); at >= 0; at = shared.owners.indexOf(owner, at + 1)) releaseIndex(at)
  })
  return worker
}

function forget(worker: Worker): void {
  const words = started.get(worker)
  if (started.delete(worker)) countOpen(-Atomics.load(words!, OPEN), -Atomics.load(words!, OPEN_IN_CHECKS))
}

/** Terminates a thread that hangs or has exited. Nobody waits for its instances any more. */
export function dropThread(worker: Worker): void {
  forget(worker)
  void worker.terminate()
}

/** One shared promise for each thread that is ending. An `exit` listener for every caller would make Node warn of a listener leak. */
const exits = new WeakMap<Worker, Promise<unknown>>()

/**
 * Asks a thread to close its instances and exit. Terminates the thread once `graceMs` has passed and the thread is no longer closing an
 * instance. Resolves when the thread has exited.
 */
export async function endThread(worker: Worker, graceMs: number): Promise<void> {
  const words = started.get(worker)
  if (words === undefined) return
  Atomics.store(words, SHOULD_EXIT, 1)
  const isClosing = closingWatch(words, Atomics.load(words, IS_CHECK) === 0)
  const beganMs = performance.now()
  const look = () => {
    if (isClosing() || performance.now() - beganMs < graceMs) return
    clearInterval(watch)
    void worker.terminate()
  }
  const watch = setInterval(look, ENDING_POLL_MS)
  const exited = exits.get(worker) ?? new Promise((resolve) => worker.once('exit', resolve))
  exits.set(worker, exited)
  look()
  await exited
  clearInterval(watch)
}

/**
 * Asks `threads` (by default all that this thread started) to exit, and blocks while they close their instances. `waiting` is called
 * regularly with the time waited so far.
 */
export function awaitThreads(waiting: (ms: number) => void, threads: readonly Worker[] = [...started.keys()]): void {
  const all = threads.flatMap((thread) => started.get(thread) ?? [])
  for (const words of all) Atomics.store(words, SHOULD_EXIT, 1)
  const watches = all.map((words) => closingWatch(words, isLeaving()))
  const beganMs = performance.now()
  while (watches.filter((isClosing) => isClosing()).length > 0) {
    waiting(performance.now() - beganMs)
    Atomics.wait(own, SHOULD_EXIT, Atomics.load(own, SHOULD_EXIT), ENDING_POLL_MS)
  }
}

/**
 * Returns a function that is true while a thread has open instances and has made progress within NO_PROGRESS_MS, counted from now. With
 * `abandonsChecks`, the instances of checks count only for CHECK_CLOSE_MS.
 */
function closingWatch(words: Int32Array, abandonsChecks: boolean): () => boolean {
  const beganMs = performance.now()
  let moves = Atomics.load(words, PROGRESS)
  let movedAtMs = beganMs
  return () => {
    const now = Atomics.load(words, PROGRESS)
    if (now !== moves) movedAtMs = performance.now()
    moves = now
    const abandoned = abandonsChecks && performance.now() - beganMs >= CHECK_CLOSE_MS ? Atomics.load(words, OPEN_IN_CHECKS) : 0
    return Atomics.load(words, OPEN) > abandoned && performance.now() - movedAtMs < NO_PROGRESS_MS
  }
}

/** Whether this thread works for a check. */
export function isInCheck(): boolean {
  return Atomics.load(own, IS_CHECK) === 1
}

/** Whether a check that this thread started is still running. */
export function hasRunningCheck(): boolean {
  return [...started.values()].some((words) => Atomics.load(words, IS_CHECK) === 1)
}

/** Whether this thread or one of its ancestors was asked to exit. In the main thread, true only during its exit. */
export function isLeaving(): boolean {
  return shared.chain.some((words) => Atomics.load(words, SHOULD_EXIT) !== 0)
}

/** Call this in the main thread when the process exits. */
export function announceExit(): void {
  Atomics.store(own, SHOULD_EXIT, 1)
}

export function isProcessExiting(): boolean {
  return Atomics.load(shared.chain.at(-1)!, SHOULD_EXIT) !== 0
}

/** The open instances in all threads of the process. A Python vector environment counts as one. */
export function openInProcess(): number {
  return Atomics.load(shared.chain.at(-1)!, OPEN)
}

/** Whether any thread of the process has an open instance for a check. */
export function hasOpenCheck(): boolean {
  return Atomics.load(shared.chain.at(-1)!, OPEN_IN_CHECKS) > 0
}

export function countOpen(change: number, inChecks = isInCheck() ? change : 0): void {
  for (const words of shared.chain) {
    Atomics.add(words, OPEN, change)
    Atomics.add(words, OPEN_IN_CHECKS, inChecks)
  }
  moved()
}

/** Records that an instance made progress, which restarts the deadline of any thread that waits for the current thread to exit. */
export function moved(): void {
  for (const words of shared.chain) Atomics.add(words, PROGRESS, 1)
}

/** Lets this thread, and the threads that it starts from now on, have a first index of their own. This is for the thread of a further peer. */
export function numberApart(): void {
  shared.first = sharedWords(1)
}

/** Sets the lowest index for all threads of this thread's peer. */
export function numberFrom(first: number): void {
  Atomics.store(shared.first, 0, first)
}

export function firstIndex(): number {
  return Atomics.load(shared.first, 0)
}

/** Claims the lowest index from `firstIndex` on that no other instance in this process holds. Throws `option` if all are taken. */
export function claimIndex(): number {
  for (let index = firstIndex(); index < INDICES_MAX; index++)
    if (Atomics.compareExchange(shared.owners, index, 0, threadId + 1) === 0) return index
  const message = `{index} numbers at most ${INDICES_MAX.toLocaleString('en-US')} instances at once; use fewer with ${assignment('environments', 'N')}.`
  throw new GrapevineError('option', 'local', message)
}

export function releaseIndex(index: number): void {
  Atomics.store(shared.owners, index, 0)
}
