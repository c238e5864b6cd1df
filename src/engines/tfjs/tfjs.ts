/**
 * The TensorFlow.js engine. It is the reference that the kernels are tested against, and runs at native speed if tfjs-node is installed.
 * The tensors of a forward pass are freed by the next one, so the number of tensors stays constant.
 */
import type { Tensor, Tensor2D } from '@tensorflow/tfjs'
import type { Slice } from '../../ports/model.ts'
import type { Arena, Engine, EngineOptions } from '../engine.ts'
import type { Layer } from '../layout/layers.ts'
import { loadBackend } from './backend.ts'
import { type BySlice, CanonicalNetwork, unpairedError } from './canonical-network.ts'
import { backwardLayer, forwardLayer, shaped, type Trace } from './layers.ts'
import { TfjsOwnNetwork } from './own.ts'

/** Throws `engine_unavailable` if the backend cannot be loaded. */
export async function createTfjsEngine(options: EngineOptions): Promise<Engine> {
  const backend = await loadBackend(options.backend, options.deterministic)
  const { name, usesGpu, failures } = backend
  const fallback = `${failures.join('; ')}. TensorFlow.js uses ${name === 'tensorflow' ? 'another installation' : `the backend ${name}`} instead; install the package again, or remove it.`
  return {
    name: `tfjs ${name}${usesGpu ? ' gpu' : ''}`,
    ...(failures.length > 0 && { fallback: `A backend is broken: ${fallback}` }),
    build: (spec, maxBatch) =>
      spec.own === undefined ? new TfjsNetwork(backend, spec, maxBatch) : new TfjsOwnNetwork(backend, spec, maxBatch),
  }
}

/** The traces that the last forward pass saved, for each layer of the observation's parts, the torso and the heads. */
interface Pass {
  readonly batch: number
  readonly parts: readonly (readonly Trace[])[]
  readonly torso: readonly Trace[]
  readonly heads: readonly (readonly Trace[])[]
}

class TfjsNetwork extends CanonicalNetwork {
  #pass: Pass | null = null

  forward(parameters: Arena, observations: Float32Array, batch: number): void {
    const weights = this.checked(parameters, observations, batch)
    this.#forget()
    const { tf } = this.backend
    const parts = this.layout.parts.map((): Trace[] => [])
    const torso: Trace[] = []
    const heads = this.layout.heads.map((): Trace[] => [])
    const pass: Pass = { batch, parts, torso, heads }
    this.tidy(() => {
      const rows = tf.tensor2d(observations, [batch, this.layout.inputSize], 'float32')
      const made = this.layout.parts.map(({ offset, size, layers }, i) =>
        this.#chain(layers, weights, rows.slice([0, offset], [batch, size]), parts[i]!).reshape<Tensor2D>([batch, -1]),
      )
      const [ofTorso, ofCritic] = [undefined, true].map((mark) => made.filter((_, i) => this.layout.parts[i]!.isCriticOnly === mark))
      const end = this.#chain(this.layout.torso, weights, made.length === 0 ? rows : tf.concat2d(ofTorso!, 1), torso)
      for (const [index, { name, layers }] of this.layout.heads.entries()) {
        const input = this.#isPrivileged(name) ? tf.concat2d([end.reshape<Tensor2D>([batch, -1]), ...ofCritic!], 1) : end
        this.#chain(layers, weights, input, heads[index]!)
      }
      for (const tensor of tensorsOf(pass)) tf.keep(tensor)
    })
    this.#pass = pass
    this.#collect(pass, weights)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    const pass = this.#pass
    if (pass === null || pass.batch !== batch) throw unpairedError(batch, pass?.batch ?? null)
    const weights = this.checked(parameters, observations, batch)
    const { tf } = this.backend
    this.setGradient(gradient, (into) => {
      const inputToo = pass.parts.some((traces) => traces.length > 0)
      const torsoToo = pass.torso.length > 0 || inputToo
      let error: Tensor | null = null
      for (const [index, head] of this.layout.heads.entries()) {
        const dy = tf.tensor(this.outputGradient(head.name), [batch, head.size], 'float32')
        let part = this.#backChain(head.layers, pass.heads[index]!, dy, torsoToo, weights, into)
        if (part !== null && this.#isPrivileged(head.name)) part = this.#backParts(pass, part.reshape([batch, -1]), true, weights, into)
        if (part !== null) error = error === null ? part : tf.add(error, shaped(part, error.shape))
      }
      const joined = error === null ? null : this.#backChain(this.layout.torso, pass.torso, error, inputToo, weights, into)
      if (joined !== null && inputToo) this.#backParts(pass, joined.reshape([batch, -1]), false, weights, into)
    })
  }

  override dispose(): void {
    super.dispose()
    this.#forget()
  }

  #forget(): void {
    if (this.#pass !== null) this.backend.tf.dispose([...tensorsOf(this.#pass)])
    this.#pass = null
  }

  /** Runs `layers` from `x`, appends to `traces`, returns the last output. */
  #chain(layers: readonly Layer[], weights: BySlice, x: Tensor, traces: Trace[]): Tensor {
    let end = x
    for (const layer of layers) {
      const trace = forwardLayer(this.backend, layer, weights.get(weightOf(layer))!, weights.get(layer.bias)!, end)
      traces.push(trace)
      end = trace.output
    }
    return end
  }

  /** Runs `layers` backwards from `dy`, writes their gradients, returns dL/d(input of the first) when it was asked for. */
  #backChain(
    layers: readonly Layer[],
    traces: readonly Trace[],
    dy: Tensor,
    inputToo: boolean,
    weights: BySlice,
    into: BySlice,
  ): Tensor | null {
    let error: Tensor | null = dy
    for (let i = layers.length - 1; i >= 0; i--) {
      const layer = layers[i]!
      const gradients = backwardLayer(this.backend, layer, weights.get(weightOf(layer))!, traces[i]!, error!, inputToo || i > 0)
      into.set(weightOf(layer), gradients.weight).set(layer.bias, gradients.bias)
      error = gradients.input
    }
    return error
  }

  /** Whether the head `name` reads parts that the torso does not. */
  #isPrivileged(name: string): boolean {
    return name === 'value' && this.layout.parts.some(({ isCriticOnly }) => isCriticOnly)
  }

  /**
   * Backpropagates through the layers of the critic's own parts, or of the others. `joined` ends in the gradient of their concatenated
   * outputs. Returns the columns before those, or null if there are none.
   */
  #backParts({ batch, parts }: Pass, joined: Tensor2D, ofCritic: boolean, weights: BySlice, into: BySlice): Tensor | null {
    let column = joined.shape[1]
    for (const [i, { layers, outputSize, isCriticOnly = false }] of [...this.layout.parts.entries()].reverse()) {
      if (isCriticOnly !== ofCritic) continue
      column -= outputSize
      if (layers.length > 0) this.#backChain(layers, parts[i]!, joined.slice([0, column], [batch, outputSize]), false, weights, into)
    }
    return column === 0 ? null : joined.slice([0, 0], [batch, column])
  }

  /** Copies the pass's results to the output buffers. */
  #collect(pass: Pass, weights: BySlice): void {
    for (const [index, head] of this.layout.heads.entries()) {
      this.fill(head.name, pass.batch, pass.heads[index]!.at(-1)!.output.dataSync() as Float32Array)
    }
    this.fillVectors(weights, pass.batch)
  }
}

function weightOf(layer: Layer): Slice {
  return layer.kind === 'layerNorm' ? layer.gain : layer.kernel
}

function* tensorsOf(pass: Pass): Iterable<Tensor> {
  for (const traces of [...pass.parts, pass.torso, ...pass.heads]) {
    for (const { input, inner, output } of traces) yield* [input, ...inner, output]
  }
}
