/**
 * The engine webgpu computes the plan of the engine wasm on a GPU, through Dawn. It contains that engine, which runs the networks that have
 * no GPU kernels, acts on small batches, and takes over if the device fails.
 */
import type { NetworkSpec } from '../../ports/model.ts'
import { messageOf } from '../../util/errors.ts'
import type { Engine, EngineOptions } from '../engine.ts'
import { createWasmEngine } from '../wasm/wasm.ts'
import type { Adapter } from './commands.ts'
import { openDevice } from './device.ts'
import { DeviceNetwork } from './network.ts'
import { noGpuError, whyNotOnGpu } from './refusals.ts'

export interface GpuEngine extends Engine {
  readonly adapter: Adapter
  /** The CPU's memory, in which actor threads find the policy. */
  readonly memory: WebAssembly.Memory
  /** How often the learner's thread has waited for the device. */
  readonly waits: number
  dispose(): void
}

/** Throws GrapevineError `engine_unavailable` if this machine has no adapter. */
export async function createGpuEngine(options: EngineOptions): Promise<GpuEngine> {
  const { index = 0, cpuRows = 0 } = options.gpu ?? {}
  const device = await openDevice(index).catch((error: unknown) => {
    throw noGpuError(messageOf(error))
  })
  const cpu = createWasmEngine(options)
  return {
    ...{ name: 'webgpu', adapter: device.adapter, device: device.adapter.name, memory: cpu.memory, kernels: cpu.kernels },
    get deviceFailure() {
      return device.failure
    },
    get waits() {
      return device.waits
    },
    build: (spec: NetworkSpec, maxBatch) =>
      whyNotOnGpu(spec) === null ? new DeviceNetwork(spec, maxBatch, cpu, device, cpuRows) : cpu.build(spec, maxBatch),
    dispose: () => device.destroy(),
  }
}
