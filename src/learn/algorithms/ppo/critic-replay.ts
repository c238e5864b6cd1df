/**
 * Trains the critic of a gossip peer on its recent rollouts. Such a peer collects only a fraction of a whole rollout, often consecutive
 * steps of a single episode. Several updates on those steps quickly remove the error that all their values share, and then fit the
 * differences between them. But the value of a slowly changing quantity, such as a number of customers or a battery's charge, shows mostly
 * in differences between episodes. So every peer's critic undervalues that quantity. Averaging cannot undo an error that all peers make,
 * and the policy stops building the quantity up.
 *
 * Each iteration therefore draws earlier rollouts, recomputes their value targets, and trains the critic on minibatches that mix them. The
 * policy learns only from the newest rollout. Checkpoints leave the kept rollouts out, because a few iterations replace them.
 */

import type { Arena, Engine, EngineNetwork, OptimiserState } from '../../../engines/engine.ts'
import { isOfValueHead, type ValueUnits } from '../../../envs/wrappers/values/units.ts'
import type { NetworkSpec } from '../../../ports/model.ts'
import type { SeededRandom } from '../../../util/random.ts'
import { FloatRows, type ObservationRows } from '../../collect/observation-rows.ts'
import type { Rollout } from '../../collect/rollout.ts'
import { valueLoss } from '../../maths/losses.ts'
import { generalisedAdvantages, type Trajectory } from '../../maths/returns.ts'
import type { IterationSizes } from '../../sizes/sizes.ts'
import type { UpdateStep } from '../update.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/**
 * A "whole rollout" is the rollout that a single learner would collect, of which this peer collects a fraction.
 *
 * - `mostDrawn`: an iteration draws as many of this peer's rollouts as add up to a whole rollout, but at most this many.
 * - `keptTimes`: up to this many times the drawn number are kept, if that is needed to cover a complete episode. Older rollouts would teach
 *   the critic the values of an older policy.
 * - `updatesPerEpoch`: the critic's updates for each of PPO's epochs. A single learner with two minibatches makes as many.
 * - `batchFraction`: a minibatch has the size of this peer's rollout, but at most this fraction of a whole rollout.
 */
const REPLAY = { mostDrawn: 8, keptTimes: 4, updatesPerEpoch: 2, batchFraction: 0.25 }

interface Kept extends Trajectory {
  readonly observations: ObservationRows
  readonly absent: Uint8Array | undefined
  /**
   * The mean reward when the rollout was collected, which is subtracted from its rewards. Subtracting the current mean would shift all
   * targets of an older policy's rollout by the same error.
   */
  readonly centre: number
  /** The observations that follow the truncated steps, and those that follow the last step. */
  readonly finalObservations: ObservationRows
  readonly lastObservations: ObservationRows
  readonly targets: Float32Array
}

/**
 * Gives a kept rollout the current gamma, which rises during a run. With their own gammas, older rollouts would get smaller targets for the
 * same rewards. The critic would then rank states by when they were visited, and the policy would drift away from what it had learned. The
 * sign of each discount is kept: it is 0 at a termination, and negative where the turn passes to the opponent.
 */
function setGamma({ discounts }: Trajectory, gamma: number): void {
  for (let i = 0; i < discounts.length; i++) discounts[i] = Math.sign(discounts[i]!) * gamma
}

/** How many of the newest rollouts are needed to cover a complete episode, from one episode end to the next. */
function rolloutsOfEpisode(kept: readonly Kept[]): number {
  const withEnd = kept.flatMap(({ discounts, truncated }, i) => (discounts.includes(0) || truncated.includes(1) ? i + 1 : []))
  return withEnd[1] ?? kept.length
}

function criticOf(spec: NetworkSpec): NetworkSpec {
  return { ...spec, heads: spec.heads.filter(({ name }) => name === 'value'), vectors: [] }
}

/** Whether the critic has hidden layers of its own, which can be trained alone on single steps. The networks for images have none. */
export function hasOwnCritic(spec: NetworkSpec): boolean {
  return spec.memory === undefined && criticOf(spec).heads.some(({ layers }) => layers.length > 0)
}

export class CriticReplay {
  readonly #whole: EngineNetwork
  /** The critic as a separate network. A pass through it takes half as long as one through the whole network. */
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  readonly #gradient: Arena
  readonly #optimiser: OptimiserState
  readonly #update: UpdateStep
  readonly #random: SeededRandom
  /** The whole network's parameters in canonical order, and a view of the value head's part. */
  readonly #canonical: Float32Array
  readonly #ofHead: Float32Array
  /**
   * A buffer for the critic's parameters in canonical (engine-independent) order. The first `#shared` values belong to layers that the
   * policy uses too, and are not trained here.
   */
  readonly #criticCanonical: Float32Array
  readonly #shared: number
  /** Both lists begin with the newest rollout. */
  #kept: Kept[] = []
  #drawn: Kept[] = []

  constructor(engine: Engine, whole: EngineNetwork, update: UpdateStep, random: SeededRandom) {
    this.#whole = whole
    this.#network = engine.build(criticOf(whole.spec), whole.maxBatch)
    this.#parameters = this.#network.allocate()
    this.#gradient = this.#network.allocate()
    this.#optimiser = this.#network.createOptimiser(update.optimiser.spec)
    this.#update = update
    this.#random = random
    this.#canonical = new Float32Array(whole.parameterCount)
    const { offset } = whole.slices.find(isOfValueHead)!
    this.#criticCanonical = new Float32Array(this.#network.parameterCount)
    this.#shared = this.#network.slices.find(isOfValueHead)!.offset
    this.#ofHead = this.#canonical.subarray(offset, offset + this.#criticCanonical.length - this.#shared)
  }

  /**
   * Stores a rollout that has just been collected, and draws the rollouts to train on in this iteration. `centre` is the current mean
   * reward, and `fraction` is the rollout's size divided by that of a single learner's rollout.
   */
  keep({ trajectory, seen, finalObservations, lastObservations, absent, gamma }: Rollout, centre: number, fraction: number): void {
    const { rewards, discounts, truncated, values } = trajectory
    const observed = {
      observations: seen.copy(),
      finalObservations: new FloatRows(finalObservations, seen.width),
      lastObservations: new FloatRows(lastObservations.slice(), seen.width),
    }
    const copies = { rewards: rewards.slice(), discounts: discounts.slice(), truncated: truncated.slice(), absent: absent?.slice() }
    const room = { values: values.slice(), nextValues: values.slice(), targets: values.slice() }
    const count = Math.min(REPLAY.mostDrawn, Math.ceil(1 / fraction))
    this.#kept.unshift({ ...trajectory, ...copies, ...room, ...observed, centre })
    this.#kept.splice(Math.min(REPLAY.keptTimes * count, Math.max(count, rolloutsOfEpisode(this.#kept))))
    this.#drawn = this.#kept.slice()
    while (this.#drawn.length > count) this.#drawn.splice(1 + this.#random.below(this.#drawn.length - 1), 1)
    for (const kept of this.#drawn) setGamma(kept, gamma)
  }

  /**
   * Computes the value targets of the drawn rollouts, and leaves out any rollout whose targets are not finite. Call this before the
   * iteration's updates.
   */
  estimate(parameters: Arena, lambda: number, units: ValueUnits): void {
    this.#network.reserve(this.#whole.maxBatch)
    this.#copyCritic(parameters)
    for (const kept of this.#drawn) {
      const { values, nextValues, truncated, targets, environments } = kept
      values.set(this.#valuesOf(kept.observations))
      nextValues.set(values.subarray(environments))
      nextValues.set(this.#valuesOf(kept.lastObservations), values.length - environments)
      const finals = this.#valuesOf(kept.finalObservations)
      for (let i = 0, final = 0; i < values.length; i++) if (truncated[i] === 1) nextValues[i] = finals[final++]!
      // Rewards are no longer centred once the lengths of episodes have varied.
      const centre = units.centre === 0 ? 0 : kept.centre
      generalisedAdvantages(kept, lambda, new Float32Array(values.length), targets, { ...units, centre })
      for (let i = 0; i < targets.length; i++) targets[i] = kept.absent?.[i] ? values[i]! : (targets[i]! - units.mean) / units.deviation
    }
    this.#drawn = this.#drawn.filter(({ targets }) => targets.every(Number.isFinite))
  }

  /**
   * Trains the critic on the drawn rollouts, and writes the result to `parameters`. With one shard, training starts from the critic that
   * `estimate` copied, so the result replaces PPO's own updates of the critic in this iteration. With several `shards`, it starts from the
   * updated critic, because the other shards' environments reach the critic only through PPO's updates.
   */
  learn(parameters: Arena, { fraction = 1, shards }: IterationSizes, { epochs, valueCoefficient }: Hyperparameters): void {
    if (this.#drawn.length === 0) return
    const network = this.#network
    const rows = Math.min(network.maxBatch, Math.ceil(Math.min(1, REPLAY.batchFraction / fraction) * this.#kept[0]!.targets.length))
    const width = network.inputs.length / network.maxBatch
    const [inputs, targets] = [network.inputs.subarray(0, rows * width), new Float32Array(rows)]
    if (shards > 1) this.#copyCritic(parameters)
    else this.#whole.read(parameters, this.#canonical)
    for (let update = 0; update < REPLAY.updatesPerEpoch * epochs; update++) {
      for (let i = 0; i < rows; i++) {
        const kept = this.#drawn[i % this.#drawn.length]!
        const row = this.#random.below(kept.targets.length)
        kept.observations.read(row, inputs, i)
        targets[i] = kept.targets[row]!
      }
      network.forward(this.#parameters, inputs, rows)
      valueLoss(network.output('value'), targets, valueCoefficient, network.outputGradient('value'))
      network.backward(this.#parameters, inputs, rows, this.#gradient)
      if (this.#shared > 0) {
        network.read(this.#gradient, this.#criticCanonical)
        network.write(this.#gradient, this.#criticCanonical.fill(0, 0, this.#shared))
      }
      network.step(this.#optimiser, this.#parameters, this.#gradient, this.#update.learningRate, this.#update.normLimit())
    }
    network.read(this.#parameters, this.#criticCanonical)
    this.#ofHead.set(this.#criticCanonical.subarray(this.#shared))
    this.#whole.write(parameters, this.#canonical)
  }

  /** Drops the kept rollouts. */
  forget(): void {
    this.#kept = []
  }

  dispose(): void {
    this.#network.dispose()
  }

  #copyCritic(parameters: Arena): void {
    this.#whole.read(parameters, this.#canonical)
    this.#criticCanonical.set(this.#canonical.subarray(0, this.#shared))
    this.#criticCanonical.set(this.#ofHead, this.#shared)
    this.#network.write(this.#parameters, this.#criticCanonical)
  }

  #valuesOf(observations: ObservationRows): Float32Array {
    const network = this.#network
    const values = new Float32Array(observations.count)
    for (let from = 0; from < values.length; from += network.maxBatch) {
      const to = Math.min(values.length, from + network.maxBatch)
      network.forward(this.#parameters, observations.range(from, to, network), to - from)
      values.set(network.output('value'), from)
    }
    return values
  }
}
