/**
 * Runs a custom model as a network. Before each pass, the model's variables are pointed at the tensors of the given `parameters`, without a
 * copy. The backward pass repeats the forward pass and uses automatic differentiation on the sum of the outputs times their gradients.
 *
 * A model's output `q` is exposed as `value` = mean(q) and `advantage` = q, from which Ape-X recovers q as value + advantage -
 * mean(advantage). By the chain rule, dq = d advantage + d value / number of actions.
 */
import type { LayersModel, Tensor, Tensor1D, Variable } from '@tensorflow/tfjs'
import type { NetworkSpec } from '../../ports/model.ts'
import type { Arena } from '../engine.ts'
import { findOwnModel, outputTensor } from '../own-models.ts'
import type { Tfjs, TfjsBackend } from './backend.ts'
import { type BySlice, CanonicalNetwork, unpairedError } from './canonical-network.ts'

export class TfjsOwnNetwork extends CanonicalNetwork {
  readonly initial: Float32Array
  readonly #model: LayersModel
  readonly #variables: readonly Variable[]
  /** The batch size of the last forward pass, or null before the first. */
  #rows: number | null = null
  /** The names of the weights that, in the last backward pass, did not affect any output. */
  idle: readonly string[] = []

  constructor(backend: TfjsBackend, spec: NetworkSpec, maxBatch: number) {
    super(backend, spec, maxBatch)
    const { model, initial } = findOwnModel(spec)
    this.#model = model
    this.#variables = model.weights.map((weight) => weight.read() as Variable)
    this.initial = initial
  }

  forward(parameters: Arena, observations: Float32Array, batch: number): void {
    const weights = this.checked(parameters, observations, batch)
    const { tf } = this.backend
    this.tidy(() => {
      this.#load(weights)
      const result = this.#apply(tf, observations, batch)
      for (const { name } of this.spec.heads) this.fill(name, batch, this.#values(result, name, batch))
    })
    this.fillVectors(weights, batch)
    this.#rows = batch
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    const weights = this.checked(parameters, observations, batch)
    if (this.#rows !== batch) throw unpairedError(batch, this.#rows)
    const { tf } = this.backend
    this.setGradient(gradient, (into) => {
      this.#load(weights)
      const outputGradients = this.#model.outputNames.map((name) => this.#outputGradientTensor(tf, name, batch))
      const weighted = () => {
        const result = this.#apply(tf, observations, batch)
        const terms = this.#model.outputNames.map((name, i) => outputTensor(this.#model, result, name).mul(outputGradients[i]!).sum())
        return tf.addN(terms).asScalar()
      }
      const { grads } = tf.variableGrads(weighted, [...this.#variables])
      for (const [i, variable] of this.#variables.entries()) into.set(this.slices[i]!, grads[variable.name] ?? tf.zerosLike(variable))
      this.idle = this.#variables.flatMap(({ name }, i) => (name in grads ? [] : this.slices[i]!.name))
    })
  }

  /** Whether the model's output `logStd` is the same in every row. True if there is no such output. */
  sameForAllRows(parameters: Arena, observations: Float32Array, batch: number): boolean {
    if (!this.#model.outputNames.includes('logStd')) return true
    const weights = this.checked(parameters, observations, batch)
    const { tf } = this.backend
    return this.tidy(() => {
      this.#load(weights)
      const rows = outputTensor(this.#model, this.#apply(tf, observations, batch), 'logStd').dataSync()
      return rows.every((value, i) => value === rows[i % this.#size('logStd')])
    })
  }

  /** Points the model's variables at `weights`. Other networks in this thread share the model, and may have changed them. */
  #load(weights: BySlice): void {
    for (const [i, variable] of this.#variables.entries()) {
      const tensor = weights.get(this.slices[i]!)!
      if (variable.dataId !== tensor.dataId) variable.assign(tensor)
    }
  }

  #apply(tf: Tfjs, observations: Float32Array, batch: number): Tensor | Tensor[] {
    const rows = tf.tensor(observations, [batch, ...this.spec.input], 'float32')
    return this.#model.apply(rows, { training: false }) as Tensor | Tensor[]
  }

  #values(result: Tensor | Tensor[], name: string, batch: number): Float32Array {
    if (this.#model.outputNames.includes(name)) return outputTensor(this.#model, result, name).dataSync() as Float32Array
    const q = outputTensor(this.#model, result, 'q')
    return (name === 'value' ? q.mean(1).reshape([batch]) : q).dataSync() as Float32Array
  }

  /** The gradient dL/d(output) [batch, size] for the model's output `name`. */
  #outputGradientTensor(tf: Tfjs, name: string, batch: number): Tensor {
    if (name === 'logStd') {
      // `logStd` is the same in every row, so the whole gradient goes to the first row.
      const row = tf.tensor1d(this.outputGradient(name).slice()) as Tensor1D
      return tf.pad(row.expandDims(0), [
        [0, batch - 1],
        [0, 0],
      ])
    }
    if (name !== 'q') return tf.tensor(this.outputGradient(name).slice(), [batch, this.#size(name)], 'float32')
    const actions = this.#size('advantage')
    const value = tf.tensor(this.outputGradient('value').slice(), [batch, 1], 'float32')
    return tf.tensor(this.outputGradient('advantage').slice(), [batch, actions], 'float32').add(value.div(actions))
  }

  #size(name: string): number {
    return this.outputs.find((output) => output.name === name)!.size
  }
}
