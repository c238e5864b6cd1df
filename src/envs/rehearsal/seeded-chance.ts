/**
 * Gives a rehearsal's thread control of Math.random, so that an environment that draws from it can show that its instances are independent.
 * The numbers stay uniform and unrelated. Training, evaluations and the user's own threads keep Node's generator.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { Random } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { sharedWords } from '../../util/threads/shared.ts'
import type { Chance } from './plays.ts'

const SHARED = 'grapevine: chance of a rehearsal'

/** The shared words: how often a seed has been set, the last seed, and whether a number has been drawn since the first. */
const [SEEDINGS, SEED, IS_USED] = [0, 1, 2]

/** Call this before the user's module is imported, which may keep a reference to the function. */
export function controlChance(): Chance {
  const words = sharedWords(3)
  setEnvironmentData(SHARED, words)
  followChance()
  return {
    seed(next) {
      Atomics.store(words, SEED, next)
      Atomics.add(words, SEEDINGS, 1)
    },
    isUsed: () => Atomics.load(words, IS_USED) === 1,
  }
}

/** Makes this thread's Math.random follow the rehearsal that has started the thread. Does nothing outside a rehearsal. */
export function followChance(): void {
  const words = getEnvironmentData(SHARED) as Int32Array | undefined
  if (words === undefined) return
  const unseeded = Math.random
  let seedings = 0
  let stream: Random | null = null
  Math.random = () => {
    const now = Atomics.load(words, SEEDINGS)
    if (now !== seedings) [seedings, stream] = [now, seededRandom('Math.random', Atomics.load(words, SEED))]
    if (stream === null) return unseeded()
    Atomics.store(words, IS_USED, 1)
    return stream.uniform()
  }
}
