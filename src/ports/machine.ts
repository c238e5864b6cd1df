/** How a peer uses its machine. These values are local, and never go into a manifest. */

/** What one instance of an environment costs on this machine. */
export interface StepCost {
  /** The wall time of one step, including its share of the time for resets. */
  readonly stepMs: number
  /** The CPU time within `stepMs`. For the rest of the step, the environment is waiting. */
  readonly cpuMs: number
  /** Memory of a worker with one instance. */
  readonly workerBytes: number
}

/**
 * What limits the speed of collection:
 * - `unmeasured`: the environment is built in, or cannot be stepped in a worker.
 * - `fast_steps`: communicating with another worker would cost as much as it saves.
 * - `given`: the user set the number of workers.
 * - `cores`, `memory`: the machine has no more.
 * - `environments`: every environment already has its own worker.
 * - `updates`: updates take longer than collecting.
 * - `pace`: `maxStepsPerSecond` is the limit.
 * - `refused`: the environment could not be created in more workers or instances.
 * - `shared_state`: a module's instances depend on each other, and `--deterministic` requires the same results on any machine.
 * - `one_vector`: the user's vector environment has a fixed size, or `--deterministic` keeps it whole.
 */
export type MachineReason =
  | 'unmeasured'
  | 'fast_steps'
  | 'given'
  | 'cores'
  | 'memory'
  | 'environments'
  | 'updates'
  | 'pace'
  | 'refused'
  | 'shared_state'
  | 'one_vector'

/** The settings that the user gave explicitly, and that the machine plan must not change. */
export type Chosen = 'actors' | 'threads' | 'environments' | 'rolloutLength'

export interface MachinePlan {
  /** The number of CPU cores that this peer may use (`--cores`). */
  readonly cores: number
  /** The processes (Python) or threads (modules) that step one vector environment. For a module, 1 means the learner's own thread. */
  readonly workers: number
  /** The size of the vector environment on this machine: the manifest's number times `widening`. */
  readonly environments: number
  /**
   * The factor by which the number of environments is raised. An on-policy rollout keeps its total size, so each environment makes
   * proportionally fewer steps.
   */
  readonly widening: number
  /** The number of threads for the numerical kernels. */
  readonly threads: number
  /** Set if the workers step while the learner updates. */
  readonly overlaps?: true
  /** Set if each worker steps half of its environments while the policy acts on the other half. */
  readonly halves?: true
  readonly reason: MachineReason
  /** The measured cost of a step, or null if it was not measured. */
  readonly step: StepCost | null
}

export interface MachineUse extends MachinePlan {
  /** The plan in a sentence, without its full stop. */
  readonly summary: string
}
