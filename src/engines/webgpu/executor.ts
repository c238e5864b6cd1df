/** Carries out commands on a GPU device, with as few submissions as their order allows. Every method throws once the device has failed. */
import { type Command, type Dispatch, NUMBERS, type Read } from './commands.ts'

/** The bits of GPUBufferUsage, GPUShaderStage and GPUMapMode, which Node has no globals for. */
const USAGE = { mapRead: 1, copySource: 4, copyTarget: 8, uniform: 64, storage: 128 }
const COMPUTE_STAGE = 4
const MAP_FOR_READING = 1

/** Enough to keep a device busy. Destroying it waits for all submitted work, so more would delay Ctrl-C. */
const MOST_SUBMITTED = 8

const ERROR_KINDS: readonly GPUErrorFilter[] = ['internal', 'out-of-memory', 'validation']

interface Program {
  readonly layout: GPUBindGroupLayout
  readonly dispatches: readonly { readonly pipeline: GPUComputePipeline; readonly grid: Dispatch['grid'] }[]
  readonly uniform: GPUBuffer
  /** The uniform's contents, as text. */
  numbers: string
  /** The bind groups, by the ids of their buffers. */
  readonly groups: Map<string, GPUBindGroup>
}

export class Executor {
  readonly #device: GPUDevice
  readonly #buffers = new Map<number, GPUBuffer>()
  readonly #programs = new Map<number, Program>()
  /** The commands that have not been submitted yet, and the buffers that they use. */
  #encoder: GPUCommandEncoder | null = null
  readonly #inUse = new Set<GPUBuffer>()
  /** The ends of the latest submissions, with the oldest first. */
  readonly #submitted: Promise<unknown>[] = []
  #staging: GPUBuffer | null = null
  #failure: string | null = null

  constructor(device: GPUDevice) {
    this.#device = device
    device.addEventListener('uncapturederror', (event) => {
      event.preventDefault()
      this.#failure ??= (event as GPUUncapturedErrorEvent).error.message
    })
    void device.lost.then(({ message }) => {
      this.#failure = `the device was lost (${message.split('\n')[0]})`
    })
  }

  async execute(command: Command): Promise<void> {
    const device = this.#device
    while (this.#submitted.length > MOST_SUBMITTED) await this.#submitted.shift()
    if (command.kind === 'run') this.#run(this.#programs.get(command.id)!, command)
    else if (command.kind === 'write') this.#write(this.#buffers.get(command.id)!, command.at, command.values)
    else if (command.kind === 'copy') {
      const [from, to] = [this.#use(command.from), this.#use(command.id)]
      this.#encoding().copyBufferToBuffer(from, 0, to, 0, to.size)
    } else if (command.kind === 'buffer') {
      const usage = USAGE.storage | USAGE.copySource | USAGE.copyTarget
      this.#buffers.set(command.id, await this.#checked(() => device.createBuffer({ size: command.bytes, usage })))
    } else if (command.kind === 'program') this.#programs.set(command.id, await this.#checked(() => this.#compile(command)))
    else if (command.kind === 'free') this.#free(command.id)
    else {
      device.destroy()
      await device.lost
    }
    this.#requireSound()
  }

  submit(): void {
    if (this.#encoder === null) return
    const { queue } = this.#device
    queue.submit([this.#encoder.finish()])
    this.#submitted.push(queue.onSubmittedWorkDone().catch(() => undefined))
    this.#encoder = null
    this.#inUse.clear()
  }

  /** Waits for all commands, and then fills the arrays of `reads`. If anything has failed or `check` then throws, it fills none of them. */
  async read(reads: readonly Read[], check: () => void): Promise<void> {
    const bytes = reads.reduce((sum, { into }) => sum + into.byteLength, Float32Array.BYTES_PER_ELEMENT)
    if (this.#staging === null || this.#staging.size < bytes) {
      this.#staging?.destroy()
      this.#staging = await this.#checked(() => this.#device.createBuffer({ size: bytes, usage: USAGE.mapRead | USAGE.copyTarget }))
    }
    const staging = this.#staging
    let end = 0
    const starts = reads.map(({ id, at, into }) => {
      this.#encoding().copyBufferToBuffer(this.#use(id), at, staging, end, into.byteLength)
      end += into.byteLength
      return end - into.byteLength
    })
    this.submit()
    await staging.mapAsync(MAP_FOR_READING, 0, bytes).finally(() => this.#requireSound())
    this.#submitted.length = 0
    check()
    const mapped = staging.getMappedRange(0, bytes)
    // `fill` is one memcpy, where `set` would copy into shared memory word by word.
    for (const [i, { into }] of reads.entries())
      Buffer.from(into.buffer, into.byteOffset, into.byteLength).fill(new Uint8Array(mapped, starts[i], into.byteLength))
    staging.unmap()
  }

  #run(program: Program, { buffers, numbers }: Extract<Command, { kind: 'run' }>): void {
    const { layout, dispatches, uniform, groups } = program
    if (program.numbers !== String(numbers)) this.#write(uniform, 0, Float32Array.from(numbers))
    program.numbers = String(numbers)
    this.#inUse.add(uniform)
    const bound = [uniform, ...buffers.map((id) => this.#use(id))]
    if (!groups.has(String(buffers))) {
      const entries = bound.map((buffer, binding) => ({ binding, resource: { buffer } }))
      groups.set(String(buffers), this.#device.createBindGroup({ layout, entries }))
    }
    const pass = this.#encoding().beginComputePass()
    pass.setBindGroup(0, groups.get(String(buffers))!)
    for (const { pipeline, grid } of dispatches) {
      pass.setPipeline(pipeline)
      pass.dispatchWorkgroups(...grid)
    }
    pass.end()
  }

  /** The queue writes at once, ahead of the commands that have not been submitted. */
  #write(buffer: GPUBuffer, at: number, values: Float32Array | Uint8Array): void {
    if (this.#inUse.has(buffer)) this.submit()
    this.#device.queue.writeBuffer(buffer, at, values as Float32Array<ArrayBuffer>)
  }

  async #compile({ buffers, dispatches }: Extract<Command, { kind: 'program' }>): Promise<Program> {
    const device = this.#device
    const types: GPUBufferBindingType[] = ['uniform', ...Array(buffers).fill('storage')]
    const layout = device.createBindGroupLayout({
      entries: types.map((type, binding) => ({ binding, visibility: COMPUTE_STAGE, buffer: { type } })),
    })
    const whole = device.createPipelineLayout({ bindGroupLayouts: [layout] })
    const compiled = dispatches.map(async ({ code, grid }) => ({
      pipeline: await device.createComputePipelineAsync({ layout: whole, compute: { module: device.createShaderModule({ code }) } }),
      grid,
    }))
    const uniform = device.createBuffer({ size: NUMBERS * Float32Array.BYTES_PER_ELEMENT, usage: USAGE.uniform | USAGE.copyTarget })
    return { layout, dispatches: await Promise.all(compiled), uniform, numbers: '', groups: new Map() }
  }

  #free(id: number): void {
    this.submit()
    ;(this.#buffers.get(id) ?? this.#programs.get(id)?.uniform)?.destroy()
    this.#buffers.delete(id)
    this.#programs.delete(id)
  }

  #use(id: number): GPUBuffer {
    const buffer = this.#buffers.get(id)!
    this.#inUse.add(buffer)
    return buffer
  }

  #encoding(): GPUCommandEncoder {
    this.#encoder ??= this.#device.createCommandEncoder()
    return this.#encoder
  }

  /** WebGPU returns an invalid object where it runs out of memory, and reports that only if it is asked. */
  async #checked<T>(create: () => T | Promise<T>): Promise<T> {
    for (const kind of ERROR_KINDS) this.#device.pushErrorScope(kind)
    const [made] = await Promise.allSettled([create()])
    for (const error of await Promise.all(ERROR_KINDS.map(() => this.#device.popErrorScope()))) this.#failure ??= error?.message ?? null
    this.#requireSound()
    if (made.status === 'rejected') throw made.reason
    return made.value
  }

  #requireSound(): void {
    if (this.#failure !== null) throw new Error(this.#failure)
  }
}
