/**
 * The learning part of a PPO iteration: several epochs of shuffled minibatches, each of which is one Adam step on the clipped surrogate,
 * the value loss and an entropy bonus (loss.ts). An update whose loss or gradient is not finite is skipped and reported; the rollout's
 * other minibatches are still used. In a group, and among a peer's shards, every gradient is averaged before its step.
 */
import type { Arena, EngineNetwork } from '../../../engines/engine.ts'
import type { Space } from '../../../envs/contract/types.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { LaggingActor } from '../../collect/lagging-actor.ts'
import type { Tempo } from '../../collect/tempo.ts'
import { ofPresent, standardisePresent } from '../../maths/absent.ts'
import { smoothAmounts } from '../../maths/amounts.ts'
import { linearSchedule } from '../../maths/schedules.ts'
import type { PolicyHead } from '../../networks/heads/head.ts'
import { drawBackMeans, keepNoise, leastLogStd } from '../../networks/heads/movable.ts'
import { forbidChoices } from '../../networks/policy-head.ts'
import { hasTables } from '../../networks/tables.ts'
import type { Samples } from '../minibatches.ts'
import { type Assignment, powerSums, type Reducing, standardiseBy, summed } from '../reducing.ts'
import type { UpdateStep } from '../update.ts'
import type { Adaptation } from './adaptation.ts'
import type { Hyperparameters } from './hyperparameters.ts'
import { type PpoCoefficients, PpoLoss, type PpoTerms } from './loss.ts'
import { PolicyRate } from './policy-rate.ts'
import type { PpoSamples } from './samples.ts'
import { badTerms, meansOf, Sums, weighted } from './sums.ts'

/** The updates on a rollout stop early at this multiple of `targetKl`, so the policy may overshoot a little. [Stable-Baselines3] */
const KL_TOLERANCE = 1.5

/**
 * The updates on a rollout stop once a discrete policy's entropy exceeds `times` its mean over the iteration so far, plus `nats`. If every
 * action of a rollout was right, only the exploration terms of the loss have a gradient, which Adam scales up to full steps. Neither the
 * clip range nor the approximate KL divergence restrains those steps, because both see only the actions that were taken.
 */
const ENTROPY_RISE = { times: 1.5, nats: 0.005 }

/**
 * The fraction of the log-barrier's initial weight (maths/barrier.ts) that remains at the end of its schedule. With 0, an action that has
 * once become very rare would never be tried again.
 */
const LASTING_BARRIER = 0.05

/**
 * Marks an update that is abandoned because a group is waiting for this learner to join. The rollout may have ended early for the same
 * reason.
 */
const GIVEN_UP = 'given up'

export interface Learning {
  readonly network: EngineNetwork
  readonly parameters: Arena
  readonly update: UpdateStep
  readonly policy: PolicyHead
  readonly actionSpace: Space
  readonly adaptation: Adaptation
  /** With a policy lag, the actor that collects the next rollout between the forward and backward passes. Otherwise null. */
  readonly actor: LaggingActor | null
  readonly tempo: Tempo | undefined
}

export class Epochs {
  /** The loss terms of the last iteration. */
  sums = new Sums()
  /** This iteration's factor for the policy's updates: 0 while only the critic learns (`criticWarmupSteps`), then rising to 1. */
  warmth = 1
  readonly coefficients: PpoCoefficients
  readonly #learning: Learning
  readonly #settings: Hyperparameters
  readonly #horizonSteps: number
  readonly #gradient: Arena
  readonly #loss: PpoLoss
  /** Null if the policy has the same learning rate as the critic. */
  readonly #policyRate: PolicyRate | null
  /** The action space, if it has integer actions whose neighbouring values share their gradient (maths/amounts.ts). Otherwise null. */
  readonly #amounts: Space | null
  /**
   * The action space, if a Gaussian mean far beyond its bounds is pulled back (networks/heads/movable.ts). That is done only with
   * `normaliseAdvantages` set to `running`, so that a tuned preset keeps the loss with which it was tuned.
   */
  readonly #bounded: Exclude<Space, { kind: 'discrete' }> | null
  readonly #leastLogStd: number
  readonly #limitsEntropy: boolean

  constructor(learning: Learning, own: Hyperparameters, { algorithm, network: spec }: LearnerSettings) {
    const { network, policy, actionSpace } = learning
    this.#learning = learning
    this.#settings = own
    this.#horizonSteps = algorithm.horizonSteps
    this.#gradient = network.allocate()
    this.#loss = new PpoLoss(network, policy)
    const hasOneRate = own.adaptiveKl === null && own.criticWarmupSteps === 0 && !hasTables(spec)
    this.#policyRate = hasOneRate ? null : new PolicyRate(network, own.logStdRate, own.flatCopyScale)
    const isContinuous = actionSpace.kind !== 'discrete' && actionSpace.low.length > 0
    this.#amounts = own.smoothAmounts && 'ordered' in actionSpace ? actionSpace : null
    this.#bounded = isContinuous && own.normaliseAdvantages === 'running' ? actionSpace : null
    this.#leastLogStd = leastLogStd(spec, 'always')
    this.#limitsEntropy = own.stopOnEntropyRise && !isContinuous
    const { clipRange, valueClipRange, valueCoefficient, entropyCoefficient } = own
    this.coefficients = { clipRange, valueClipRange, valueCoefficient, entropyCoefficient }
  }

  /** Sets the loss's coefficients for an iteration that begins after `steps` environment steps. `widening` multiplies the clip range. */
  schedule(steps: number, widening: number): void {
    const { adaptation, update } = this.#learning
    const { clipRange, finalClipRange, valueClipRange, valueCoefficient, entropyCoefficient, logBarrier, explorationSteps } = this.#settings
    this.warmth = adaptation.warmth(steps)
    Object.assign(this.coefficients, {
      clipRange: widening * linearSchedule(clipRange, finalClipRange, this.#horizonSteps, update.scheduleSteps),
      valueClipRange,
      valueCoefficient,
      entropyCoefficient,
      logBarrier: linearSchedule(logBarrier, logBarrier * LASTING_BARRIER, explorationSteps, steps),
    })
  }

  /** Runs all epochs over the rollout. `assignment` is null for a learner without shards or a group. */
  *run({ minibatches, normalise }: PpoSamples, assignment: Assignment | null): Reducing<void> {
    this.sums = new Sums()
    for (let epoch = 0; epoch < this.#settings.epochs; epoch++) {
      this.sums.beginEpoch()
      this.#learning.actor?.keepUp()
      minibatches.shuffle()
      if (normalise && assignment) {
        const sums = yield* summed(minibatches.all.flatMap(({ advantages, absent }) => powerSums(advantages, absent)))
        for (const [i, { advantages }] of minibatches.all.entries()) standardiseBy(advantages, sums.slice(3 * i, 3 * i + 3))
      } else if (normalise) for (const { advantages, absent = null } of minibatches.all) standardisePresent(advantages, absent)
      for (let i = 0; i < minibatches.count; i++) {
        const batch = minibatches.take(i)
        const terms = assignment ? yield* this.#differentiateInGroup(batch, assignment) : (this.#givenUp() ?? this.#differentiate(batch))
        if (terms === GIVEN_UP || (terms !== null && !this.#descend(terms))) return
      }
    }
  }

  /**
   * Writes the loss's gradient to `#gradient`, and returns the loss terms. Null if the minibatch is empty, or all its rows are flagged
   * `absent`.
   */
  #differentiate(batch: Samples): PpoTerms | null {
    const { network, parameters, actor, adaptation } = this.#learning
    const { observations, masks, memory, advantages, weights, absent = null } = batch
    const rows = advantages.length
    if (rows === 0 || absent?.includes(0) === false) return null
    // An importance weight is positive, so multiplying the advantage by it weights the sample's whole clipped surrogate. The weights do not
    // accumulate, because each epoch has a new copy of the advantages.
    if (weights) for (let i = 0; i < rows; i++) advantages[i]! *= weights[i]!
    actor?.keepUp()
    network.forward(parameters, observations, rows, memory)
    forbidChoices(network, masks)
    if (this.sums.epochs === 1) adaptation.trace?.measure(batch)
    const terms = this.#loss.evaluate(batch, this.coefficients)
    if (this.#amounts) smoothAmounts(this.#amounts, network.outputGradient('logits'))
    if (Number.isFinite(this.#leastLogStd)) keepNoise(network, this.#leastLogStd)
    if (this.#bounded) drawBackMeans(network, this.#bounded, absent)
    actor?.keepUp()
    network.backward(parameters, observations, rows, this.#gradient)
    return terms
  }

  /** Like `#differentiate`, but averaged over the minibatches of all shards and members. */
  *#differentiateInGroup(batch: Samples, { inGroup }: Assignment): Reducing<PpoTerms | typeof GIVEN_UP | null> {
    const { update } = this.#learning
    const own = this.#differentiate(batch)
    const samples = ofPresent(batch.advantages, batch.absent ?? null).length
    if (own !== null && !Number.isFinite(own.loss)) update.skip(badTerms(own))
    // All shards of a peer must abandon the same update, so the all-reduce also tells whether any shard wants to.
    const vote = inGroup ? [] : [Number(this.#givenUp() !== null)]
    const { weight, sums } = yield* update.averaged(this.#gradient, samples, Float64Array.of(...weighted(own, samples), ...vote))
    if (!inGroup && sums.at(-1)! > 0) return GIVEN_UP
    return weight === 0 ? null : meansOf(sums, weight)
  }

  #givenUp(): typeof GIVEN_UP | null {
    return this.#learning.tempo?.isLate() ? GIVEN_UP : null
  }

  /** Makes one optimiser step, unless the loss is not finite. Returns false if a limit is exceeded, which ends the iteration. */
  #descend(terms: PpoTerms): boolean {
    const { update, actor, adaptation } = this.#learning
    if (!Number.isFinite(terms.loss)) {
      update.skip(badTerms(terms))
      return true
    }
    this.sums.addKl(terms.surrogate.approximateKl)
    const { targetKl, adaptiveKl } = this.#settings
    if (targetKl !== null && terms.surrogate.approximateKl > KL_TOLERANCE * targetKl) return false
    const { entropy, updates } = this.sums
    if (this.#limitsEntropy && terms.entropy > (ENTROPY_RISE.times * entropy) / updates + ENTROPY_RISE.nats) return false
    this.#policyRate?.scale(adaptiveKl === null ? null : adaptation.policyRate, this.warmth)
    actor?.keepUp()
    if (update.apply(this.#gradient)) this.sums.addUpdate(terms, update.gradientNorm)
    actor?.keepUp()
    return true
  }
}
