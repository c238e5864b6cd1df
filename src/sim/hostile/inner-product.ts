/**
 * Inner-product manipulation: the honest peers' movement in parameter space since the attacker last sent parameters, reversed and scaled up
 * so that the overall mean moves backwards. [Fall of Empires, arXiv 1903.03936]
 */
import { type Attack, honestMoments } from './attack.ts'

/** The factor by which the reversed movement exceeds the length that would just cancel the honest peers' progress. */
const EXCESS = 1.5

export function innerProduct(): Attack {
  let before: Float32Array | null = null
  return {
    lie(_own, knowledge) {
      const { mean } = honestMoments(knowledge)
      const origin = before ?? mean
      const back = (EXCESS * knowledge.honest().length) / knowledge.attackers
      before = mean
      return mean.map((value, i) => origin[i]! - back * (value - origin[i]!))
    },
  }
}
