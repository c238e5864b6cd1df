/** The options with which a `Peer` (peer.ts) is created. They are local to one peer, unlike the settings in the run's manifest. */
import type { PeerEvent } from '../observe/events.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { PeerId } from '../ports/network.ts'
import type { Allowance } from './evaluating/limits.ts'
import type { Adopted } from './joining/adopt.ts'
import type { LedgerOptions } from './ledger/ledger.ts'
import type { OwnCredential } from './membership/credentials.ts'

export interface EvaluationChoice {
  /** The environment steps of this peer between two evaluations. If null, they run as often as `allowance` allows. */
  readonly everySteps: number | null
  /** The learner's settings. */
  readonly settings: LearnerSettings
  /** The time that the peer may spend on evaluations and baselines which it schedules itself. If absent, it schedules none. */
  readonly allowance?: Allowance
  /** Whether the baselines may be evaluated: policies that take random or constant actions, to compare the trained policy with. */
  readonly playsBaselines?: boolean
  /** Returns the reason why evaluations must stop, or null while they may run. */
  readonly obstacle?: () => string | null
  /**
   * If true, the only evaluation runs at the end, after the training environments have closed, so that no extra environment instance exists
   * during training.
   */
  readonly waitsForEnd?: boolean
}

export interface PeerOptions {
  /** A number that rises at each restart of this peer. */
  readonly incarnation: number
  /** The least time between two averaging rounds. */
  readonly minPeriodMs: number
  /** Whether this peer may average gradients. The default is true. */
  readonly averageGradients?: boolean | undefined
  /**
   * The number of peers above which the averaging rounds of the strategy `broadcast` get proportionally longer, unless the manifest gives
   * its own. If neither does, rounds never get longer.
   */
  readonly stretch?: number
  /** Addresses to keep trying: those given to `join` and those stored earlier. */
  readonly knownAddresses: readonly string[]
  readonly ledger?: LedgerOptions
  /** True if the learner stops at a total number of steps across all peers. */
  readonly endsAtTotal?: boolean
  /**
   * The mean return at which the episodes of all trusted peers solve the run. If absent, only this peer's own episodes count, as judged by
   * its learner.
   */
  readonly threshold?: number | null
  /** Like `threshold`, for the share of successful episodes. If absent, this peer does not report its successes either. */
  readonly successRate?: number | null
  /** Training does not start until this many other peers are alive. */
  readonly waitForPeers: number
  /** Whether all peers are trusted without proof. If false, only peers that prove the secret in `credential` are trusted. */
  readonly trust?: boolean
  /** What this peer presents to others, including its proof of the run's secret if it has that secret. */
  readonly credential?: OwnCredential
  /** Applies the quota of senders per IP address to private and loopback addresses too. */
  readonly strictQuotas?: boolean
  /** For simulations: selects peers that averaging treats as untrusted although `trust` covers them. */
  readonly isGuest?: (id: PeerId) => boolean
  /** If absent, there is no evaluation. */
  readonly evaluation?: EvaluationChoice | null
  /**
   * With `own` (the default), the peer schedules its rounds itself. With `lockStep`, a round happens only when `round` is called, so that
   * the simulator can run all peers in lock step.
   */
  readonly pace?: 'own' | 'lockStep'
  /**
   * A shared, sorted list of all participating peers, including this one, for lock step. By default, the peer uses those that it knows to
   * be alive.
   */
  readonly view?: () => readonly PeerId[]
  /**
   * Keeps the parameter changes of pairwise exchanges that only one side applied. Such exchanges shift the swarm's mean parameters, and the
   * kept changes let a caller check that the averaging's own record (`ledger`) accounts for that shift.
   */
  readonly keepDeltas?: boolean
  /** If true, the peer only copies other peers' snapshots, and neither trains nor averages. */
  readonly observing?: boolean
  /** The snapshot that was adopted when joining, and the heartbeats received meanwhile. */
  readonly adopted?: Pick<Adopted, 'source' | 'heard'> | null
  /** Called if a process that started later uses this peer's identity, so that other peers ignore this one. It may be called repeatedly. */
  readonly onIdentityTaken?: () => void
  /** Called with true when training starts or resumes, and with false when it is paused. */
  readonly onLearning?: (isLearning: boolean) => void
  readonly emit: (event: PeerEvent) => void
}
