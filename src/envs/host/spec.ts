/** What the registry knows about the channels that an environment can have. */
import type { EnvironmentSpec, FaultTeller } from '../contract/types.ts'
import type { Channels } from './protocol.ts'

/**
 * A request to step `count` instances of a custom JavaScript environment in `workers` threads. `workers` is at least 2, and at most
 * `count`.
 */
export interface ThreadedJob {
  readonly id: string
  readonly count: number
  readonly options: Readonly<Record<string, unknown>>
  readonly masked: boolean
  readonly workers: number
  readonly stepped?: FaultTeller['stepped']
  readonly hangMs?: number | undefined
}

export interface HostedSpec extends EnvironmentSpec {
  /** Spreads instances over threads. Absent if other threads cannot create them. */
  readonly inThreads?: (job: ThreadedJob) => Channels
  /** Spreads the instances of a Python environment over processes. The arguments are those of `makeVector`. */
  readonly inProcesses?: (count: number, options: Readonly<Record<string, unknown>>, maxEpisodeSteps: number | null) => Channels
}
