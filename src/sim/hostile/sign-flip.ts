/** An attack that sends the negated mean of the honest peers' parameters, which has a plausible norm but points the opposite way. */
import { type Attack, honestMoments } from './attack.ts'

export function signFlip(): Attack {
  return { lie: (_own, knowledge) => honestMoments(knowledge).mean.map((value) => -value) }
}
