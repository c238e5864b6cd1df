/** The passes of an actor that shares its encoder with its critics (layout/encoder.ts): first the encoder, then the layers after it. */

import type { Arena, Encoder } from '../engine.ts'
import type { NetworkLayout, Part } from '../layout/layout.ts'
import { FEATURES } from '../plan/plan.ts'
import type { CreatePasses, LayoutPasses, PassOptions } from './passes.ts'

export class EncodedPasses {
  readonly encoder: Encoder
  /** Where the encoder's parameters begin in an arena, in floats. They follow the rest of the actor's. */
  readonly encoderFrom: number
  readonly #images: LayoutPasses
  readonly #actor: LayoutPasses

  /** `shared` are the critics' parts that have an `encoder`. */
  constructor(layout: NetworkLayout, shared: readonly Part[], options: PassOptions, createPasses: CreatePasses) {
    const afterEncoder =
      layout.parts.length === 0
        ? { ...layout, parts: shared, torso: layout.torso.slice(shared[0]!.encoder!.length) }
        : { ...layout, parts: layout.parts.map((part) => shared.find(({ offset }) => offset === part.offset) ?? part) }
    const actor = createPasses(afterEncoder, options, null)
    const parts = shared.map(({ encoder, ...part }) => ({ ...part, layers: encoder! }))
    const outputs = [{ name: FEATURES, size: parts.reduce((sum, { outputSize }) => sum + outputSize, 0), kind: 'head' } as const]
    const images = createPasses({ ...layout, parts, torso: [], heads: [], vectors: [], outputs }, options, null, actor.inputs)
    this.#actor = actor
    this.#images = images
    this.encoderFrom = images.from
    this.encoder = {
      actor,
      forward(parameters, observations, batch) {
        images.forward(parameters, observations, batch)
        return images.output(FEATURES)
      },
      backward(parameters, observations, batch, featureGradient, gradient) {
        const wanted = images.outputGradient(FEATURES)
        wanted.set(featureGradient.subarray(0, wanted.length))
        images.backward(parameters, observations, batch, gradient)
      },
    }
  }

  get inputs(): Float32Array {
    return this.#images.inputs
  }

  forward(parameters: Arena, observations: Float32Array, batch: number): void {
    this.#actor.features.set(this.encoder.forward(parameters, observations, batch))
    this.#actor.forward(parameters, observations, batch)
  }

  output(name: string): Float32Array {
    return this.#actor.output(name)
  }

  outputGradient(name: string): Float32Array {
    return this.#actor.outputGradient(name)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    this.#actor.backward(parameters, observations, batch, gradient)
    this.encoder.backward(parameters, observations, batch, this.#actor.featureGradient, gradient)
  }
}
