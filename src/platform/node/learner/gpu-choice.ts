/**
 * Decides whether a learner trains on a GPU. Unless the user asked for one, that takes a machine that may have one, a network and a run
 * that are large enough to pay for a trial, and a trial that shows the gain. Only the trial loads anything.
 */
import { mayHaveGpu } from '../../../engines/webgpu/presence.ts'
import { noGpuError, whyNotOnGpu } from '../../../engines/webgpu/refusals.ts'
import { algorithmNamed } from '../../../learn/algorithms/registry.ts'
import { type GpuCosts, sizesOf, timesOf, updateOnCpu } from '../../../learn/machine/costs.ts'
import { choose } from '../../../learn/machine/plan.ts'
import { isConvolutional } from '../../../learn/networks/pictures.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { GpuWish } from '../../../ports/machine.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { type Times, type Trial, tryGpu } from './gpu-trial.ts'
import type { Situation } from './workload.ts'

/** A GPU is taken if an update is at least this many times as fast there as on the cores that the plan would use instead. */
const LEAST_GAIN = 1.5

/** An update's dispatches alone take a GPU about half a millisecond, so one that takes the CPU less than this is not tried. */
const LEAST_UPDATE_MS = 1.5

/** A trial and the compilation of the shaders take a few seconds, so a run that updates for less than this in all is not tried. */
const LEAST_UPDATING_MS = 10_000

/** What the choice depends on beyond the settings. Tests replace it. */
export interface GpuMachine {
  readonly variables: NodeJS.ProcessEnv
  mayHaveGpu(): boolean
  tryGpu: typeof tryGpu
}

/** Returns what changes for the plan. Throws GrapevineError `engine_unavailable` if the user asked for a GPU that is not there. */
export async function chooseGpu(
  settings: LearnerSettings,
  situation: Situation,
  signal?: AbortSignal,
  machine: GpuMachine = { variables: process.env, mayHaveGpu, tryGpu },
): Promise<Partial<Situation>> {
  const { gpuWish: wish, network, algorithm } = settings
  const isAsked = wish?.demand !== 'faster'
  if (wish === undefined || !(isAsked || machine.mayHaveGpu())) return {}
  const onCpu = choose(situation)
  const sizes = sizesOf(situation, onCpu, onCpu.steps)
  const { ms, speedUp } = updateOnCpu(situation, onCpu, sizes)
  const index = indexOf(wish, machine.variables)
  const pays = ms >= LEAST_UPDATE_MS && timesOf(situation, onCpu, sizes).updateMs * onCpu.steps >= LEAST_UPDATING_MS
  if (!isAsked && (!pays || index === null)) return {}
  if (index === null) throw missingGpuError(wish, 'CUDA_VISIBLE_DEVICES hides it')

  const inActors = situation.actors > 0 && algorithmNamed(algorithm.id).updatesInActors
  const whyNot = inActors ? 'the actor threads make them' : whyNotOnGpu(network)
  const environments = onCpu.environments * situation.run.agents
  const holdsFrames = 'epochs' in algorithm.hyperparameters && isConvolutional(network)
  const work = whyNot === null ? { network, minibatch: sizes.minibatch, environments, holdsFrames } : null
  const trial = await machine.tryGpu({ index, takesSoftware: wish.demand === 'any', work }, signal)
  const { adapter, times } = trial
  if (isAsked) requireAdapter(wish, trial)
  if (adapter === undefined || (adapter.isSoftware && !isAsked)) return {}
  const stays = (reason: string) => ({ gpuText: `updates stay on the CPU, because ${reason}` })
  if (times === undefined) return stays(whyNot ?? `${adapter.name} cannot make them: ${trial.failure}`)

  const gain = times.cpu.updateMs / speedUp / times.gpu.updateMs
  const compared = `${Number(gain.toPrecision(2))} times as fast as on the CPU`
  const onGpu = {
    ...{ gpu: costsOf(times.gpu, sizes.minibatch, environments), mostShards: 1, kernelCores: 1 },
    ...{ whyOneShard: 'the one thread that feeds the GPU', gpuText: `updates run on ${adapter.name}, ${compared}` },
  }
  if (!isAsked && gain < LEAST_GAIN) return stays(`on ${adapter.name} they are only ${compared}`)
  if (!isAsked && choose({ ...situation, ...onGpu }).ms > onCpu.ms) return stays(`shards save more time than ${adapter.name} would`)
  // WebGPU takes the first adapter of a name. Mesa's Vulkan layer, where it is installed, moves the GPU with this number to the front.
  if (adapter.twins > 0) machine.variables.DRI_PRIME ??= String(adapter.twins)
  return { ...onGpu, gpuUse: { index, cpuRows: cpuRowsOf(times, environments) } }
}

/** The GPU's place among all of the machine's. Vulkan ignores CUDA_VISIBLE_DEVICES, so that is applied here. Null if it hides the GPU. */
function indexOf({ index, turn }: GpuWish, { CUDA_VISIBLE_DEVICES: listed }: NodeJS.ProcessEnv): number | null {
  // A list of UUIDs, as containers have, cannot be matched with adapters.
  if (listed === undefined || /[a-z]/i.test(listed)) return index ?? turn
  const visible = listed.split('-')[0]!.match(/\d+/g)?.map(Number) ?? []
  return visible[index ?? turn % visible.length] ?? null
}

function requireAdapter(wish: GpuWish, { adapter, failure }: Trial): void {
  if (adapter === undefined) throw noGpuError(failure!)
  if (adapter.isSoftware && wish.demand !== 'any') throw noGpuError(`WebGPU finds only the software adapter ${adapter.name}`)
  if ((wish.index ?? 0) >= adapter.count) throw missingGpuError(wish, `this machine has only ${adapter.count}, counted from 0`)
}

function missingGpuError({ index }: GpuWish, reason: string): GrapevineError<'engine_unavailable'> {
  const message = `${index === undefined ? 'A GPU' : `GPU ${index}`} was asked for, but ${reason}. Change that, or use ${flag('device', 'auto')}.`
  return new GrapevineError('engine_unavailable', 'local', message)
}

function costsOf({ updateMs, actingMs: [one, all] }: Times, minibatch: number, environments: number): GpuCosts {
  return { updateMs, minibatch, actingMs: one, rowMs: Math.max(0, all - one) / Math.max(1, environments - 1) }
}

/** The number of rows, up to `environments`, at which the GPU overtakes the CPU, if both times grow evenly with the rows. */
function cpuRowsOf({ gpu, cpu }: NonNullable<Trial['times']>, environments: number): number {
  const [lead, lastLead] = [gpu.actingMs[0] - cpu.actingMs[0], gpu.actingMs[1] - cpu.actingMs[1]]
  if (lastLead >= 0) return environments
  return lead <= 0 ? 0 : Math.floor(1 + ((environments - 1) * lead) / (lead - lastLead))
}
