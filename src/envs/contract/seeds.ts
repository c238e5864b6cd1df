/**
 * The seeds that Grapevine invents for environments. Each is a hash, because a weak generator gives neighbouring seeds nearly the same
 * first draws. Simulators such as SUMO take a seed as a signed 32-bit integer, so each stays below 2^31.
 *
 * Vectors, threads and shards count up from one number, as Gymnasium's vectors do. So an invented number is a position in a sequence of
 * hashes, and `instanceSeed` turns it into the seed at the last moment:
 *
 *     vector.reset(drawSeed(random), observations)       // the caller
 *     instance.reset({ seed: instanceSeed(seed + i) })   // the vector
 */
import type { Random } from '../../ports/random.ts'
import { seededRandom } from '../../util/random.ts'
import { VECTOR_ROWS_MAX } from './limits.ts'

/** The exclusive upper bound of what `reset` gets. */
export const SEED_LIMIT = 2_147_483_648

/** The exclusive upper bound of a hash. It leaves room for a user's own vector to add the index of a row. */
const HASH_LIMIT = SEED_LIMIT - VECTOR_ROWS_MAX

/** Numbers from here on are positions in the sequence of hashes. Smaller ones are seeds that a user or a stored sample gave. */
const FIRST_POSITION = 0x1_0000_0000_0000

/** The multipliers of MurmurHash3's finaliser. Both are odd, so multiplying by them permutes the numbers below 2^31. */
const MIXERS = [0x85ebca6b, 0xc2b2ae35]

/** The seed that an instance gets for the number `seed`. Neighbouring positions never get the same seed. */
export function instanceSeed(seed: number): number {
  if (seed < FIRST_POSITION) return seed
  let hash = (seed - FIRST_POSITION) % HASH_LIMIT
  // Permuting again until the result is in range permutes that range.
  do for (const mixer of MIXERS) hash = Math.imul(hash ^ (hash >>> 15), mixer) & (SEED_LIMIT - 1)
  while (hash >= HASH_LIMIT)
  return hash
}

export function drawSeed(random: Pick<Random, 'uint32'>): number {
  return FIRST_POSITION + random.uint32()
}

/** The position from which the seeds for `key` are counted. Different keys give unrelated episodes. */
export function seedsFrom(...key: readonly (number | string)[]): number {
  return drawSeed(seededRandom('seeds', ...key))
}

/** The number that replaces `seed` after this number of `faults`. */
export function seedAfter(seed: number, faults: number): number {
  return faults === 0 ? seed : seedsFrom(seed, 'fault', faults)
}
