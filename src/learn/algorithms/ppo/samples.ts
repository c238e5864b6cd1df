/**
 * The buffers of one PPO iteration: a rollout, its samples, and their minibatches. They are recreated when the rollout or minibatch size
 * changes.
 */
import { exp } from '../../../util/maths.ts'
import type { SeededRandom } from '../../../util/random.ts'
import type { Reader } from '../../collect/observation-rows.ts'
import type { Rollout } from '../../collect/rollout.ts'
import { type Dealing, Minibatches, rowsOf, type Samples } from '../minibatches.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/**
 * The smallest minibatch whose advantages are standardised if `normaliseAdvantages` is `auto`. In smaller ones the standard deviation is
 * mostly noise, which slows learning.
 */
const NORMALISED_SAMPLES = 64

export interface PpoSamples {
  readonly rollout: Rollout
  readonly samples: Samples
  /** The unshuffled samples from row `first` on, in views of minibatch size. They cannot be used with a recurrent network. */
  readonly stretches: readonly (Samples & { readonly first: number })[]
  readonly minibatches: Minibatches
  /** Whether the advantages of a minibatch are standardised. */
  readonly normalise: boolean
}

/**
 * In a group of peers that average their gradients, how one peer's samples are spread over the group's minibatches. The size of the group's
 * whole minibatch decides `normalise`.
 */
export interface Spread extends Dealing {
  readonly normalise: boolean
}

export function samplesOf(
  rollout: Rollout,
  batchSize: number,
  { normaliseAdvantages: normalise, adaptiveLambda }: Pick<Hyperparameters, 'normaliseAdvantages' | 'adaptiveLambda'>,
  random: SeededRandom,
  network: Reader,
  spread?: Spread,
): PpoSamples {
  const { rows, observations, seen, actions, masks, memory, logProbs, values, absent } = rollout
  const samples = {
    ...{ observations, seen, actions, masks, absent, memory, values },
    logProbs: rollout.currentLogProbs ?? logProbs ?? new Float32Array(rows),
    weights: rollout.currentLogProbs && new Float32Array(rows),
    advantages: new Float32Array(rows),
    returns: new Float32Array(rows),
    tails: adaptiveLambda ? new Float32Array(rows) : null,
  }
  const starts = Array.from({ length: Math.ceil(rows / batchSize) }, (_, i) => i * batchSize)
  return {
    ...{ rollout, samples },
    stretches: starts.map((first) => ({ ...rowsOf(samples, first, Math.min(first + batchSize, rows)), first })),
    minibatches: new Minibatches(samples, batchSize, random, network, spread),
    normalise: spread?.normalise ?? normalises(normalise, Math.max(batchSize, memory?.steps ?? 0)),
  }
}

/** Whether the advantages of a minibatch of `samples` samples are standardised. */
export function normalises(setting: Hyperparameters['normaliseAdvantages'], samples: number): boolean {
  return setting === 'always' || (setting === 'auto' && samples >= NORMALISED_SAMPLES)
}

/**
 * Sets the weights of the decoupled loss, which corrects for a rollout that older parameters collected. PPO then clips against the policy
 * at the start of the update, and weights each sample by that policy's probability over the actor's.
 * [Hilton et al. 2021, arXiv 2110.00641]
 */
export function weighSamples({ rollout, samples }: PpoSamples): void {
  const { logProbs, weights, tails } = samples
  if (!weights) return
  for (let i = 0; i < weights.length; i++) {
    weights[i] = exp(logProbs[i]! - rollout.logProbs![i]!)
    if (tails) tails[i]! *= weights[i]!
  }
}
