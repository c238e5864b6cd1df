/** How a peer uses its machine. These values are local, and never go into a manifest (the settings that all peers of a run share). */

/** What one instance of an environment costs on this machine. */
export interface StepCost {
  /** The wall time of one step, including its share of the time for resets. */
  readonly stepMs: number
  /** The CPU time within `stepMs`. For the rest of the step, the environment is waiting. */
  readonly cpuMs: number
  /** Memory of a worker with one instance. */
  readonly workerBytes: number
  /** True if the instances in one worker wait concurrently, as those of an asynchronous JavaScript environment do. */
  readonly waitsTogether?: true
}

/**
 * What limits a peer's speed:
 * - `unmeasured`: the environment's steps could not be timed.
 * - `fast_steps`: communicating with another shard or worker would cost as much as it saves.
 * - `given`: the user set the number of workers.
 * - `cores`, `memory`, `open_files`, `threads`: the machine has no more.
 * - `budget`: the run is too short for a larger rollout, or to make up for the start of more processes.
 * - `one_shard`: the algorithm, the engine or the environment allows no shards.
 * - `environments`: more cores would need more environments than the run allows.
 * - `updates`: updates take longer than collecting.
 * - `pace`: `maxStepsPerSecond` is the limit.
 * - `refused`: the environment could not be created in more workers or instances.
 * - `one_vector`: the user's vector environment is never divided, and the run allows no copies of it.
 */
export type MachineReason =
  | 'unmeasured'
  | 'fast_steps'
  | 'given'
  | 'cores'
  | 'memory'
  | 'open_files'
  | 'threads'
  | 'budget'
  | 'one_shard'
  | 'environments'
  | 'updates'
  | 'pace'
  | 'refused'
  | 'one_vector'

/** The settings that the user gave explicitly, and that the machine plan must not change. */
export type Chosen = 'engine' | 'actors' | 'threads' | 'environments' | 'rolloutLength'

/** What the user's settings say about GPUs, if they do not rule them out. */
export interface GpuWish {
  /** `faster`: use a GPU where that pays. `hardware`: always use one. `any`: use one, or else a software adapter. */
  readonly demand: 'faster' | 'hardware' | 'any'
  /** The GPU that the user named. */
  readonly index?: number
  /** This peer's place among those of its machine, from 0. */
  readonly turn: number
}

/** Which GPU a learner uses, and for what. */
export interface GpuUse {
  /** The GPU's place among those of this machine, from 0. It wraps around, so that the peers of a machine take its GPUs in turn. */
  readonly index: number
  /** Batches of up to this many rows are faster on the CPU, if the weights are there. */
  readonly cpuRows: number
}

export interface MachinePlan {
  /** The number of CPU cores that this peer may use (`--cores`). */
  readonly cores: number
  readonly usedCores: number
  /** The threads that each step their own environments and compute their part of each minibatch. */
  readonly shards: number
  /**
   * The processes (Python) or threads (JavaScript) that step environments, over all shards. If a shard has only one worker for a JavaScript
   * environment, that worker is the shard's own thread.
   */
  readonly workers: number
  /** The most workers that an evaluation may use: one per core, or as many as training uses. */
  readonly evaluationWorkers?: number
  /** The environments of all shards: the manifest's number times `widening`. */
  readonly environments: number
  readonly widening: number
  /** The number of each shard's threads for the numerical kernels. */
  readonly threads: number
  /**
   * The samples of a rollout and of a minibatch, and the consecutive steps of one environment (`fragment`, SB3's `n_steps`), while this
   * peer trains alone. If the run has a time limit, these sizes are a forecast. If it has no budget, they are the sizes late in a long run.
   */
  readonly rollout: number
  readonly minibatch: number
  readonly fragment: number
  /** The predicted milliseconds per sample. Present only if the measured step time of the environment accounts for most of that time. */
  readonly sampleMs?: number
  /** Set if the workers step while the learner updates. */
  readonly overlaps?: true
  /** Set if faster shards collect more steps per environment than slower shards, so that they need not wait. */
  readonly balances?: true
  /** Set if each worker steps one whole vector environment of the user's. */
  readonly wholeVectors?: true
  /** If `reason` is `budget`: the length in steps from which a run would use more cores, and how many cores it would use. */
  readonly suggested?: { readonly steps: number; readonly cores: number }
  readonly reason: MachineReason
  /** The measured cost of a step, or null if it was not measured. */
  readonly step: StepCost | null
}

export interface MachineUse extends MachinePlan {
  /** Absent if the learner trains on the CPU. */
  readonly gpu?: GpuUse
  /** Where updates run and why, as a clause. Absent if no GPU came into question. */
  readonly gpuText?: string
  /** The plan in a sentence, without its full stop. */
  readonly summary: string
}
