/**
 * The passes of a network with a GRU. The torso and the gates' input projection run on all rows at once, then the recurrence runs step by
 * step, then the heads run on all rows. The backward pass does the same in reverse (backpropagation through time) [Werbos 1990,
 * 10.1109/5.58337].
 */

import { requireLength, shapeError } from '../../util/shapes.ts'
import type { Arena, Memory } from '../engine.ts'
import { GATES, gruGradient, gruStep, type Tanh } from '../gru.ts'
import type { DenseLayer, MemoryCell } from '../layout/layers.ts'
import type { Head, NetworkLayout } from '../layout/layout.ts'
import { ACTIVATIONS } from '../plan/steps.ts'
import { KernelPasses, type PassOptions } from './passes.ts'
import { STEP_WORDS, writeSteps } from './records.ts'

/** The name of the output of the two projections that feed the GRU's gates. */
const TO_GATES = 'gates'

export class RecurrentPasses {
  readonly #units: number
  readonly #inputs: KernelPasses
  readonly #states: KernelPasses
  readonly #heads: KernelPasses
  /** The hidden states after all steps [maxBatch, N], where the heads read them. */
  readonly #after: Float32Array
  /** The names of the heads to which tables add per-row outputs. `#inputs` computes those outputs, with the torso's output as context. */
  readonly #withRows: readonly string[]
  /**
   * For all rows, the saved gates [maxBatch, 4 N] and the gradient at the hidden state's projection [maxBatch, 3 N], where N is the number
   * of units (see ../gru.ts).
   */
  readonly #gates: Float32Array
  readonly #dStates: Float32Array
  readonly #tanh: Tanh
  /** Cached views of the hidden states before and after each time step, by the number of sequences. */
  readonly #steps = new Map<number, { readonly before: readonly Float32Array[]; readonly after: readonly Float32Array[] }>()
  /** The number of sequences in the last forward pass. */
  #sequences = 0
  #begins: Uint8Array | null = null

  constructor(layout: NetworkLayout, cell: MemoryCell, options: PassOptions) {
    const { units } = cell
    const { maxBatch } = options
    this.#units = units
    const ofRows = layout.heads.filter(({ rows }) => rows.length > 0).map((head) => ({ ...head, layers: [] }))
    this.#withRows = ofRows.map(({ name }) => name)
    this.#inputs = new KernelPasses(toGates(layout, cell.input, ofRows), options, null)
    const heads = layout.heads.map((head) => ({ ...head, rows: [] }))
    const afterGru = { ...layout, inputSize: units, parts: [partOf(units)], torso: [], heads }
    this.#states = new KernelPasses(toGates(afterGru, cell.state), options, 'states')
    const ofCritic = layout.parts.filter(({ isCriticOnly }) => isCriticOnly)
    const { inputSize: offset } = layout
    const besideObservations = { ...afterGru, inputSize: offset + units, parts: [...ofCritic, { ...partOf(units), offset }] }
    this.#heads =
      ofCritic.length === 0
        ? new KernelPasses(afterGru, options, 'states')
        : new KernelPasses(besideObservations, options, 'states', this.#inputs.inputs)
    this.#after = ofCritic.length === 0 ? this.#heads.inputs : this.#heads.actions
    this.#gates = new Float32Array(maxBatch * GATES * units)
    this.#dStates = new Float32Array(maxBatch * 3 * units)
    this.#tanh = tanhOnKernels(maxBatch * 2 * units, options)
  }

  get inputs(): Float32Array {
    return this.#inputs.inputs
  }

  forward(parameters: Arena, observations: Float32Array, batch: number, memory: Memory | null = null): void {
    if (memory === null) throw shapeError('This network has a recurrent layer (GRU), and the pass was given no hidden state.')
    const { states, begins = null, after = null, every = null } = memory
    const units = this.#units
    const sequences = states.length / units
    if (!Number.isSafeInteger(batch / sequences)) throw shapeError(`${batch} rows are no whole steps of ${sequences} sequences.`)
    if (begins !== null) requireLength('begins', begins, batch)
    this.#inputs.forward(parameters, observations, batch)
    this.#sequences = sequences
    this.#begins = begins
    const x = this.#inputs.output(TO_GATES)
    const stateViews = this.#stateViews(sequences)
    let last = states
    for (let first = 0, t = 0; first < batch; first += sequences, t++) {
      const before = stateViews.before[t]!
      before.set(last)
      if (begins !== null) resetAtEpisodeStarts(before, units, begins, first)
      this.#states.forward(parameters, before, sequences)
      last = stateViews.after[t]!
      gruStep(units, first, x, this.#states.output(TO_GATES), before, last, this.#gates, this.#tanh)
    }
    after?.set(last)
    every?.set(this.#after.subarray(0, batch * units))
    this.#heads.forward(parameters, this.#headInputs(observations, batch), batch)
    for (const name of this.#withRows) {
      const [sum, ofRows] = [this.#heads.output(name), this.#inputs.output(name)]
      for (let i = 0; i < sum.length; i++) sum[i]! += ofRows[i]!
    }
  }

  output(name: string): Float32Array {
    return this.#heads.output(name)
  }

  outputGradient(name: string): Float32Array {
    return this.#heads.outputGradient(name)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    const units = this.#units
    const sequences = this.#sequences
    const stateViews = this.#stateViews(sequences)
    this.#heads.backward(parameters, this.#headInputs(observations, batch), batch, gradient)
    const fromHeads = this.#heads.actionGradient(parameters, batch)
    const dInputs = this.#inputs.outputGradient(TO_GATES)
    const dStates = this.#dStates
    // This forward pass only sets the batch size. A linear layer's input gradient does not depend on its input.
    this.#states.forward(parameters, stateViews.before[0]!, sequences)
    const dStep = this.#states.outputGradient(TO_GATES)
    const d = new Float32Array(sequences * units)
    for (let first = batch - sequences, t = batch / sequences - 1; t >= 0; first -= sequences, t--) {
      for (let i = 0; i < d.length; i++) d[i]! += fromHeads[first * units + i]!
      gruGradient(units, first, this.#gates, stateViews.before[t]!, d, dInputs, dStates)
      for (let i = 0; i < dStep.length; i++) dStep[i] = dStates[first * 3 * units + i]!
      const through = this.#states.actionGradient(parameters, sequences)
      for (let i = 0; i < d.length; i++) d[i]! += through[i]!
      if (this.#begins !== null) resetAtEpisodeStarts(d, units, this.#begins, first)
    }
    const before = this.#states.inputs.subarray(0, batch * units)
    this.#states.forward(parameters, before, batch)
    this.#states.outputGradient(TO_GATES).set(dStates.subarray(0, batch * 3 * units))
    this.#states.backward(parameters, before, batch, gradient)
    for (const name of this.#withRows) this.#inputs.outputGradient(name).set(this.#heads.outputGradient(name))
    this.#inputs.backward(parameters, observations, batch, gradient)
  }

  /** The states, or the observations if the critic has parts of its own in them. */
  #headInputs(observations: Float32Array, batch: number): Float32Array {
    return this.#after === this.#heads.inputs ? this.#after.subarray(0, batch * this.#units) : observations
  }

  /** Views of each time step's states inside the passes' input buffers, so that the passes read them without a copy. */
  #stateViews(sequences: number) {
    const known = this.#steps.get(sequences)
    if (known !== undefined) return known
    const size = sequences * this.#units
    const views = (all: Float32Array) =>
      Array.from({ length: Math.floor(all.length / size) }, (_, t) => all.subarray(t * size, (t + 1) * size))
    const made = { before: views(this.#states.inputs), after: views(this.#after) }
    this.#steps.set(sequences, made)
    return made
  }
}

/** The number of floats that the kernels process at a time. */
const LANES = 8

function tanhOnKernels(size: number, { allocate, heap, kernels }: PassOptions): Tanh {
  const floats = Math.ceil(size / LANES) * LANES
  const source = allocate(floats * 4)
  const step = allocate(STEP_WORDS * 4)
  const stride = LANES * 4
  writeSteps(
    [{ kind: 'activate', source, sourceStride: stride, target: source, targetStride: stride, columns: LANES, mode: ACTIVATIONS.tanh }],
    new Uint32Array(heap.memory.buffer, step, STEP_WORDS),
  )
  return {
    values: heap.floats(source, floats),
    of(count) {
      const rows = Math.ceil(count / LANES)
      kernels.run(step, 0, 1, rows, 0, 0, 0, 0, rows)
    },
  }
}

/** Zeroes the states [rows, units] of the rows that start an episode. `begins` is indexed from `first`. */
function resetAtEpisodeStarts(states: Float32Array, units: number, begins: Uint8Array, first: number): void {
  const rows = states.length / units
  for (let row = 0; row < rows; row++) if (begins[first + row] === 1) states.fill(0, row * units, (row + 1) * units)
}

function partOf(units: number): NetworkLayout['parts'][number] {
  return { name: 'memory', offset: 0, size: units, shape: [units], layers: [], table: null, outputSize: units }
}

/** A copy of `layout` whose only outputs are `layer` and `others`. */
function toGates(layout: NetworkLayout, layer: DenseLayer, others: readonly Head[] = []): NetworkLayout {
  const heads = [{ name: TO_GATES, size: layer.units, gain: 1, layers: [{ ...layer, name: TO_GATES }], rows: [] }, ...others]
  return { ...layout, heads, vectors: [], outputs: heads.map(({ name, size }) => ({ name, size, kind: 'head' })) }
}
