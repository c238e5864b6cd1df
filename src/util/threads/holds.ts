/**
 * Lets a thread hold off its own termination. A native addon such as Dawn aborts the whole process if its thread is terminated during a call,
 * and a thread is terminated with each of its ancestors. So whoever ends a thread first asks the holders below it to let go.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { awaitWord, sharedWords } from './shared.ts'

/** Each thread has two shared words: whether it is about to end, and the number of holds in it and its descendants. */
const ENDING = 0
const HOLDS = 1

/** A holder that takes longer is terminated anyway. */
const DEADLINE_MS = 30_000

const LINEAGE = 'grapevine: lineage'

/** The words of this thread and of its ancestors. */
const lineage = (getEnvironmentData(LINEAGE) ?? []) as readonly Int32Array[]

/** The holder must poll `isEnding`, from the start on, and call the returned function once it can be terminated. */
export function hold(): () => void {
  const count = (change: number): void => {
    for (const words of lineage) {
      Atomics.add(words, HOLDS, change)
      Atomics.notify(words, HOLDS)
    }
  }
  count(1)
  return () => count(-1)
}

/** Whether this thread or one of its ancestors waits to end. */
export function isEnding(): boolean {
  return lineage.some((words) => Atomics.load(words, ENDING) === 1)
}

/** Returns the words of the next thread that this one starts. */
export function wordsOfNextThread(): Int32Array {
  const words = sharedWords(2)
  setEnvironmentData(LINEAGE, [...lineage, words])
  return words
}

/** Tells the holders in and below the thread of `words` that it ends, and blocks until they have let go. */
export function awaitHolders(words: Int32Array): void {
  Atomics.store(words, ENDING, 1)
  awaitWord(words, HOLDS, (holds) => holds === 0, DEADLINE_MS)
}
