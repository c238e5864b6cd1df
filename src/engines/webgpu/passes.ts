/**
 * The passes of one layout on a GPU. The CPU's passes of the same layout lend them the buffers that callers see, check the arguments, and
 * take over if the device fails. A forward pass and `actionGradient` wait for their results, and a backward pass only if a shared encoder
 * needs its gradient.
 */
import { copy } from '../../util/copy.ts'
import { allocateShared } from '../../util/memory.ts'
import type { Arena, StoredObservations } from '../engine.ts'
import type { NetworkLayout } from '../layout/layout.ts'
import { Packing, roundUp } from '../plan/packing.ts'
import { type Plan, Planner } from '../plan/plan.ts'
import type { Program, Step } from '../plan/steps.ts'
import type { Heap } from '../wasm/kernels/memory.ts'
import { type CreatePasses, KernelPasses, type LayoutPasses } from '../wasm/passes.ts'
import { type MirroredArena, mirrored } from './arena.ts'
import type { Device } from './device.ts'
import { DeviceFrames, type Selection } from './frames.ts'
import { Programs } from './programs.ts'
import { Matrix } from './shaders/matrix.ts'
import { type Observations, translate } from './shaders/translate.ts'

/**
 * Small batches move to the CPU once the parameters have served this many passes without a change, as in a rollout. Fetching them takes
 * about as long as those passes lost on the device.
 */
const QUIET_PASSES = 16

/** A pass is compiled for batches of up to this many rows, or of 4, 16 or more times as many. How a product is divided depends on that. */
const LEAST_COMPILED_ROWS = 16

/** The alignment of a matrix in the device's memory, in bytes. Nothing lies at 0, because the address 0 means the observations. */
const ALIGNMENT = 256

type PassName = 'forward' | 'held' | 'backward' | 'toActions'

/** A forward pass. If its activations are not where a backward pass needs them, it is repeated there. */
interface Forward {
  readonly name: 'forward' | 'held'
  readonly parameters: MirroredArena
  readonly observations: Float32Array
  readonly batch: number
  isOnDevice: boolean
}

export class DevicePasses implements LayoutPasses {
  readonly inputs: Float32Array
  readonly actions: Float32Array
  readonly features: Float32Array
  readonly featureGradient: Float32Array
  readonly from: number
  readonly normalisesBatches: boolean
  readonly batchStatistics: readonly Float32Array[]
  readonly #cpu: KernelPasses
  readonly #device: Device
  readonly #programs: Programs
  readonly #frames: DeviceFrames
  readonly #memory: Heap
  readonly #plan: Plan
  readonly #passes: Readonly<Record<PassName, Program | null>>
  readonly #maxBatch: number
  readonly #cpuRows: number
  /** The id of the buffer `H`, and where the actions and the observations lie in it. */
  readonly #heap: number
  readonly #actionsAt: number
  readonly #observations: Observations
  /** Room for the columns of the observations that the steps read. Null if those are all columns. */
  readonly #window: Float32Array | null
  /** What the result of `select` stands for. */
  readonly #selections = new WeakMap<Float32Array, Selection>()
  #last: Forward | null = null

  /** Batches of up to `cpuRows` rows are computed by the CPU if it has their parameters. The other arguments are those of `KernelPasses`. */
  constructor(device: Device, cpuRows: number, ...[layout, options, by, inputs]: Parameters<CreatePasses>) {
    const { maxBatch } = options
    const cpu = new KernelPasses(layout, options, by, inputs)
    this.#cpu = cpu
    this.inputs = cpu.inputs
    this.actions = cpu.actions
    this.features = cpu.features
    this.featureGradient = cpu.featureGradient
    this.from = cpu.from
    this.normalisesBatches = cpu.normalisesBatches
    this.batchStatistics = cpu.batchStatistics
    this.#device = device
    this.#programs = new Programs(device)
    this.#memory = options.heap
    this.#maxBatch = maxBatch
    this.#cpuRows = by === null ? cpuRows : 0

    let end = ALIGNMENT
    const allocate = (bytes: number): number => {
      const address = end
      end += roundUp(bytes, ALIGNMENT)
      return address
    }
    const width = cpu.inputs.length / maxBatch
    const [first, last] = columnsRead(layout, width)
    const stride = 4 * (last - first)
    this.#window = last - first < width ? new Float32Array(allocateShared(maxBatch * stride)) : null
    this.#observations = { address: allocate(maxBatch * stride), stride, first: 4 * first }
    this.#actionsAt = allocate(cpu.actions.byteLength)
    const selected = new Matrix(allocate(4 * maxBatch), 4)
    const packing = Object.assign(new Packing(), { size: cpu.from })
    const plan = new Planner(layout, { maxBatch, allocate, packing, isWhole: true }).plan(by && { address: this.#actionsAt })
    const held = { ...plan.forward, perChunk: plan.forward.perChunk.filter(({ kind }) => kind !== 'batchStatistics') }
    this.#plan = plan
    this.#passes = { forward: plan.forward, held, backward: plan.backward, toActions: plan.toActions }
    this.#heap = this.#programs.buffer(end, `the activations of ${maxBatch.toLocaleString('en-US')} rows`)
    const decoded = new Matrix(this.#observations.address, stride)
    this.#frames = new DeviceFrames(device, this.#programs, { heap: this.#heap, selected, inputs: decoded, mostRows: maxBatch })
  }

  /** The steps that follow each optimiser step. */
  get stepsAfter(): readonly Step[] {
    return this.#plan.afterStep
  }

  /** See `EngineNetwork.select`. */
  select(stored: StoredObservations, rows: Uint32Array): Float32Array {
    const standIn = this.inputs.subarray(0, (rows.length * this.inputs.length) / this.#maxBatch)
    this.#selections.set(standIn, { stored, rows })
    return standIn
  }

  forward(parameters: Arena, observations: Float32Array, batch: number): void {
    this.#forward('forward', mirrored(parameters), observations, batch)
  }

  forwardHeld(parameters: Arena, observations: Float32Array, batch: number): void {
    this.#forward(this.normalisesBatches ? 'held' : 'forward', mirrored(parameters), observations, batch)
  }

  output(name: string): Float32Array {
    return this.#cpu.output(name)
  }

  outputGradient(name: string): Float32Array {
    return this.#cpu.outputGradient(name)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    const [weights, into] = [mirrored(parameters), mirrored(gradient)]
    this.#cpu.requirePaired(batch)
    if (this.#device.failure === null) {
      const isWhole = this.#cpu.size === into.host.data.length
      this.#beginBackward()
      this.#run('backward', batch, { P: weights.onDevice('read'), G: into.onDevice(isWhole ? 'overwrite' : 'change') })
      const { features } = this.#plan
      if (features === null) return
      this.#device.read(this.#heap, features.gradient, this.featureGradient.subarray(0, batch * features.size))
      if (this.#device.wait()) return
    }
    if (this.#last!.isOnDevice) this.#forwardOnCpu()
    this.#cpu.backward(weights.onHost('read'), observations, batch, into.onHost('change'))
  }

  actionGradient(parameters: Arena, batch: number): Float32Array {
    const weights = mirrored(parameters)
    this.#cpu.requirePaired(batch)
    if (this.#device.failure === null) {
      this.#beginBackward()
      this.#run('toActions', batch, { P: weights.onDevice('read') })
      const gradient = this.#cpu.endAtActions()
      this.#device.read(this.#heap, this.#plan.toActions!.actions.gradient, gradient)
      if (this.#device.wait()) return gradient
    }
    if (this.#last!.isOnDevice) this.#forwardOnCpu()
    return this.#cpu.actionGradient(weights.onHost('read'), batch)
  }

  afterStep(parameters: number): void {
    this.#cpu.afterStep(parameters)
  }

  dispose(): void {
    this.#programs.dispose()
  }

  #forward(name: Forward['name'], parameters: MirroredArena, observations: Float32Array, batch: number): void {
    this.#last = { name, parameters, observations, batch, isOnDevice: false }
    const isSmall = batch <= this.#cpuRows && (parameters.isOnHost || ++parameters.quietPasses > QUIET_PASSES)
    if (!isSmall && this.#device.failure === null) {
      this.#queueForward()
      for (const { name, output } of this.#plan.outputs) this.#device.read(this.#heap, output, this.output(name))
      for (const [i, { address }] of this.#plan.batchStatistics.entries()) this.#device.read(this.#heap, address, this.batchStatistics[i]!)
      if (this.#device.wait()) return
    }
    this.#forwardOnCpu()
  }

  #forwardOnCpu(): void {
    const last = this.#last!
    const { name, parameters, observations, batch } = last
    last.isOnDevice = false
    this.#decodeOnCpu(observations)
    this.#cpu[name === 'held' ? 'forwardHeld' : 'forward'](parameters.onHost('read'), observations, batch)
  }

  /** The caller must wait for the device before it returns, because the inputs are read from where they lie. */
  #queueForward(): void {
    const last = this.#last!
    const { name, parameters, observations, batch } = last
    const [selection, { features }] = [this.#selections.get(observations), this.#plan]
    const weights = parameters.onDevice('read')
    const shared = this.#memory.floats(this.#cpu.begin(observations, batch), observations.length)
    if (selection === undefined || !this.#frames.decode(selection)) {
      this.#decodeOnCpu(observations)
      this.#write(this.#observations.address, this.#narrowed(shared, batch))
    }
    this.#write(this.#actionsAt, this.actions.subarray(0, (batch * this.actions.length) / this.#maxBatch))
    if (features !== null) this.#write(features.output, this.features.subarray(0, batch * features.size))
    this.#run(name, batch, { P: weights })
    last.isOnDevice = true
  }

  /** Queues the outputs' gradients. They are copied, so that nothing has to wait. */
  #beginBackward(): void {
    if (!this.#last!.isOnDevice) {
      this.#queueForward()
      this.#device.wait()
    }
    for (const { name, gradient } of this.#plan.outputs) this.#write(gradient, this.outputGradient(name).slice())
  }

  #decodeOnCpu(observations: Float32Array): void {
    const selection = this.#selections.get(observations)
    for (const [to, row] of selection?.rows.entries() ?? []) selection!.stored.read(row, observations, to)
  }

  /** The columns of `observations` that the steps read. */
  #narrowed(observations: Float32Array, batch: number): Float32Array {
    if (this.#window === null) return observations
    const [first, width, stride] = [this.#observations.first / 4, this.#observations.stride / 4, observations.length / batch]
    for (let row = 0, from = first; row < batch; row++, from += stride)
      copy(observations.subarray(from, from + width), this.#window, row * width)
    return this.#window.subarray(0, batch * width)
  }

  #write(at: number, values: Float32Array): void {
    if (values.length > 0) this.#device.queue({ kind: 'write', id: this.#heap, at, values })
  }

  #run(name: PassName, batch: number, arenas: { readonly P: number; readonly G?: number }): void {
    let rows = LEAST_COMPILED_ROWS
    while (rows < batch) rows *= 4
    const source = () => translate(this.#passes[name]!, Math.min(rows, this.#maxBatch), this.#observations, name === 'backward')
    this.#programs.run(`${name} ${rows}`, source, { H: this.#heap, ...arenas }, [batch])
  }
}

/** The columns [first, last) of an observation that the layout's steps read. Images whose features come from a shared encoder need not cross. */
function columnsRead({ parts }: NetworkLayout, width: number): readonly [number, number] {
  const read = parts.filter(({ encoder, offset }) => encoder === undefined && offset < width)
  if (!parts.some(({ encoder }) => encoder !== undefined)) return [0, width]
  return read.length === 0 ? [0, 0] : [read[0]!.offset, read.at(-1)!.offset + read.at(-1)!.size]
}
