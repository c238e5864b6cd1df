/**
 * Plans how many environment workers, environments and kernel threads (which compute the network's passes) a peer runs. The plan is a pure
 * function of measurements, and the same for Python environments and JavaScript ones (modules). Workers and kernel threads may each use all
 * `cores`, because both sleep while they have no work. A worker that mostly waits counts as only the fraction of a core that it keeps busy.
 */
import { usefulThreads } from '../../engines/capabilities.ts'
import type { MachinePlan, MachineReason, StepCost } from '../../ports/machine.ts'
import {
  EXCHANGE_CPU_MS,
  FORWARD_MS_PER_PARAMETER,
  MAX_WORKERS,
  PACE_HEADROOM,
  WAITING_WORKERS_BYTES,
  WIDENING_GAIN,
  WORKER_SHARE_MS,
  WORKER_STEP_MS,
} from './limits.ts'

export interface Workload {
  readonly cores: number
  /** Bytes that the workers of one vector may take together. */
  readonly memoryBytes: number
  /** The cost of one environment step, or null if it was not measured. */
  readonly step: StepCost | null
  /** The single-threaded update time per environment step, or 0 if it was not measured. */
  readonly updateMs: number
  /** The samples in one update's batch. */
  readonly batch: number
  /** The network's size. Absent in a deterministic run, whose environments step together. */
  readonly parameters?: number | undefined
  /** Whether the algorithm can collect its next rollout during an update. */
  readonly collectsAhead?: boolean
  /** Whether the workers are Python processes. A module's single worker is the learner's own thread. */
  readonly inPython?: boolean
  /** The cores that actor threads leave for the kernels; 1 if the engine has no threads. */
  readonly kernelCores: number
  /** The number of environments in the manifest. */
  readonly environments: number
  /** The factors by which the run may multiply `environments`, ascending from 1. */
  readonly widenings: readonly number[]
  /** The user's choices, which override the plan. */
  readonly given: {
    readonly workers?: number | undefined
    readonly threads?: number | undefined
    readonly maxStepsPerSecond?: number | undefined
  }
}

export function planMachine(workload: Workload): MachinePlan {
  const { cores, step, given, environments, batch, kernelCores, parameters, collectsAhead, inPython } = workload
  const threads = given.threads ?? Math.min(kernelCores, usefulThreads(batch))
  const updateMs = workload.updateMs / Math.min(threads, usefulThreads(batch))
  const { workers, widening, reason } = planWorkers({ ...workload, updateMs })
  const collectMs = (step?.stepMs ?? 0) / workers
  const isPaced = 1_000 / (given.maxStepsPerSecond ?? Number.POSITIVE_INFINITY) > collectMs + updateMs
  const limit = isPaced ? 'pace' : paysForWorkers(step) && updateMs > collectMs ? 'updates' : reason
  const waits = step !== null && mostlyWaits(step)
  const overlaps = collectsAhead && (inPython || workers > 1) && (cores > 1 || waits)
  // With `halves`, each worker steps half of its environments while the policy acts on the other half. That doubles the policy's forward
  // passes, so it pays only if the policy has a core to itself, and a pass is quicker than stepping one half.
  const halfMs = Math.floor((widening * environments) / workers / 2) * (step?.stepMs ?? 0)
  const halves = inPython && (workers < cores || waits) && parameters !== undefined && halfMs > parameters * FORWARD_MS_PER_PARAMETER
  const overlap = { ...(overlaps && { overlaps }), ...(halves && { halves }) }
  return { cores, workers, environments: widening * environments, widening, threads, ...overlap, reason: limit, step }
}

/** Whether a step is slow enough for workers to pay off. */
export function paysForWorkers(step: StepCost | null): step is StepCost {
  return step !== null && step.stepMs >= WORKER_STEP_MS
}

/** Whether the environment waits for longer than it computes. */
export function mostlyWaits({ stepMs, cpuMs }: StepCost): boolean {
  return cpuMs < stepMs / 2
}

type Workers = Pick<MachinePlan, 'workers' | 'widening' | 'reason'>

function planWorkers(workload: Workload): Workers {
  const { step, updateMs, environments, widenings, given } = workload
  if (given.workers !== undefined) {
    const wanted = given.workers
    const widening = widenings.findLast((times) => times * environments <= wanted) ?? 1
    return { workers: Math.min(wanted, widening * environments), widening, reason: 'given' }
  }
  if (step === null) return { workers: 1, widening: 1, reason: 'unmeasured' }
  if (step.stepMs < WORKER_STEP_MS) {
    // Python environments run in another process, so even one worker costs a round trip per step. If they step during the learner's update,
    // a second worker pays off once each has WORKER_SHARE_MS of work.
    const shared = workload.inPython && workload.collectsAhead ? spread(workload, step, 1) : null
    return shared !== null && shared.workers > 1 ? shared : { workers: 1, widening: 1, reason: 'fast_steps' }
  }
  const options = widenings.map((widening) => spread(workload, step, widening))
  const isBetter = (next: Spread, best: Spread) => best.collectMs + updateMs >= WIDENING_GAIN * (next.collectMs + updateMs)
  const best = options.reduce((chosen, next) => (isBetter(next, chosen) ? next : chosen))
  const wider = options[options.indexOf(best) + 1]
  return best.reason === 'environments' && wider !== undefined ? { ...best, reason: wider.reason } : best
}

interface Spread extends Workers {
  /** The wall time of collecting, per environment step. */
  readonly collectMs: number
}

/** The fewest workers that step `widening` times the manifest's environments as fast as this machine can. */
function spread({ cores, memoryBytes, environments, given }: Workload, step: StepCost, widening: number): Spread {
  const { stepMs, cpuMs, workerBytes } = step
  const count = widening * environments
  const modest = mostlyWaits(step) ? Math.max(environments, WAITING_WORKERS_BYTES / workerBytes) : count
  const bounds: readonly (readonly [MachineReason, number])[] = [
    ['environments', Math.min(count, MAX_WORKERS)],
    ['cores', Math.max(cores, (cores * stepMs) / (cpuMs + EXCHANGE_CPU_MS))],
    ['memory', Math.min(modest, memoryBytes / workerBytes)],
    ['pace', (PACE_HEADROOM * stepMs * (given.maxStepsPerSecond ?? Number.POSITIVE_INFINITY)) / 1_000],
    ['fast_steps', (count * stepMs) / WORKER_SHARE_MS],
  ]
  const [reason, most] = bounds.reduce((lowest, bound) => (bound[1] < lowest[1] ? bound : lowest))
  const each = Math.ceil(count / Math.max(1, Math.floor(most)))
  return { workers: Math.ceil(count / each), widening, reason, collectMs: (each * stepMs) / count }
}
