/** Finds out whether an environment follows its seed, by playing the beginning of its first evaluation again. */
import type { Seeding } from '../../ports/evaluator.ts'

/** The vector steps that are compared. Another episode nearly always shows in its first observations or rewards. */
export const TRACED_STEPS = 32

/** `first` is the trace of new instances. `replay` returns that of the same seed and policy now, and `renew` replaces the instances. */
export function seedingOf(first: string, replay: () => string, renew: () => void): Seeding {
  if (replay() === first) return 'seeded'
  const secondOfNew = (): string | null => {
    renew()
    return replay() === first ? replay() : null
  }
  // Rare unseeded events can leave two traces equal by chance, so new instances must also differ twice in the same way.
  const second = secondOfNew()
  return second !== null && second !== first && second === secondOfNew() ? 'ordered' : 'unseeded'
}
