/**
 * The dissensus attack, which drives replicas apart. It pushes away from the mean, in the direction of the honest replica that is already
 * farthest from it. [arXiv 2202.01545]
 */
import { squaredDistance } from '../../average/distance.ts'
import { type Attack, honestMoments } from './attack.ts'

const FACTOR = 10

export function dissensus(): Attack {
  return {
    lie(_own, knowledge) {
      const { mean } = honestMoments(knowledge)
      const replicas = knowledge.honest()
      const distances = replicas.map((replica) => squaredDistance(replica, mean))
      const farthest = replicas[distances.indexOf(Math.max(...distances))]!
      return mean.map((value, i) => value + FACTOR * (farthest[i]! - value))
    },
  }
}
