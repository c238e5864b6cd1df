/**
 * The work that A2C and each A3C worker have in common: collect a rollout, compute n-step returns or generalised advantages, and compute
 * the gradient of the actor-critic loss. The caller applies the gradient.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { Rollout, type RolloutOptions } from '../collect/rollout.ts'
import { ofPresent, standardisePresent } from '../maths/absent.ts'
import { explainedVariance } from '../maths/returns.ts'
import { weighByImportance } from '../maths/vtrace.ts'
import type { PolicyHead } from '../networks/heads/head.ts'
import { createPolicyHead, forbidChoices, requireOutput } from '../networks/policy-head.ts'
import type { Hyperparameters } from './a2c/hyperparameters.ts'
import { ActorCriticLoss } from './actor-critic-loss.ts'
import { powerSums, type Reducing, standardiseBy, summed } from './reducing.ts'

/** The hyperparameters that a rollout and its gradient need. */
type GradientSettings = Pick<
  Hyperparameters,
  'rolloutLength' | 'gamma' | 'lambda' | 'normaliseAdvantages' | 'valueCoefficient' | 'entropyCoefficient'
>

export class ActorCriticWorker {
  rollout!: Rollout
  /** The gradient from the last call of `differentiate`. */
  readonly gradient: Arena
  loss!: ActorCriticLoss
  readonly #settings: GradientSettings
  readonly #network: EngineNetwork
  readonly #policy: PolicyHead
  #advantages!: Float32Array
  #returns!: Float32Array

  /** `network` must accept the rows of a whole rollout. */
  constructor(settings: GradientSettings, network: EngineNetwork, policy: PolicyHead, rollout: Rollout) {
    requireOutput(network, 'value', 1)
    this.#settings = settings
    this.#network = network
    this.gradient = network.allocate()
    this.#policy = policy
    this.use(rollout)
  }

  /** Creates a worker with its own rollout of a fixed size. */
  static of(settings: GradientSettings, acting: Omit<RolloutOptions, 'policy' | 'length' | 'gamma'>): ActorCriticWorker {
    const { network, environment } = acting
    const policy = createPolicyHead(network, environment.actionSpace)
    const rollout = new Rollout({ ...acting, policy, length: settings.rolloutLength, gamma: settings.gamma })
    return new ActorCriticWorker(settings, network, policy, rollout)
  }

  /** Switches to another rollout, which must not have more rows than the network accepts. */
  use(rollout: Rollout): void {
    if (rollout === this.rollout) return
    const { rows } = rollout
    this.rollout = rollout
    this.loss = new ActorCriticLoss(this.#network, this.#policy, rows, this.#settings)
    this.#advantages = new Float32Array(rows)
    this.#returns = new Float32Array(rows)
  }

  /** Computes the gradient of the last completed rollout's loss with respect to `parameters`. Returns false if the loss is not finite. */
  differentiate(parameters: Arena): boolean {
    this.#score(parameters)
    if (this.#settings.normaliseAdvantages) standardisePresent(this.#advantages, this.rollout.absent)
    return this.#backward(parameters)
  }

  /** Like `differentiate`, but advantages are standardised over the rollouts of all peers in the group that averages its gradients. */
  *differentiateInGroup(parameters: Arena): Reducing<boolean> {
    this.#score(parameters)
    if (this.#settings.normaliseAdvantages) standardiseBy(this.#advantages, yield* summed(powerSums(this.#advantages, this.rollout.absent)))
    return this.#backward(parameters)
  }

  #score(parameters: Arena): void {
    const { lambda } = this.#settings
    const { observations, actions, masks, memory, rows, logProbs } = this.rollout
    this.rollout.estimate(lambda, this.#advantages, this.#returns)

    this.#network.forward(parameters, observations, rows, memory)
    forbidChoices(this.#network, masks)
    this.loss.score(actions)
    if (logProbs !== null) weighByImportance(this.#advantages, this.loss.logProbs, logProbs)
  }

  #backward(parameters: Arena): boolean {
    const { observations, actions, absent, rows } = this.rollout
    const finite = this.loss.differentiate(actions, this.#advantages, this.#returns, absent)
    if (finite) this.#network.backward(parameters, observations, rows, this.gradient)
    return finite
  }

  /** Changes the settings in place. The loss holds the same object, so it sees the change too. */
  tune(hyperparameters: object): void {
    this.rollout.gamma = Object.assign(this.#settings, hyperparameters).gamma
  }

  describe(statistics: Record<string, number>): void {
    this.loss.describe(statistics)
    statistics['train/explained_variance'] = this.explainedVariance
  }

  get explainedVariance(): number {
    const { values, absent } = this.rollout
    return explainedVariance(ofPresent(values, absent), ofPresent(this.#returns, absent))
  }
}
