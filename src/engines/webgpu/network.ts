/**
 * A network on a GPU, wrapped around the same network on the CPU. Passes run on the device (passes.ts). An optimiser step runs where its
 * gradient is: one that a group has averaged lies on the CPU, whose optimiser gives equal bits on every machine.
 */
import type { NetworkSpec, Slice } from '../../ports/model.ts'
import { allocateShared } from '../../util/memory.ts'
import type {
  Arena,
  Critics,
  Encoder,
  EngineNetwork,
  NetworkOutput,
  OptimiserSpec,
  OptimiserState,
  RateRange,
  StoredObservations,
} from '../engine.ts'
import { momentKinds } from '../optimisers.ts'
import type { KernelNetwork } from '../wasm/network.ts'
import { writeCoefficients } from '../wasm/optimisers.ts'
import type { WasmEngine } from '../wasm/wasm.ts'
import { MirroredArena, mirrored } from './arena.ts'
import { NUMBERS } from './commands.ts'
import type { Device } from './device.ts'
import { DevicePasses } from './passes.ts'
import { Programs } from './programs.ts'
import { followKernel, NUMBER_AT, optimiserKernels, SCRATCH_FLOATS } from './shaders/optimisers.ts'

type StepArguments = Parameters<EngineNetwork['step']>

export class DeviceNetwork implements EngineNetwork {
  readonly spec: NetworkSpec
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly outputs: readonly NetworkOutput[]
  readonly #cpu: KernelNetwork
  readonly #device: Device
  readonly #programs: Programs
  readonly #arenas: MirroredArena[] = []
  /** The passes for the present `maxBatch`, the actor's first. */
  readonly #passes: DevicePasses[] = []
  /** An arena with each parameter's factor in `ranges`. Null until a step has `rateRanges`. */
  #rates: { readonly arena: MirroredArena; ranges: readonly RateRange[] | null } | null = null
  /** The step whose norm has not been returned yet, and the device's count of waits when it was queued. */
  #queued: { readonly optimiser: OptimiserState; readonly waits: number } | null = null
  readonly #squaredNorm = new Float32Array(allocateShared(Float32Array.BYTES_PER_ELEMENT))
  readonly #numbers = new Float32Array(NUMBERS)
  readonly #fetchAll = (): void => {
    for (const arena of this.#arenas) arena.onHost('read')
  }

  constructor(spec: NetworkSpec, maxBatch: number, cpu: WasmEngine, device: Device, cpuRows: number) {
    this.#device = device
    this.#programs = new Programs(device)
    device.beforeLeaving.add(this.#fetchAll)
    this.#cpu = cpu.build(spec, maxBatch, (...given) => {
      this.#passes.push(new DevicePasses(device, cpuRows, ...given))
      return this.#passes.at(-1)!
    })
    this.spec = spec
    this.slices = this.#cpu.slices
    this.parameterCount = this.#cpu.parameterCount
    this.outputs = this.#cpu.outputs
  }

  get maxBatch(): number {
    return this.#cpu.maxBatch
  }

  get inputs(): Float32Array {
    return this.#cpu.inputs
  }

  get critics(): Critics | null {
    return this.#cpu.critics
  }

  get encoder(): Encoder | undefined {
    return this.#cpu.encoder
  }

  get rateRanges(): readonly RateRange[] {
    return this.#cpu.rateRanges
  }

  set rateRanges(ranges: readonly RateRange[]) {
    this.#cpu.rateRanges = ranges
  }

  reserve(rows: number): void {
    if (rows > this.maxBatch) for (const passes of this.#passes.splice(0)) passes.dispose()
    this.#cpu.reserve(rows)
  }

  allocate(): MirroredArena {
    this.#arenas.push(new MirroredArena(this.#cpu.allocate(), this.#device, this.#programs))
    return this.#arenas.at(-1)!
  }

  /** The address of the CPU's copy, for actor threads. */
  address(arena: Arena): number {
    return this.#cpu.address(mirrored(arena).host)
  }

  read(arena: Arena, canonical: Float32Array): void {
    this.#cpu.read(mirrored(arena).onHost('read'), canonical)
  }

  write(arena: Arena, canonical: Float32Array): void {
    this.#cpu.write(mirrored(arena).onHost('overwrite'), canonical)
  }

  add(arena: Arena, canonical: Float32Array): void {
    this.#cpu.add(mirrored(arena).onHost('change'), canonical)
  }

  select(stored: StoredObservations, rows: Uint32Array): Float32Array {
    if (this.encoder === undefined) return this.#passes[0]!.select(stored, rows)
    for (const [to, row] of rows.entries()) stored.read(row, this.inputs, to)
    return this.inputs.subarray(0, (rows.length * this.inputs.length) / this.maxBatch)
  }

  forward(parameters: Arena, observations: Float32Array, batch: number): void {
    this.#cpu.forward(parameters, observations, batch)
  }

  output(name: string): Float32Array {
    return this.#cpu.output(name)
  }

  outputGradient(name: string): Float32Array {
    return this.#cpu.outputGradient(name)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    this.#cpu.backward(parameters, observations, batch, gradient)
  }

  follow(target: Arena, parameters: Arena, share: number): void {
    const [to, from] = [mirrored(target), mirrored(parameters)]
    if (this.#device.failure !== null) {
      this.#cpu.follow(to.onHost('change'), from.onHost('read'), share)
      return
    }
    const source = () => ({ kernels: [followKernel(to.host.data.length)] })
    this.#programs.run('follow', source, { P: from.onDevice('read'), M: to.onDevice('change') }, [0, share])
  }

  createOptimiser(spec: OptimiserSpec): OptimiserState {
    return { spec, moments: momentKinds(spec).map(() => this.allocate()), count: 0 }
  }

  step(...given: StepArguments): number {
    this.#takeNorm()
    const norm = this.#beginStep(...given)
    return norm ?? this.#takeNorm()!
  }

  queueStep(...given: StepArguments): number {
    const before = this.#takeNorm()
    if (before === null) {
      // There is no earlier norm to return, so the first step waits for its own, and stays queued for the second one to return.
      const norm = this.step(...given)
      if (Number.isFinite(norm) && mirrored(given[2]).isOnDevice) this.#queued = { optimiser: given[0], waits: -1 }
      return norm
    }
    const norm = this.#beginStep(...given)
    return norm === null || !Number.isFinite(before) ? before : norm
  }

  dispose(): void {
    this.#takeNorm()
    this.#device.beforeLeaving.delete(this.#fetchAll)
    for (const owner of [...this.#passes, this.#programs]) owner.dispose()
    this.#device.send()
    this.#cpu.dispose()
  }

  /** Takes the step on the CPU and returns its norm, or queues it on the device and returns null. */
  #beginStep(...[optimiser, parameters, gradient, learningRate, maxNorm, actorPeriod = 1]: StepArguments): number | null {
    const [weights, slopes, moments] = [mirrored(parameters), mirrored(gradient), optimiser.moments.map(mirrored)]
    if (!slopes.isOnDevice) {
      const onHost = { ...optimiser, moments: moments.map((moment) => moment.onHost('change')) }
      const norm = this.#cpu.step(onHost, weights.onHost('change'), slopes.host, learningRate, maxNorm, actorPeriod)
      optimiser.count = onHost.count
      return norm
    }
    const { spec } = optimiser
    const actorSize = actorPeriod > 1 ? this.#cpu.actorSize : 0
    const from = optimiser.count++ % actorPeriod === 0 ? 0 : actorSize
    const numbers = this.#numbers
    numbers[NUMBER_AT.maxNorm] = maxNorm ?? -1
    writeCoefficients(numbers.subarray(NUMBER_AT.actor), spec, Math.ceil(optimiser.count / actorPeriod), learningRate, 1)
    writeCoefficients(numbers.subarray(NUMBER_AT.rest), spec, optimiser.count, learningRate, 1)
    const hasRates = this.rateRanges.length > 0
    const buffers = {
      ...{ P: weights.onDevice('change'), G: slopes.onDevice('read') },
      ...Object.fromEntries(moments.map((moment, i) => ['MV'[i], moment.onDevice('change')])),
      ...(hasRates && { R: this.#currentRates().onDevice('read') }),
    }
    const source = () => {
      const [size, afterStep] = [weights.host.data.length, this.#passes.flatMap(({ stepsAfter }) => stepsAfter)]
      return { kernels: optimiserKernels({ kind: spec.kind, from, actorSize, size, hasRates, afterStep }), scratchFloats: SCRATCH_FLOATS }
    }
    const scratch = this.#programs.run(String([spec.kind, from, actorSize, hasRates]), source, buffers, [...numbers])
    // A step that a lost device never made counts as one with a bad gradient.
    this.#squaredNorm[0] = Number.NaN
    this.#device.read(scratch, 0, this.#squaredNorm)
    this.#device.send()
    this.#queued = { optimiser, waits: this.#device.waits }
    return null
  }

  /** The norm of the queued step, or null without one. It arrives with the results of the next forward pass, so this seldom waits. */
  #takeNorm(): number | null {
    const queued = this.#queued
    if (queued === null) return null
    this.#queued = null
    if (queued.waits === this.#device.waits) this.#device.wait()
    const norm = Math.sqrt(this.#squaredNorm[0]!)
    if (!Number.isFinite(norm)) queued.optimiser.count = Math.max(0, queued.optimiser.count - 1)
    return norm
  }

  #currentRates(): MirroredArena {
    this.#rates ??= { arena: this.allocate(), ranges: null }
    const { arena, ranges } = this.#rates
    if (ranges === this.rateRanges) return arena
    const factors = arena.data.fill(1)
    for (const { from, to, factor } of this.rateRanges) factors.fill(factor, from, to)
    this.#rates.ranges = this.rateRanges
    return arena
  }
}
