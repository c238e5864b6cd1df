/**
 * Gives a rehearsal's thread control of Math.random, so that an environment that draws from it can show that its instances are independent.
 * The numbers stay uniform and unrelated. Training, evaluations and the user's own threads keep Node's generator.
 */
import type { Chance } from '../../../envs/rehearsal/plays.ts'
import type { Random } from '../../../ports/random.ts'
import { seededRandom } from '../../../util/random.ts'

/** Call this before the user's module is imported, which may keep a reference to the function. */
export function controlChance(): Chance {
  const unseeded = Math.random
  let [seed, isUsed] = [null as number | null, false]
  let stream: Random | null = null
  Math.random = () => {
    if (seed === null) return unseeded()
    isUsed = true
    stream ??= seededRandom('Math.random', seed)
    return stream.uniform()
  }
  return {
    seed(next) {
      ;[seed, stream] = [next, null]
    },
    isUsed: () => isUsed,
  }
}
