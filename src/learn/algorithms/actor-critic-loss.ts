/**
 * The loss that actor-critic algorithms share: policy-gradient loss + value loss - entropy bonus, each averaged over the rows of the last
 * forward pass.
 *
 *     network.forward(parameters, observations, rows)
 *     loss.score(actions)
 *     if (loss.differentiate(actions, advantages, targets)) network.backward(...)
 *
 * No gradient flows through the advantages or the targets.
 */

import type { EngineNetwork } from '../../engines/engine.ts'
import { policyGradientLoss, valueLoss } from '../maths/losses.ts'
import { type Actions, type Outputs, type PolicyHead, prefix } from '../networks/heads/head.ts'
import { PresentRows } from './present-rows.ts'

export interface ActorCriticCoefficients {
  readonly valueCoefficient: number
  readonly entropyCoefficient: number
}

const TERMS = ['policy loss', 'value loss', 'entropy'] as const

/** Names the loss terms whose bits are set in a `badMask`, or returns "gradient" if none is. */
export function namedTerms(mask: number): string {
  const bad = TERMS.filter((_, bit) => (mask & (1 << bit)) !== 0)
  return bad.length === 0 ? 'gradient' : bad.join(' and ')
}

export class ActorCriticLoss {
  policyLoss = 0
  /** Mean squared error, without its coefficient. */
  valueLoss = 0
  /** The policy's mean entropy in nats. */
  entropy = 0
  /** The log-probabilities of the actions last passed to `score` [rows]. */
  readonly logProbs: Float32Array
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  readonly #coefficients: ActorCriticCoefficients
  readonly #dLogProbs: Float32Array
  #present: PresentRows | null = null

  constructor(network: EngineNetwork, policy: PolicyHead, rows: number, coefficients: ActorCriticCoefficients) {
    this.logProbs = new Float32Array(rows)
    this.#network = network
    this.#policy = policy
    this.#coefficients = coefficients
    this.#dLogProbs = new Float32Array(rows)
  }

  /** Computes the log-probabilities of `actions`, and the entropy, from the last forward pass. */
  score(actions: Actions): void {
    this.entropy = this.#policy.evaluate(actions, this.logProbs)
  }

  /**
   * Writes the gradients of the network's outputs for the actions last passed to `score`. Returns false if a loss term is not finite. All
   * arrays are [rows]. Rows whose flag in `absent` is 1 (an agent of a multi-agent environment that did not take part in the step) are left
   * out.
   */
  differentiate(actions: Actions, advantages: Float32Array, targets: Float32Array, absent: Uint8Array | null = null): boolean {
    if (absent?.includes(1)) this.#differentiatePresent(actions, advantages, targets, absent)
    else this.#differentiate(this.#network, this.#policy, actions, this.logProbs, advantages, targets)
    return Number.isFinite(this.total)
  }

  #differentiatePresent(actions: Actions, advantages: Float32Array, targets: Float32Array, absent: Uint8Array): void {
    this.#present ??= new PresentRows(this.#network, this.#policy)
    const present = this.#present
    const logProbs = new Float32Array(present.narrow(absent))
    if (logProbs.length === 0) this.policyLoss = this.valueLoss = this.entropy = 0
    else {
      const taken = present.of(actions, this.#policy.width)
      this.entropy = present.policy.evaluate(taken, logProbs)
      this.#differentiate(present, present.policy, taken, logProbs, present.of(advantages), present.of(targets))
    }
    present.spread()
  }

  #differentiate(
    outputs: Outputs,
    policy: PolicyHead,
    actions: Actions,
    logProbs: Float32Array,
    advantages: Float32Array,
    targets: Float32Array,
  ): void {
    const { valueCoefficient, entropyCoefficient } = this.#coefficients
    const dLogProbs = prefix(this.#dLogProbs, logProbs.length)
    this.policyLoss = policyGradientLoss(logProbs, advantages, dLogProbs)
    this.valueLoss = valueLoss(outputs.output('value'), targets, valueCoefficient, outputs.outputGradient('value'))
    policy.backward(actions, dLogProbs, -entropyCoefficient / logProbs.length)
  }

  get total(): number {
    const { valueCoefficient, entropyCoefficient } = this.#coefficients
    return this.policyLoss + valueCoefficient * this.valueLoss - entropyCoefficient * this.entropy
  }

  /** Names the terms that are not finite, such as "policy loss and value loss". Returns "gradient" if all terms are finite. */
  badTerms(): string {
    return namedTerms(this.badMask)
  }

  /** The terms that are not finite as a bit mask, which can be stored in shared memory. */
  get badMask(): number {
    const terms = [this.policyLoss, this.valueLoss, this.entropy]
    return terms.reduce((mask, value, bit) => mask | (Number.isFinite(value) ? 0 : 1 << bit), 0)
  }

  describe(statistics: Record<string, number>): void {
    statistics['train/policy_loss'] = this.policyLoss
    statistics['train/value_loss'] = this.valueLoss
    statistics['train/entropy_loss'] = -this.entropy
    this.#policy.describe(statistics)
  }
}
