import { emptyNormalisers } from '../envs/wrappers/wrap.ts'
import type { ActingReplica } from '../learn/evaluate/episode-runner.ts'
import type { PolicyFile } from '../ports/policy.ts'
import type { Normaliser } from '../ports/replica.ts'
import { statisticsIn } from './saved-statistics.ts'

export function replicaOf({ facts: { observe, wrappers }, parameters }: PolicyFile): ActingReplica {
  const saved = statisticsIn(observe).map(({ mean, variance }) => momentsOf(mean, variance))
  // The other wrappers get empty statistics. Those of rewards affect neither the policy's input nor its raw returns.
  const normalisers = wrappers.flatMap(({ id }) => (id === 'normaliseObservations' ? saved.shift()! : emptyNormalisers(id)))
  return { parameters, normalisers }
}

/** Running moments with the given mean and variance. A count of 1 is enough, because evaluation reads only those two. */
function momentsOf(mean: readonly number[], variance: readonly number[]): Normaliser {
  return { count: 1, mean: Float64Array.from(mean), m2: Float64Array.from(variance) }
}
