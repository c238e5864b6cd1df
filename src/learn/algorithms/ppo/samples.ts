/** What PPO learns from at a time: a rollout, its samples, and how they are dealt out. Made anew where rollouts and batches change their size. */
import type { SeededRandom } from '../../../util/random.ts'
import type { RolloutSource } from '../../collect/rollout.ts'
import { type Dealing, Minibatches, rowsOf, type Samples } from '../minibatches.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/** Samples from which on `auto` standardises the advantages of a minibatch: below, their deviation is mostly noise and learning slows down. */
const NORMALISED_SAMPLES = 64

export interface PpoSamples<Source extends RolloutSource> {
  readonly rollout: Source
  readonly samples: Samples
  /** The samples in order, in views as long as a minibatch; of no use where the network has a memory. */
  readonly stretches: readonly Samples[]
  readonly minibatches: Minibatches
  /** Whether the advantages of a minibatch are standardised. */
  readonly normalise: boolean
}

/** A member's samples are spread over the group's minibatches, whose size decides whether they are standardised. */
export interface Spread extends Dealing {
  readonly normalise: boolean
}

/** `inputs`: of the network that learns. */
export function samplesOf<Source extends RolloutSource>(
  rollout: Source,
  batchSize: number,
  { normaliseAdvantages: normalise, adaptiveLambda }: Pick<Hyperparameters, 'normaliseAdvantages' | 'adaptiveLambda'>,
  random: SeededRandom,
  inputs: Float32Array,
  spread?: Spread,
): PpoSamples<Source> {
  const { rows, observations, actions, masks, memory, logProbs, values, absent } = rollout
  const samples = {
    ...{ observations, actions, masks, absent, memory, values },
    logProbs: logProbs ?? new Float32Array(rows),
    advantages: new Float32Array(rows),
    returns: new Float32Array(rows),
    tails: adaptiveLambda ? new Float32Array(rows) : null,
  }
  const starts = Array.from({ length: Math.ceil(rows / batchSize) }, (_, i) => i * batchSize)
  return {
    ...{ rollout, samples },
    stretches: starts.map((start) => rowsOf(samples, start, Math.min(start + batchSize, rows))),
    minibatches: new Minibatches(samples, batchSize, random, inputs, spread),
    normalise:
      spread?.normalise ??
      (normalise === 'always' || (normalise === 'auto' && Math.max(batchSize, memory?.steps ?? 0) >= NORMALISED_SAMPLES)),
  }
}
