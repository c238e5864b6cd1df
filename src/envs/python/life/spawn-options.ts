/**
 * The spawn options of the Python processes that run environments. Each process gets its own process group, which Ctrl-C in a terminal does
 * not reach. It also gets an environment variable by which a cleanup process (warden.ts) finds and ends whatever the process leaves
 * running.
 */

import { CLOSE_TIMEOUT_MS } from '../../host/life/limits.ts'
import { HAS_WARDENS } from '../../host/life/warden.ts'
import { oneThreadEach } from '../blas.ts'

/**
 * Up to `count` hash seeds that differ from the workers' usual one. There are none if the user has fixed PYTHONHASHSEED, because the user's
 * own programs then have that seed too.
 */
export function otherHashSeeds(count: number): number[] {
  return /^\d+$/.test(process.env.PYTHONHASHSEED ?? '') ? [] : Array.from({ length: count }, (_, i) => i + 1)
}

/** `oneThread` limits NumPy and PyTorch to one thread, unless the user has chosen a number. `hashSeed` replaces the usual hash seed. */
export function spawnOptions(mark: string, oneThread = false, hashSeed?: number) {
  const threads = oneThread ? oneThreadEach(process.env) : {}
  // With a random hash seed, the order of a set of strings would differ between two runs with the same --seed.
  const hashing = { PYTHONHASHSEED: String(hashSeed ?? process.env.PYTHONHASHSEED ?? 0) }
  const env = { ...process.env, ...hashing, ...threads, [mark]: '1', GRAPEVINE_CLOSE_SECONDS: String(CLOSE_TIMEOUT_MS / 1_000) }
  return { env, detached: HAS_WARDENS, windowsHide: true }
}
