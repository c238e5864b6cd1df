/**
 * The attack "A Little Is Enough": the honest mean minus a few standard deviations in every coordinate, so that the forged replica stays
 * within the spread of the honest ones. [arXiv 1902.06156]
 */
import { type Attack, honestMoments } from './attack.ts'

/** As in the paper's experiments with a quarter of corrupt workers. */
const DEVIATIONS = 1.5

export function alie(): Attack {
  return {
    lie(_own, knowledge) {
      const { mean, deviation } = honestMoments(knowledge)
      return mean.map((value, i) => value - DEVIATIONS * deviation[i]!)
    },
  }
}
