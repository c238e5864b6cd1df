/** Finds out whether an environment follows its seed, by replaying the first steps of its first evaluation. */
import type { Seeding } from '../../ports/evaluator.ts'

/** The number of vector steps that are compared. A different episode nearly always shows in its first observations or rewards. */
export const TRACED_STEPS = 32

/**
 * Classifies how an environment chooses its episodes. A trace is a text of the observations and returns of an evaluation's first steps.
 * `first` is the trace that new instances gave. `replay` plays the same seed and policy again and returns its trace, and `renew` replaces
 * the instances.
 */
export function seedingOf(first: string, replay: () => string, renew: () => void): Seeding {
  if (replay() === first) return 'seeded'
  const secondOfNew = (): string | null => {
    renew()
    return replay() === first ? replay() : null
  }
  // Rare unseeded events can make two traces equal by chance. So `ordered` also requires that two sets of new instances give the same
  // second trace, and that it differs from the first.
  const second = secondOfNew()
  return second !== null && second !== first && second === secondOfNew() ? 'ordered' : 'unseeded'
}
