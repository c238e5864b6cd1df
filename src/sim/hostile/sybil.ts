/**
 * A Sybil attack: one attacker with many identities. All send the same replica, a few typical distances from the honest mean in a fixed
 * direction, so that they look like a consensus. With enough identities, one machine is a majority.
 */
import { sumOfSquares } from '../../average/distance.ts'
import { seededRandom } from '../../util/random.ts'
import { type Attack, honestMoments } from './attack.ts'

const DISTANCE = 3

export function sybil(): Attack {
  return {
    lie(_own, knowledge) {
      const { mean, deviation } = honestMoments(knowledge)
      const random = seededRandom('sybil')
      const step = DISTANCE * Math.sqrt(sumOfSquares(deviation) / mean.length)
      return mean.map((value) => value + (random.uniform() < 0.5 ? -step : step))
    },
  }
}
