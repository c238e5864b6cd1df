/** Why a network or a machine cannot use a GPU. Nothing here loads Dawn. */
import type { NetworkSpec } from '../../ports/model.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

const DRIVERS: Partial<Record<NodeJS.Platform, string>> = {
  linux: "the Vulkan loader (libvulkan1) and your GPU's Vulkan driver (NVIDIA's libnvidia-gl, or mesa-vulkan-drivers for AMD and Intel)",
  darwin: 'macOS 15 or later',
}

/** The part of the network that has no GPU kernels, as a clause, or null if it has none. */
export function whyNotOnGpu({ own, memory, parts = [] }: NetworkSpec): string | null {
  if (own !== undefined) return 'a custom model runs on TensorFlow.js'
  if (memory !== undefined) return 'a GRU has no GPU kernels'
  return parts.some(({ table }) => table !== undefined) ? "a table's layers have no GPU kernels" : null
}

/** The refusal for a user who asked for a GPU. `reason` is a clause. */
export function noGpuError(reason: string): GrapevineError<'engine_unavailable'> {
  const needed = reason.includes('package webgpu')
    ? 'it with npm install webgpu (on Linux it needs glibc 2.34 or newer)'
    : (DRIVERS[process.platform] ?? "your GPU's current driver")
  const message = `A GPU was asked for, but ${reason}. Install ${needed}, or train on the CPU with ${flag('device', 'cpu')}.`
  return new GrapevineError('engine_unavailable', 'local', message, { reason })
}
