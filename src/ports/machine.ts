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
 * What limits the speed. `unmeasured`: the environment is built in, or steps where no worker can; `fast_steps`: an exchange with another worker would
 * cost as much as it saves; `given`: the user's number of workers; `environments`: each has a worker; `updates`: they take longer than collecting;
 * `pace`: `maxStepsPerSecond`; `refused`: the environment could not be created in more workers or instances; `shared_state`: a module's
 * instances depend on each other, and `--deterministic` wants the same curve on any machine.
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

/** Numbers that the user chose, and that a plan leaves as they are. */
export type Chosen = 'actors' | 'threads' | 'environments' | 'rolloutLength'

export interface MachinePlan {
  /** `--cores` */
  readonly cores: number
  /** Processes (Python) or threads (modules) that step one vector of environments; 1 for a module: the learner's own thread does. */
  readonly workers: number
  /** Environments of that vector here: the manifest's, `widening` times. */
  readonly environments: number
  /** On-policy rollouts keep their size, so each environment's stretch of them is this many times shorter. */
  readonly widening: number
  /** Threads of the kernels. */
  readonly threads: number
  readonly reason: MachineReason
  /** What was measured; null: nothing. */
  readonly step: StepCost | null
}

export interface MachineUse extends MachinePlan {
  /** The plan in a sentence, without its full stop. */
  readonly summary: string
}
