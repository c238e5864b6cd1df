/** Shows the negated honest mean, which has a normal norm but points the opposite way. */
import { type Attack, honestMoments } from './attack.ts'

export function signFlip(): Attack {
  return { lie: (_own, knowledge) => honestMoments(knowledge).mean.map((value) => -value) }
}
