/** How a peer uses its machine. All of it is local: none of it is in a manifest. */

/** What one instance of an environment costs on this machine. */
export interface StepCost {
  /** Wall time of a step, with its share of the resets. */
  readonly stepMs: number
  /** The part of it in which a core is busy; in the rest the environment waits. */
  readonly cpuMs: number
  /** Memory of a worker with one instance. */
  readonly workerBytes: number
}

/**
 * What set the number of workers. `unmeasured`: the environment is built in, or cannot be timed; `fast_steps`: an exchange with a worker would cost as
 * much as it saves; `given`: the user; `environments`: there is one for each environment; `updates`: more would gain little, as updates take longer.
 */
export type MachineReason = 'unmeasured' | 'fast_steps' | 'given' | 'cores' | 'memory' | 'environments' | 'updates'

export interface MachinePlan {
  /** `--cores` */
  readonly cores: number
  /** Processes (Python) or threads (modules) that step one vector of environments; 1 for a module: the learner's own thread does. */
  readonly workers: number
  /** Environments of that vector here: the manifest's, `widening` times. */
  readonly environments: number
  /** Rollouts keep their size, so each environment's stretch of them is this many times shorter. */
  readonly widening: number
  /** Threads of the kernels. */
  readonly threads: number
  readonly reason: MachineReason
  /** What was measured; null: nothing. */
  readonly step: StepCost | null
}
