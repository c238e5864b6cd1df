/** Creates one instance of an environment as a check, plays a sample in that instance, and closes the instance. */
import type { InstanceUse } from '../../ports/files.ts'
import type { Options } from '../options.ts'
import { HASH_SEED } from '../python/tasks/options.ts'
import { makeVectorEnv } from '../registry.ts'
import { closing } from '../rehearsal/recording.ts'
import { usedFor } from '../role.ts'
import { sourceOf } from '../source.ts'
import { withoutTrials } from '../trials/option.ts'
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
export function playOnce({ id, options, use, sample, hashSeed }: SampleJob, nowMs: () => number): Play {
  const ofPython = sourceOf(id).inPython && { processes: 1, ...(hashSeed !== undefined && { [HASH_SEED]: hashSeed }) }
  let faults = 0
  const teller = { first: 0, tell: () => void faults++ }
  const playing = { nowMs, faults: () => faults }
  return closing(makeVectorEnv(id, 1, usedFor(id, { ...withoutTrials(options), ...ofPython }, use), teller), (vector) =>
    sample === null ? playRandomly(vector, playing) : playAgain(vector, sample, playing),
  )
}
