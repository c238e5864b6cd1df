/** What `--device` and `--engine` say about GPUs. */
import { DEFAULT_ENGINE, GPU_ENGINE } from '../../engines/capabilities.ts'
import type { EngineName } from '../../ports/learner-settings.ts'
import type { Chosen, GpuWish } from '../../ports/machine.ts'
import { flag } from '../../util/advice.ts'

/** The values of `--device`, which are PyTorch's. `cuda` and `mps` mean any GPU, as `gpu` does, and a number names one of several. */
export const DEVICE = /^(?:auto|cpu|(?:gpu|cuda|mps)(?::(\d+))?)$/

interface Choices {
  readonly device: string
  readonly engine: EngineName
  readonly deterministic: boolean
}

function asksForGpu(device: string): boolean {
  return device !== 'auto' && device !== 'cpu'
}

/** Why the choices contradict each other, or null. `isEngineOpen` is true if neither the user nor a custom model has fixed the engine. */
export function gpuConflict({ device, engine, deterministic }: Choices, isEngineOpen: boolean): string | null {
  const [ofDevice, ofEngine] = [flag('device', device), flag('engine', engine)]
  if (engine === GPU_ENGINE ? device === 'cpu' : asksForGpu(device) && !isEngineOpen)
    return `${ofDevice} contradicts ${ofEngine}, which ${engine === GPU_ENGINE ? 'trains on a GPU' : 'cannot use a GPU'}; leave one of them out.`
  if (!deterministic || !(engine === GPU_ENGINE || asksForGpu(device))) return null
  return `${flag('deterministic', true)} needs the CPU, because GPUs differ in how they round; leave it or ${asksForGpu(device) ? ofDevice : ofEngine} out.`
}

export function gpuWishOf(
  settings: Choices & { readonly chosen: readonly Chosen[]; readonly observe: boolean; readonly localRank?: number },
): GpuWish | undefined {
  const { device, engine, deterministic, chosen, observe, localRank: turn = 0 } = settings
  const index = DEVICE.exec(device)?.[1]
  if (observe) return undefined
  if (asksForGpu(device)) return { demand: engine === GPU_ENGINE ? 'any' : 'hardware', turn, ...(index && { index: Number(index) }) }
  if (engine === GPU_ENGINE) return { demand: 'any', turn }
  const isOpen = device === 'auto' && engine === DEFAULT_ENGINE && !chosen.includes('engine') && !deterministic
  return isOpen ? { demand: 'faster', turn } : undefined
}
