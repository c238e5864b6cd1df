/** Creates one instance of an environment as a check, plays a sample in that instance, and closes the instance. */

import type { InstanceUse } from '../../../ports/files.ts'
import type { Options } from '../../contract/options/options.ts'
import { withoutTrials } from '../../contract/options/trials.ts'
import { usedFor } from '../../identity/role.ts'
import { sourceOf } from '../../identity/source.ts'
import { HASH_SEED } from '../../python/tasks/options.ts'
import { makeVectorEnv } from '../../registry.ts'
import { madeAlike, type Player } from '../plays.ts'
import { closing } from '../recording.ts'
import { type Play, playAgain, playRandomly } from './play.ts'

export interface SampleJob {
  readonly id: string
  readonly options: Options
  /** How the instance treats the files that training writes. */
  readonly use: InstanceUse
  /** The episodes to play again, or null for new ones. */
  readonly sample: Play | null
  readonly hashSeed?: number | undefined
}

/** Passes on the errors of an environment that cannot be created, or that fails again and again. */
export function playOnce({ id, options, use, sample, hashSeed }: SampleJob, { nowMs, chance }: Player): Play {
  const ofPython = sourceOf(id).inPython && { processes: 1, ...(hashSeed !== undefined && { [HASH_SEED]: hashSeed }) }
  let faults = 0
  const teller = { first: 0, tell: () => void faults++ }
  const playing = { nowMs, faults: () => faults }
  // Where Math.random can be seeded, what an instance draws from it repeats, and can be compared too.
  const make = () => makeVectorEnv(id, 1, usedFor(id, { ...withoutTrials(options), ...ofPython }, use), teller)
  return closing(chance ? madeAlike(id, withoutTrials(options), { nowMs, chance }, make) : make(), (vector) =>
    sample === null ? playRandomly(vector, playing) : playAgain(vector, sample, playing),
  )
}
