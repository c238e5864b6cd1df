/**
 * The image features of SAC's batch, from the encoder that actor and critics share. An update runs the encoder forward on the next
 * observations, and forward and backward on the observations. Only the critics' loss trains it, and the target critics read its features
 * too. [DrQ-v2: Yarats et al. 2021, arXiv 2107.09645]
 */
import type { Arena, Encoder, FeatureReader } from '../../../engines/engine.ts'
import type { ReplayBatch } from '../../replay/replay.ts'

type Batch = Pick<ReplayBatch<Float32Array>, 'observations' | 'nextObservations' | 'rewards'>

export class BatchFeatures {
  readonly #encoder: Encoder
  readonly #batch: Batch
  /** The features [n, f] of the observations, which are a view of the encoder's output, and those of the next observations. */
  #current: Float32Array = new Float32Array(0)
  #next: Float32Array | null = null

  constructor(encoder: Encoder, batch: Batch) {
    this.#encoder = encoder
    this.#batch = batch
  }

  /** Encodes the whole batch. The observations come last, because `backward` needs their activations. */
  encode(parameters: Arena): void {
    const next = this.#encoder.forward(parameters, this.#batch.nextObservations, this.#batch.rewards.length)
    this.#next ??= new Float32Array(next.length)
    this.#next.set(next)
    this.encodeObservations(parameters)
  }

  encodeObservations(parameters: Arena): void {
    this.#current = this.#encoder.forward(parameters, this.#batch.observations, this.#batch.rewards.length)
  }

  /** Gives `reader` the features of `observations`: the batch's observations, its next observations, or both in that order. */
  give(reader: FeatureReader, observations: Float32Array): void {
    const isNext = observations === this.#batch.nextObservations
    reader.features.set(isNext ? this.#next! : this.#current)
    if (observations.length > this.#batch.observations.length) reader.features.set(this.#next!, this.#current.length)
  }

  /** Writes the encoder's part of `gradient`, after the backward pass of `critics`. The next observations' features count as constants. */
  backward(parameters: Arena, critics: FeatureReader, gradient: Arena): void {
    this.#encoder.backward(parameters, this.#batch.observations, this.#batch.rewards.length, critics.featureGradient, gradient)
  }
}
