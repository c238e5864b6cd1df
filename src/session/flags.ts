import type { Fault } from '../settings/faults.ts'

/** The request for a session, which runs one daemon from start to end. The request comes from a command line or from a call of `train`. */
export interface PeerFlags {
  /** Positional arguments: the addresses of `join`. */
  readonly words: readonly string[]
  /** Unknown flags, and excess arguments. They are reported together with the other faults. */
  readonly faults: readonly Fault[]
  readonly config: string | null
  /** The Gymnasium id from which a wrapped environment of `grapevine.train` was created. It selects the environment's entry in `config`. */
  readonly registeredId?: string | null | undefined
  readonly quiet: boolean
  readonly verbose: boolean
  readonly json: boolean
  readonly dryRun: boolean
  /** If true, exit once the launched peers are training. */
  readonly detach?: boolean
  /** The settings of the daemon that were given, under the names of their flags. */
  readonly settings: Readonly<Record<string, unknown>>
}
