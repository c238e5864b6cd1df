/**
 * The seeds that Grapevine invents for environments. Simulators such as SUMO take a seed as a signed 32-bit integer, so each stays below
 * 2^31, also after a vector has added an environment's index. A built-in environment takes any seed.
 */
import type { Random } from '../ports/random.ts'
import { VECTOR_ROWS_MAX } from './limits.ts'
import { sourceOf } from './source.ts'

/** The exclusive upper bound of what `reset` gets. */
export const SEED_LIMIT = 2_147_483_648

/** The exclusive upper bound of a vector's seed, which leaves room for the index of every row. The bridge's rows.py repeats it. */
const VECTOR_SEED_LIMIT = SEED_LIMIT - VECTOR_ROWS_MAX

/** The seed offset per fault. It is odd and large, so that the seeds after faults do not coincide with those of neighbouring rows. */
const SEED_STRIDE = 0x9e3779b1

/** `seed` itself if every simulator takes it with any row's index added, and otherwise a smaller one that follows from it. */
export function fittingSeed(seed: number): number {
  return seed % VECTOR_SEED_LIMIT
}

/** The seed that the environment `id` gets for `seed`. */
export function seedFor(id: string, seed: number): number {
  return sourceOf(id).kind === 'builtin' ? seed : fittingSeed(seed)
}

export function drawSeed(random: Pick<Random, 'uint32'>): number {
  return fittingSeed(random.uint32() % SEED_LIMIT)
}

/** The seed that replaces `seed` after this number of `faults`. */
export function seedAfter(seed: number, faults: number): number {
  return faults === 0 ? seed : fittingSeed(seed + faults * SEED_STRIDE)
}
