/**
 * PPO's whole loss on one minibatch: clipped surrogate + value coefficient * value loss - entropy coefficient * entropy, averaged over the
 * samples. Rows flagged `absent`, such as those of an agent that did not take part in the step, are left out. Its derivatives are written
 * to the network's output gradients, ready for `backward`. [Schulman et al. 2017, arXiv 1707.06347]
 */

import type { EngineNetwork } from '../../../engines/engine.ts'
import { clippedSurrogateLoss, clippedValueLoss, type SurrogateStatistics, valueLoss } from '../../maths/losses.ts'
import { type Outputs, type PolicyHead, Scratch } from '../../networks/heads/head.ts'
import type { Samples } from '../minibatches.ts'
import { PresentRows } from '../present-rows.ts'

export interface PpoCoefficients {
  /** Epsilon of the clipped surrogate. */
  clipRange: number
  /** The clip range for the change of a value from the old one, or null for no clipping. */
  readonly valueClipRange: number | null
  readonly valueCoefficient: number
  entropyCoefficient: number
  /** The weight of the log-barrier (maths/barrier.ts), which enters the gradient but not the reported loss. */
  logBarrier?: number
}

/** The results of `PpoLoss.evaluate`, as means over the minibatch. The same object is reused for every call. */
export interface PpoTerms {
  loss: number
  /** Policy loss, approximate KL and clip fraction. */
  readonly surrogate: SurrogateStatistics
  valueLoss: number
  /** In nats. */
  entropy: number
}

type Scored = Pick<Samples, 'actions' | 'logProbs' | 'values' | 'advantages' | 'returns'>

export class PpoLoss {
  readonly terms: PpoTerms = { loss: 0, surrogate: { loss: 0, approximateKl: 0, clipFraction: 0 }, valueLoss: 0, entropy: 0 }
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  readonly #logProbs = new Scratch()
  readonly #dLogProbs = new Scratch()
  #present: PresentRows | null = null

  constructor(network: EngineNetwork, policy: PolicyHead) {
    this.#network = network
    this.#policy = policy
  }

  /**
   * Call this after the network's forward pass over the minibatch, which must have at least one row that is not `absent`. Writes the output
   * gradients for the backward pass.
   */
  evaluate(batch: Samples, coefficients: PpoCoefficients): PpoTerms {
    if (!batch.absent?.includes(1)) return this.#evaluate(this.#network, this.#policy, batch, coefficients)
    this.#present ??= new PresentRows(this.#network, this.#policy)
    const present = this.#present
    present.narrow(batch.absent)
    const narrowed = {
      actions: present.of(batch.actions, this.#policy.width),
      logProbs: present.of(batch.logProbs),
      values: present.of(batch.values),
      advantages: present.of(batch.advantages),
      returns: present.of(batch.returns),
    }
    this.#evaluate(present, present.policy, narrowed, coefficients)
    present.spread()
    return this.terms
  }

  #evaluate(outputs: Outputs, policy: PolicyHead, batch: Scored, coefficients: PpoCoefficients): PpoTerms {
    const { clipRange, valueClipRange, valueCoefficient, entropyCoefficient, logBarrier = 0 } = coefficients
    const { actions, logProbs: oldLogProbs, values: oldValues, advantages, returns } = batch
    const rows = oldLogProbs.length
    const logProbs = this.#logProbs.first(rows)
    const dLogProbs = this.#dLogProbs.first(rows)
    const values = outputs.output('value')
    const dValues = outputs.outputGradient('value')
    const { terms } = this

    terms.entropy = policy.evaluate(actions, logProbs)
    clippedSurrogateLoss(logProbs, oldLogProbs, advantages, clipRange, dLogProbs, terms.surrogate)
    terms.valueLoss =
      valueClipRange === null
        ? valueLoss(values, returns, valueCoefficient, dValues)
        : clippedValueLoss(values, oldValues, returns, valueClipRange, valueCoefficient, dValues)
    terms.loss = terms.surrogate.loss + valueCoefficient * terms.valueLoss - entropyCoefficient * terms.entropy
    policy.backward(actions, dLogProbs, -entropyCoefficient / rows, logBarrier / rows)
    return terms
  }
}
