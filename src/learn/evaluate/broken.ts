/** What becomes of an episode that a fault of the environment has ended. It is never left out, because the policy may cause the faults. */
import type { FaultFacts, FaultTeller } from '../../envs/contract/types.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/** The code of the refusal, and of the warning that takes its place. */
export const BROKEN_EPISODES = 'broken_episodes'

/** A broken episode ends the evaluation, counts with what it had earned, or counts as no better than the worst episode seen. */
export type BrokenRule = 'fails' | 'earned' | 'worst'

export interface Fault {
  readonly message: string
  readonly cause: unknown
}

/** Hears the faults of an evaluation's instances, and also passes them on to `other`. */
export class Faults implements FaultTeller {
  readonly first = 0
  last: Fault | undefined
  readonly #other: FaultTeller | undefined
  #untaken: Fault | undefined

  constructor(other?: FaultTeller) {
    this.#other = other
  }

  tell(message: string, facts?: FaultFacts): void {
    this.#other?.tell(message, facts)
    this.last = { message, cause: facts?.thrown }
    this.#untaken ??= this.last
  }

  /** The first fault since the last call. */
  take(): Fault | undefined {
    const fault = this.#untaken
    this.#untaken = undefined
    return fault
  }
}

/** The error for `fault`, which has ended these `episodes`. There are none if the fault came in `reset`. */
export function brokenError(
  episodes: readonly { readonly episode: number; readonly seed: number | null }[],
  fault?: Fault,
): GrapevineError {
  const named = episodes.map(({ episode, seed }) => `${episode + 1}${seed === null ? '' : ` (seed ${seed})`}`)
  const where = named.length === 0 ? 'while an episode began' : `in episode${named.length === 1 ? '' : 's'} ${named.join(', ')}`
  const message = `The environment failed ${where}, so there is no result. ${fault?.message ?? ''} Mend that fault, because a mean without such episodes would be too good. To count them with what they had earned, add ${flag('accept', BROKEN_EPISODES)}.`
  const error = new GrapevineError(BROKEN_EPISODES, 'local', message, { seeds: episodes.map(({ seed }) => seed) })
  return Object.assign(error, fault?.cause !== undefined && { cause: fault.cause })
}
