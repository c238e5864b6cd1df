/**
 * How far the policy moves in a round, for the check of the common step: the KL divergence from the policy that collected a rollout, once after the
 * peer's own updates and once after the step that replaced them, on the same samples. It is estimated as half the mean square of the log-ratios, which
 * no single sample blows up. Nothing is computed unless `afterIteration` is called, and nothing that is learned changes.
 */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import type { PolicyMoves } from '../../../ports/learner.ts'
import type { PolicyHead } from '../../networks/heads/head.ts'
import { forbidChoices } from '../../networks/policy-head.ts'
import type { Minibatches } from '../minibatches.ts'

/** Samples of an estimate, in whole minibatches: enough for a ratio of two within a fifth, at about 1 % of an iteration's time. */
const SAMPLES = 128

export class MoveMeter {
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  readonly #policy: PolicyHead
  readonly #logProbs: Float32Array
  /** Of the last iteration; null: nobody asked. */
  #own: number | null = null
  #moves: PolicyMoves | null = null

  constructor(network: EngineNetwork, parameters: Arena, policy: PolicyHead, maxRows: number) {
    this.#network = network
    this.#parameters = parameters
    this.#policy = policy
    this.#logProbs = new Float32Array(maxRows)
  }

  /** Measures the peer's own move, and returns both of the round before. */
  afterIteration(rollout: Minibatches): PolicyMoves | null {
    this.#own = this.#divergence(rollout)
    return this.#moves
  }

  /** While `rollout` is still that of the last iteration. */
  beforeIteration(rollout: Minibatches): void {
    this.#moves = this.#own === null ? null : { own: this.#own, common: this.#divergence(rollout) }
    this.#own = null
  }

  #divergence(rollout: Minibatches): number {
    let sum = 0
    let count = 0
    for (let i = 0; i < rollout.count && count < SAMPLES; i++) {
      const { observations, actions, masks, memory, absent, logProbs: then } = rollout.take(i)
      const now = this.#logProbs.subarray(0, then.length)
      this.#network.forward(this.#parameters, observations, now.length, memory)
      forbidChoices(this.#network, masks)
      this.#policy.evaluate(actions, now)
      for (let row = 0; row < now.length; row++) {
        if (absent?.[row] === 1) continue
        const logRatio = now[row]! - then[row]!
        sum += (logRatio * logRatio) / 2
        count++
      }
    }
    return sum / Math.max(1, count)
  }
}
