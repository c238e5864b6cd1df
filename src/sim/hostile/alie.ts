/**
 * The attack "A Little Is Enough": the honest mean minus a few standard deviations in every coordinate, so that the forged replica stays
 * within the spread of the honest ones. [arXiv 1902.06156]
 */
import { type Attack, honestMoments } from './attack.ts'

/** The number of standard deviations, as in the paper's experiments in which a quarter of the workers are corrupt. */
const DEVIATIONS = 1.5

export function alie(): Attack {
  return {
    lie(_own, knowledge) {
      const { mean, deviation } = honestMoments(knowledge)
      return mean.map((value, i) => value - DEVIATIONS * deviation[i]!)
    },
  }
}
