/**
 * Predicts the time and the memory that a peer needs with a given arrangement of shards, workers and environments. A shard is a thread with
 * its own environments and part of each minibatch, and a worker is a thread or process that steps environments for a shard. The prediction
 * is continuous in every measured cost. The constants are those of a 2 GHz x86 core; the plan depends only on their rough proportions.
 */
import { usefulThreads } from '../../engines/capabilities.ts'
import type { NetworkLayout } from '../../engines/layout/layout.ts'
import { rowLayers } from '../../engines/layout/tables.ts'
import { stepsMs, USUAL_WORKER_BYTES } from '../../envs/contract/step-cost.ts'
import type { StepCost } from '../../ports/machine.ts'
import { activationsOf } from '../footprint.ts'
import {
  baseSizes,
  environmentsOf,
  type IterationSizes,
  type Layout,
  type RunSizes,
  SERIAL_ITERATIONS,
  sizesAlone,
} from '../sizes/sizes.ts'

/** The milliseconds of a forward pass on one sample: for each multiply-add, and for each input and activation. */
const FORWARD_MS = { multiplyAdd: 5e-8, value: 1e-6 }
/** A sample's forward and backward passes and its loss take this many forward passes. */
const UPDATE_PASSES = 3
/** The milliseconds per sample outside the network: wrappers, sampling and advantages. */
const SAMPLE_MS = 0.002
/** The milliseconds of work that does not depend on the number of samples: a fixed time, and a time for each parameter. */
const ACTING_MS = { fixed: 0.025, parameter: 6e-7 }
const OPTIMISER_MS = { fixed: 0.02, parameter: 2e-6 }
const ALL_REDUCE_MS = { fixed: 0.15, parameter: 4e-6 }
/** The milliseconds that each shard adds to an all-reduce, because the others wait for it and read its contribution. */
const SLOT_MS = 0.005
/** The data that shards exchange once per iteration takes as long as this many all-reduces. */
const ITERATION_ALL_REDUCES = 5
/** The CPU milliseconds of one round trip to a worker, on both sides together. */
const EXCHANGE_MS = 0.12
/** The fraction of time lost to waiting: by `shards` for the slowest shard, and by several `workers` for each other and for their shard. */
const WAITING = { shards: 0.08, workers: 0.25 }
/** The fraction of an update that the engine's compute threads run in parallel. The loss and the sum of their gradients stay serial. */
const THREADED_SHARE = 0.6
/** The milliseconds by which further shards or workers delay the start. */
const START_MS = 800

/** The memory of a shard's threads, and how many copies of each parameter a shard holds, including the optimiser's and the all-reduce's. */
const SHARD = { bytes: 60 * 1_048_576, copies: 10 }

export interface NetworkCost {
  readonly parameters: number
  /** The floats of one sample's observation. */
  readonly inputs: number
  readonly forwardMs: number
}

/** The measured times of a network on a GPU: of an update of `minibatch` samples, of a pass on one row, and of each further row. */
export interface GpuCosts {
  readonly updateMs: number
  readonly minibatch: number
  readonly actingMs: number
  readonly rowMs: number
}

/** What the time and memory of a run depend on, apart from its arrangement. */
export interface Costs {
  readonly cores: number
  readonly run: RunSizes
  readonly step: StepCost
  readonly network: NetworkCost
  /** Absent if the learner has no GPU. */
  readonly gpu?: GpuCosts
  /** An on-policy algorithm's passes over each rollout, or the updates for each step from a replay buffer. */
  readonly updates: { readonly epochs: number } | { readonly perStep: number }
  /** Whether the workers are Python processes. For a JavaScript environment with one worker, the shard's own thread is that worker. */
  readonly inPython: boolean
  /** The cores that actor threads leave for the engine's compute threads ("kernel threads"). 1 if the engine has no such threads. */
  readonly kernelCores: number
  /**
   * `spareThreads` is how many threads and processes the system still allows for shards, workers and the engine together. `workerThreads`
   * is how many of them one worker takes.
   */
  readonly spareThreads: number
  readonly workerThreads: number
}

export interface Arrangement extends Layout {
  /** The workers of each shard. */
  readonly workersEach: number
}

export function networkCostOf(network: NetworkLayout): NetworkCost {
  const { parameterCount: parameters, inputSize: inputs, parts, torso } = network
  const ofRows = rowLayers(network)
  const activations = ofRows.reduce((sum, { layer, rows }) => sum + rows * layer.units, activationsOf(network))
  // Each parameter is used once, except that a convolution's kernel is used at each output position, and a table's kernel in each row.
  const multiplyAdds = [...parts.flatMap(({ layers }) => layers), ...torso].reduce(
    (sum, layer) => sum + (layer.kind === 'conv' ? layer.kernel.length * (layer.output[0] * layer.output[1] - 1) : 0),
    ofRows.reduce((sum, { layer, rows }) => sum + layer.kernel.length * (rows - 1), parameters),
  )
  return { parameters, inputs, forwardMs: multiplyAdds * FORWARD_MS.multiplyAdd + (inputs + activations) * FORWARD_MS.value }
}

/** The sizes of an iteration in a run of `steps` steps. With a replay buffer, more environments change no other size. */
export function sizesOf({ run, updates }: Costs, layout: Layout, steps: number): IterationSizes {
  if ('epochs' in updates) return sizesAlone(run, layout, steps)
  return { ...sizesAlone({ ...run, environments: layout.environments }, layout, steps), minibatch: run.minibatch }
}

/**
 * The threads that an arrangement leaves for the engine, or a negative number if it needs too many. A shard with Python workers takes two
 * threads itself.
 */
export function threadsLeft({ spareThreads, workerThreads, inPython }: Costs, { shards, workersEach }: Arrangement): number {
  return spareThreads - shards * ((inPython ? 2 : 1) + (inPython || workersEach > 1 ? workersEach * workerThreads : 0))
}

/** The number of compute threads that the engine uses in each shard. */
export function threadsOf(costs: Costs, arrangement: Arrangement, { minibatch }: IterationSizes): number {
  const { shards } = arrangement
  const most = Math.min(costs.kernelCores, shards + threadsLeft(costs, arrangement))
  return Math.max(1, Math.min(Math.floor(most / shards), usefulThreads(minibatch / shards)))
}

/** The milliseconds of one update, without its all-reduce, and how many times as fast shards and threads make it than one core would. */
export function updateOnCpu(costs: Costs, arrangement: Arrangement, sizes: IterationSizes): { ms: number; speedUp: number } {
  const speedUp = sizes.shards / threadedShare(costs, arrangement, sizes)
  return { ms: (sizes.minibatch * UPDATE_PASSES * costs.network.forwardMs) / speedUp, speedUp }
}

/** The share of one thread's time that an update takes with the engine's compute threads. */
function threadedShare(costs: Costs, arrangement: Arrangement, sizes: IterationSizes): number {
  return 1 - THREADED_SHARE + THREADED_SHARE / threadsOf(costs, arrangement, sizes)
}

/** The wall time of collecting and of updating, in milliseconds for each sample of the whole peer. */
export function timesOf(costs: Costs, arrangement: Arrangement, sizes: IterationSizes): { collectMs: number; updateMs: number } {
  const { cores, run, step, network, updates, inPython, gpu } = costs
  const { workersEach } = arrangement
  const { shards, rollout, minibatch, minibatches, sequence } = sizes
  const once = ({ fixed, parameter }: typeof ACTING_MS): number => fixed + parameter * network.parameters
  const each = Math.ceil(arrangement.environments / arrangement.shards)
  const samples = rollout * run.agents

  const exchangeMs = inPython || workersEach > 1 ? EXCHANGE_MS : 0
  const actingMs = (passMs: number, rowMs: number): number => workersEach * (passMs + exchangeMs) + each * run.agents * (rowMs + SAMPLE_MS)
  const onGpuMs = gpu ? actingMs(ACTING_MS.fixed + gpu.actingMs, gpu.rowMs + network.inputs * FORWARD_MS.value) : Number.POSITIVE_INFINITY
  const threadMs = Math.min(actingMs(once(ACTING_MS), network.forwardMs), onGpuMs)
  const workerMs = stepsMs(step, Math.ceil(each / workersEach)) + threadMs / workersEach
  const machineMs = (shards * (threadMs + each * step.cpuMs)) / cores
  const collectMs = Math.max(threadMs, workerMs, machineMs) / environmentsOf(arrangement, shards) / run.agents

  const count = 'epochs' in updates ? updates.epochs * minibatches : updates.perStep * samples
  const rows = 'epochs' in updates ? sequence * Math.ceil((each * run.agents * sizes.fragment) / sequence / minibatches) : minibatch
  const threaded = threadedShare(costs, arrangement, sizes)
  const reducingMs = shards > 1 ? (count + ITERATION_ALL_REDUCES) * (once(ALL_REDUCE_MS) + shards * SLOT_MS) : 0
  const onCpuMs = rows * UPDATE_PASSES * network.forwardMs * threaded + once(OPTIMISER_MS)
  const updatesMs = count * (gpu ? gpu.updateMs * Math.max(1, rows / gpu.minibatch) : onCpuMs)
  const waiting = shards > 1 ? 1 + WAITING.shards : 1
  return {
    collectMs: (waiting + (workersEach > 1 ? WAITING.workers : 0)) * collectMs,
    updateMs: (waiting * updatesMs + reducingMs) / samples,
  }
}

/**
 * The expected milliseconds per step in a run of `steps` steps, adjusted for sample efficiency: a larger rollout needs more steps for the
 * same return. The start-up time is spread over the run.
 */
export function learningMs(costs: Costs, arrangement: Arrangement, steps: number): number {
  const { run } = costs
  const sizes = sizesOf(costs, arrangement, steps)
  const { collectMs, updateMs } = timesOf(costs, arrangement, sizes)
  const added = Math.max(0, sizes.rollout - run.environments * baseSizes(run, steps).fragment) * run.agents
  const startMs = arrangement.shards * arrangement.workersEach > 1 ? START_MS : 0
  return (collectMs + updateMs) * (1 + (SERIAL_ITERATIONS * added) / steps) + startMs / steps
}

/** The memory of the workers and of all shards but the first, in bytes. */
export function processBytes({ step, network, inPython }: Costs, { shards, workersEach }: Arrangement): number {
  const shardBytes = SHARD.bytes + SHARD.copies * network.parameters * Float32Array.BYTES_PER_ELEMENT
  return (shards - 1) * shardBytes + (inPython || workersEach > 1 ? shards * workersEach * step.workerBytes : 0)
}

/**
 * An upper estimate, in bytes, of the memory of the environment instances that `processBytes` does not count. Whatever makes a worker
 * larger than usual is assumed to belong to its instance. That includes the data of a JavaScript environment's module, which each shard
 * loads again.
 */
export function instanceBytes({ step, inPython }: Costs, { shards, workersEach, environments }: Arrangement): number {
  const counted = inPython || workersEach > 1 ? shards * workersEach : 0
  return (environments - counted) * Math.max(0, step.workerBytes - USUAL_WORKER_BYTES)
}

/** Whether the environment waits for longer than it computes. */
export function mostlyWaits({ stepMs, cpuMs }: StepCost): boolean {
  return cpuMs < stepMs / 2
}
