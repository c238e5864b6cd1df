/**
 * Compiles a network's layout into the steps of its forward and backward pass. The CPU and the GPU both follow those steps. A
 * "product" is a matrix multiplication. A product's "epilogue" applies an activation, or its derivative, as the result is stored.
 */

import type { Slice } from '../../ports/model.ts'
import type { ConvLayer, DenseLayer, Layer, NormLayer } from '../layout/layers.ts'
import type { Head, NetworkLayout, Part } from '../layout/layout.ts'
import { type HeadBuffers, Matrices, type PlanOptions, read, type Value } from './matrices.ts'
import type { PackedKernel, Packing } from './packing.ts'
import { ACTIVATIONS, EPILOGUES, type Program, type Step } from './steps.ts'
import { chunkFor, TablePlanner } from './tables.ts'
import { throughTables, toActions, type WayToActions } from './to-actions.ts'

/**
 * The number of rows that go through all steps together. 128 rows of two 64-unit layers with their gradients take 170 KB, and stay in the
 * L2 cache. Images do not fit, but smaller chunks would be worse, because the large layer after a convolution is read once per chunk.
 */
const CHUNK = 128

/** The only output of a layout without heads, which is an encoder: the outputs of its parts, side by side. */
export const FEATURES = 'features'

export interface Plan {
  /** Rows that pass through the steps together. */
  readonly chunk: number
  readonly forward: Program
  readonly backward: Program
  /**
   * The steps after each optimiser step, which rescale the weights before a batch normalisation to unit length. Empty without batch
   * normalisation.
   */
  readonly afterStep: readonly Step[]
  /** Where the arrays of `Critics.batchStatistics` lie. */
  readonly batchStatistics: readonly { readonly address: number; readonly length: number }[]
  /** Allocates buffers for one more helper thread, and returns a function that redirects a step to them. */
  forHelper(): (step: Step) => Step
  readonly outputs: readonly HeadBuffers[]
  /** The backward pass to the input for `actionGradient`, or null if none was requested. */
  readonly toActions: WayToActions | null
  /** The buffers of the features that the passes read from a shared encoder, or null if no part has one. */
  readonly features: HeadBuffers | null
}

/** Creates one layer's backward steps. These functions are called in reverse order once all layers are known. */
type Reverse = () => Step[]

/**
 * Requests a gradient with respect to the last part of the input, such as a critic's action. That part is at `address`, or in the
 * observations if `address` is 0.
 */
type Differentiated = { readonly address: number } | null

export class Planner {
  readonly #layout: NetworkLayout
  readonly #chunk: number
  readonly #matrices: Matrices
  readonly #packing: Packing
  readonly #tables: TablePlanner
  readonly #outputs = new Map<string, HeadBuffers>()
  readonly #forwardOnce: Step[] = []
  readonly #forward: Step[] = []
  readonly #backwardOnce: Step[] = []
  readonly #reverse: Reverse[] = []
  readonly #afterStep: Step[] = []
  readonly #batchStatistics: Plan['batchStatistics'][number][] = []
  /** The number of entries of `#reverse` that belong to the input's parts, up to and including their concatenation. */
  #inputPartEntries = 0
  /**
   * The concatenation of the input's parts, if no part has layers of its own. No parameters come before that value, so only
   * `actionGradient` needs its gradient.
   */
  #rawConcatenation: Value | null = null
  #features: HeadBuffers | null = null

  constructor(layout: NetworkLayout, options: PlanOptions) {
    const { maxBatch, packing, isWhole } = options
    this.#layout = layout
    this.#packing = packing
    const all = [...layout.parts, { layers: layout.torso }, ...layout.heads].flatMap(({ layers }) => layers)
    const usual = Math.min(maxBatch, CHUNK, chunkFor(layout.parts.flatMap(({ table }) => table ?? [])))
    this.#chunk = isWhole || all.some((layer) => layer.kind === 'dense' && layer.gain !== undefined) ? maxBatch : usual
    this.#matrices = new Matrices(options, this.#chunk)
    this.#tables = new TablePlanner({
      ...{ matrices: this.#matrices, packing, forward: this.#forward, reverse: this.#reverse },
      product: ({ kernel, bias, units }, input, output) => {
        input.readers++
        this.#product([kernel], [bias], units, input, output)
      },
    })
  }

  plan(by: Differentiated): Plan {
    const actions = by?.address ?? 0
    const { parts, torso, heads, vectors, inputSize } = this.#layout
    const { ofTorso = [], ofCritic } = Object.groupBy(parts, ({ isCriticOnly }) => (isCriticOnly ? 'ofCritic' : 'ofTorso'))
    const critic = ofCritic && heads.find(({ name }) => name === 'value')
    const privileged = critic && this.#joined(ofCritic, actions)
    const input =
      parts.length === 0 ? this.#observations(torso[0] ?? heads[0]!.layers[0], inputSize, 0, inputSize) : this.#joined(ofTorso, actions)
    const top = torso.reduce((value, layer) => this.#layer(layer, value), input)
    if (heads.length === 0) this.#reverse.push(this.#split([{ name: FEATURES, units: top.run }], top))
    this.#allHeads(
      heads.filter((head) => head !== critic),
      top,
    )
    if (privileged) this.#allHeads([critic], this.#sideBySide(top, privileged))
    for (const { name, slice } of vectors) {
      const { output, gradient } = this.#output(name, slice.length, 1)
      const weights = this.#packing.flat([slice]) * 4
      this.#forwardOnce.push({ kind: 'vector', target: output, weights, width: slice.length })
      this.#backwardOnce.push({ kind: 'vectorGradient', source: gradient, weights, width: slice.length })
    }
    const reversed = this.#reverse.reverse().map((steps) => steps())
    const unneeded = reversed.flat().filter(({ kind, inner }) => kind === 'denseInput' && inner === this.#rawConcatenation?.gradient)
    const perChunk = reversed.flat().filter((step) => !unneeded.includes(step))
    const once = this.#backwardOnce.filter((step) => !unneeded.some(({ transposed }) => transposed === step.transposed))
    const above = reversed.slice(0, reversed.length - this.#inputPartEntries).flat()
    const { again, toActions: ofRows } = this.#tables
    const wayToActions = (width: number) =>
      ofRows.length === 0
        ? toActions(above, this.#backwardOnce, input, width, this.#matrices)
        : throughTables([...again, ...perChunk], this.#backwardOnce, input, width, this.#matrices, ofRows)
    return {
      chunk: this.#chunk,
      forward: { once: this.#forwardOnce, perChunk: this.#forward },
      backward: { once, perChunk: [...again, ...perChunk] },
      afterStep: this.#afterStep,
      batchStatistics: this.#batchStatistics,
      forHelper: () => this.#matrices.forHelper(),
      outputs: this.#layout.outputs.map(({ name }) => this.#outputs.get(name)!),
      toActions: by === null ? null : wayToActions(parts.at(-1)!.outputSize),
      features: this.#features,
    }
  }

  /**
   * Describes `size` floats from `offset` on in observation rows of `stride` floats, grouped as the layer `first` reads them: by pixel for
   * a convolution, by its width for a layer norm, and otherwise as one group.
   */
  #observations(first: Layer | undefined, stride: number, offset: number, size: number): Value {
    const run = first?.kind === 'conv' ? first.input[2] : first?.kind === 'layerNorm' ? first.width : size
    return this.#matrices.observations(stride, offset, size, run)
  }

  /** Plans the layers of the observation's parts, and concatenates their outputs. */
  #joined(parts: readonly Part[], actions: number): Value {
    const last = this.#layout.parts.at(-1)!
    const observed = actions === 0 ? this.#layout.inputSize : last.offset
    const size = parts.reduce((total, { outputSize }) => total + outputSize, 0)
    const joint = this.#matrices.value(1, size, 'linear')
    let column = 0
    const raw = ({ offset, size: floats, layers }: Part): Value =>
      offset === observed
        ? { ...this.#observations(layers[0], floats, 0, floats), address: actions }
        : this.#observations(layers[0], observed, offset, floats)
    const encoded = this.#encoded(parts.filter(({ encoder }) => encoder !== undefined))
    for (const part of parts) {
      if (encoded.has(part)) this.#join([], encoded.get(part)!, joint, column)
      else if (part.table === null) this.#join(part.layers, raw(part), joint, column)
      else this.#tables.pool(part.table, raw(part), raw(last), joint, column)
      column += part.outputSize
    }
    this.#inputPartEntries = this.#reverse.length
    if (encoded.size === 0 && parts.every(({ layers, table }) => layers.length === 0 && table === null)) this.#rawConcatenation = joint
    return joint
  }

  /** Concatenates two matrices. Its backward steps overwrite their gradients, so it must be planned after all their other readers. */
  #sideBySide(left: Value, right: Value): Value {
    const width = left.runs * left.run
    const joint = this.#matrices.value(1, width + right.runs * right.run, 'linear')
    this.#join([], left, joint, 0)
    this.#join([], right, joint, width)
    return joint
  }

  /** Describes the features that each of `parts` gets from the shared encoder, and plans the last step, which hands out their gradient. */
  #encoded(parts: readonly Part[]): ReadonlyMap<Part, Value> {
    const values = new Map<Part, Value>()
    const width = parts.reduce((total, { outputSize }) => total + outputSize, 0)
    if (width === 0) return values
    this.#features = this.#matrices.output(FEATURES, width)
    const all = this.#matrices.unpadded(this.#features)
    const offsets = this.#matrices.rowList()
    const to = { target: this.#features.gradient, targetStride: width * 4 }
    this.#reverse.push(() => [
      { kind: 'pickRows', offsets },
      { kind: 'emit', inner: all.gradient, innerStride: width * 4, ...to, width, offsets },
    ])
    let at = 0
    for (const part of parts) {
      values.set(part, { ...all, address: all.address + at, gradient: all.gradient + at, run: part.outputSize, paddedRun: part.outputSize })
      at += part.outputSize * 4
    }
    return values
  }

  /** Plans the layers of one part, and copies their output into `joint` from `column` on. */
  #join(layers: readonly Layer[], raw: Value, joint: Value, column: number): void {
    const part = layers.reduce((value, layer) => this.#layer(layer, value), raw)
    const runs = { targetStride: joint.stride * 4, groups: part.runs, width: part.run, run: part.paddedRun }
    part.readers++
    this.#forward.push({ kind: 'gather', ...read(part), target: joint.address + column * 4, ...runs })
    this.#reverse.push(() => {
      if (part.gradient === 0) return []
      return [
        { kind: 'scatter', target: joint.gradient + column * 4, ...this.#inputGradientFields(part), ...runs },
        ...this.#activationGradient(part, false),
      ]
    })
  }

  /** Plans all heads on the torso's output `top`. A head without layers starts at zero, and gets only the per-row outputs of tables. */
  #allHeads(heads: readonly Head[], top: Value): void {
    const hidden = heads.map(({ layers }) => layers.slice(0, -1).reduce((value, layer) => this.#layer(layer, value), top))
    // Output layers come last, so that those with the same input can share one product.
    const ends = new Map<Value, DenseLayer[]>()
    for (const [i, { name, size, layers }] of heads.entries()) {
      if (layers.length > 0) ends.set(hidden[i]!, [...(ends.get(hidden[i]!) ?? []), layers.at(-1) as DenseLayer])
      else this.#forward.push({ kind: 'clear', source: this.#output(name, size).output, sourceStride: size * 4 })
    }
    for (const [value, layers] of ends) this.#heads(layers, value)
    for (const [i, { name, rows }] of heads.entries()) for (const each of rows) this.#tables.add(each, hidden[i]!, this.#outputs.get(name)!)
  }

  #layer(layer: Layer, input: Value): Value {
    input.readers++
    if (layer.kind === 'dense') return this.#dense(layer, input)
    return layer.kind === 'conv' ? this.#conv(layer, input) : this.#norm(layer, input)
  }

  #dense(layer: DenseLayer, input: Value): Value {
    const output = this.#matrices.value(1, layer.units, layer.activation)
    if (layer.gain === undefined) this.#product([layer.kernel], [layer.bias], layer.units, input, output)
    else this.#normalisedProduct(layer, layer.gain, input, output)
    return output
  }

  /**
   * A dense layer with batch normalisation. The product is kept in its own matrix, because the backward pass needs it. In that pass, the
   * product's gradient overwrites the gradient of `output`.
   */
  #normalisedProduct({ kernel, bias, units }: DenseLayer, gain: Slice, input: Value, output: Value): void {
    const address = this.#matrices.perRow(output.stride * 4)
    const product: Value = { ...output, address, before: 0, activation: 'linear' }
    const { offset, panelRows, columns } = this.#product([kernel], [], units, input, product)
    const shared = {
      ...{ ...read(product), columns, saved: this.#matrices.floats(2 * columns) },
      ...{ weights: this.#packing.flat([gain]) * 4, bias: this.#packing.flat([bias]) * 4 },
    }
    this.#batchStatistics.push({ address: shared.saved, length: units }, { address: shared.saved + columns * 4, length: units })
    this.#forward.push({ kind: 'batchStatistics', ...shared }, { kind: 'batchNorm', ...shared, ...this.#target(output) })
    this.#activate(output)
    this.#reverse.push(() => [{ kind: 'batchNormGradient', ...shared, target: output.gradient, targetStride: output.stride * 4 }])
    this.#afterStep.push({ kind: 'unitLengths', weights: offset * 4, panelRows, columns })
  }

  /** Plans the output layers that share an input as one product, and splits the result into the heads' buffers. */
  #heads(layers: readonly DenseLayer[], input: Value): void {
    input.readers++
    const size = layers.reduce((total, { units }) => total + units, 0)
    const joint = this.#matrices.value(1, size, 'linear')
    joint.readers = 1
    const kernels = layers.map(({ kernel }) => kernel)
    const biases = layers.map(({ bias }) => bias)
    this.#product(kernels, biases, size, input, joint)
    this.#reverse.push(this.#split(layers, joint))
  }

  /** Copies the columns of `joint` to the buffers of `outputs`, in order. Returns the steps that copy their gradients back. */
  #split(outputs: readonly Pick<DenseLayer, 'name' | 'units'>[], joint: Value): Reverse {
    const joins: Step[] = []
    let column = 0
    for (const { name, units } of outputs) {
      const { output, gradient } = this.#output(name, units)
      const stride = joint.stride * 4
      this.#forward.push({
        ...{ kind: 'split', source: joint.address + column * 4, sourceStride: stride },
        ...{ target: output, targetStride: units * 4, width: units },
      })
      joins.push({
        ...{ kind: 'join', source: gradient, sourceStride: units * 4 },
        ...{ target: joint.gradient + column * 4, targetStride: stride, width: units },
      })
      column += units
    }
    return () => joins
  }

  #output(name: string, size: number, rows?: number): HeadBuffers {
    const buffers = this.#matrices.output(name, size, rows)
    this.#outputs.set(name, buffers)
    return buffers
  }

  #product(
    kernels: readonly DenseLayer['kernel'][],
    biases: readonly DenseLayer['bias'][],
    units: number,
    input: Value,
    output: Value,
  ): PackedKernel {
    const packed = this.#packing.kernel(kernels, input.run, input.paddedRun)
    const weights = packed.offset * 4
    const bias = biases.length === 0 ? 0 : this.#packing.flat(biases) * 4
    // The input comes in groups of `run` floats, each padded to `paddedRun`. Padding after the last group is never multiplied. Padding
    // between groups is multiplied by rows of zeros.
    const depth = (input.runs - 1) * input.paddedRun + input.run
    const shape = { panelRows: packed.panelRows, columns: packed.columns, room: this.#matrices.sparseRoom(input) }
    const from = read(input)
    this.#forward.push({ kind: 'dense', ...from, ...this.#target(output), weights, bias, depth, ...shape })
    this.#activate(output)
    const transposed = this.#transposed(packed, input)
    this.#reverse.push(() => {
      const d = { target: output.gradient, targetStride: output.stride * 4 }
      const steps: Step[] = [{ kind: 'denseWeights', ...from, ...d, weights, bias, depth, ...shape }]
      if (transposed !== 0) {
        const inner = this.#inputGradientFields(input)
        const fused = this.#fusedActivationGradient(input)
        const mode = fused ?? EPILOGUES.none
        // In the transposed product, the depth is the number of units and the columns are the inputs.
        const back = { panelRows: packed.columns, depth: units, columns: packed.panelRows, room: this.#matrices.sparseRoom(output) }
        steps.push({ kind: 'denseInput', ...from, ...d, ...inner, transposed, ...back, mode })
        steps.push(...this.#activationGradient(input, fused !== null))
      }
      return steps
    })
    return packed
  }

  #conv(layer: ConvLayer, input: Value): Value {
    const [, width] = layer.input
    const [height, across, filters] = layer.output
    const places = height * across
    const output = this.#matrices.value(places, filters, layer.activation)
    const packed = this.#packing.kernel([layer.kernel], input.run, input.paddedRun)
    const geometry = {
      ...{ weights: packed.offset * 4, bias: this.#packing.flat([layer.bias]) * 4, columns: packed.columns, places },
      ...{ offsets: this.#matrices.placeOffsets(layer, input.paddedRun), kernel: layer.size[0] },
      ...{ segment: layer.size[1] * input.paddedRun, imageRow: width * input.paddedRun * 4, layer },
    }
    const from = read(input)
    this.#forward.push({ kind: 'conv', ...from, ...this.#target(output), ...geometry })
    this.#activate(output)
    const transposed = this.#transposed(packed, input)
    this.#reverse.push(() => {
      const d = { target: output.gradient, targetStride: output.stride * 4 }
      const steps: Step[] = [{ kind: 'convWeights', ...from, ...d, ...geometry }]
      if (transposed !== 0) {
        steps.push({ kind: 'convInput', ...d, ...this.#inputGradientFields(input), ...geometry, transposed })
        steps.push(...this.#activationGradient(input, false))
      }
      return steps
    })
    return output
  }

  #norm(layer: NormLayer, input: Value): Value {
    const { groups, width } = layer
    const output = this.#matrices.value(groups, width, 'linear')
    const savedStride = groups * 8
    const shared = {
      ...{ ...read(input), run: input.paddedRun },
      ...{ saved: this.#matrices.perRow(savedStride), savedStride },
      ...{ weights: this.#packing.flat([layer.gain]) * 4, bias: this.#packing.flat([layer.bias]) * 4 },
      ...{ groups, width, columns: output.paddedRun },
    }
    // A SiLU that directly precedes the norm is computed in the same pass over the rows, and so is its slope.
    const last = this.#forward.at(-1)
    const slopes = groups === 1 && last?.kind === 'activate' && last.target === input.address ? input.before : 0
    if (slopes !== 0) this.#forward.pop()
    this.#forward.push({ kind: 'norm', ...shared, slopes, target: output.address, targetStride: output.stride * 4 })
    this.#reverse.push(() => {
      const inner = input.gradient === 0 ? {} : this.#inputGradientFields(input)
      const d = { target: output.gradient, targetStride: output.stride * 4 }
      const steps: Step[] = [{ kind: 'normGradient', ...shared, ...d, ...inner, slopes }]
      if (input.gradient !== 0) steps.push(...this.#activationGradient(input, slopes !== 0))
      return steps
    })
    return output
  }

  /** The destination and epilogue of a product. SiLU keeps its slope for the backward pass, so its product goes to a separate matrix. */
  #target({ address, before, stride, activation }: Value) {
    return {
      ...{ target: before === 0 ? address : before, targetStride: stride * 4 },
      mode: activation === 'relu' ? EPILOGUES.relu : EPILOGUES.none,
    }
  }

  /** Adds a separate activation step for tanh and SiLU, which have no forward epilogue. */
  #activate({ address, before, stride, runs, paddedRun, activation }: Value): void {
    if (activation !== 'tanh' && activation !== 'silu') return
    this.#forward.push({
      ...{ kind: 'activate', source: before === 0 ? address : before, sourceStride: stride * 4 },
      ...{ target: address, targetStride: stride * 4, columns: runs * paddedRun, mode: ACTIVATIONS[activation] },
    })
  }

  /**
   * Allocates the transposed kernel that the gradient at `input` needs, and plans its refresh at the start of each backward pass. Returns
   * its address, or 0 if `input` has no gradient.
   */
  #transposed(packed: PackedKernel, input: Value): number {
    if (input.gradient === 0) return 0
    const transposed = this.#matrices.floats(packed.panelRows * packed.columns)
    const { panelRows, columns } = packed
    this.#backwardOnce.push({ kind: 'transpose', weights: packed.offset * 4, transposed, panelRows, columns })
    return transposed
  }

  /** The fields of a step that computes the gradient at `input`. The first such step overwrites the gradient, and the others add to it. */
  #inputGradientFields(input: Value) {
    const add = input.written ? 1 : 0
    input.written = true
    input.readers--
    return { inner: input.gradient, innerStride: input.stride * 4, add }
  }

  /**
   * The epilogue that applies the derivative of `input`'s activation, if this product is the last to add to its gradient. Returns null if
   * the derivative cannot be fused.
   */
  #fusedActivationGradient(input: Value): number | null {
    if (input.readers > 0) return null
    if (input.activation === 'tanh') return EPILOGUES.tanhSlope
    return input.activation === 'relu' ? EPILOGUES.reluSlope : null
  }

  #activationGradient(input: Value, fused: boolean): Step[] {
    if (fused || input.readers > 0 || input.activation === 'linear') return []
    return [
      {
        ...{ kind: 'slope', target: input.gradient, targetStride: input.stride * 4 },
        ...{ saved: input.before === 0 ? input.address : input.before, savedStride: input.stride * 4 },
        ...{ columns: input.runs * input.paddedRun, mode: ACTIVATIONS[input.activation] },
      },
    ]
  }
}
