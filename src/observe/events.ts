/** A daemon's events and status. They are a public contract: `--json` prints one event per line. Unknown numbers are null. */
import type { Speedup } from '../ports/group.ts'
import type { HostRow } from '../ports/hosts.ts'
import type { Bound, InfoMetrics } from '../ports/info.ts'
import type { RunDescription } from '../ports/ledger.ts'
import type { MachineUse } from '../ports/machine.ts'
import type { SearchEvent, SearchStatus } from '../ports/search.ts'
import type { Contribution, RunSummary } from '../ports/summary.ts'

export type PeerState = 'connecting' | 'alive' | 'silent' | 'left' | 'banned'

/** Why a peer could not join. `code` may be that peer's own claim, and `reason` says in words what happened and what to do. */
export interface JoinFailure {
  readonly code: string
  readonly reason: string
}

/**
 * Which peers a peer trusts. `invited`: those that prove that they know the run's secret. `none`: no one, because the peer does not have
 * the secret itself.
 */
export type TrustScope = 'all' | 'invited' | 'none'

/** Environment steps of all known peers together, this one included; each step counts once, also where rollouts are shared. */
export interface SwarmTotals {
  readonly steps: number
  readonly stepsPerSecond: number | null
}

/**
 * The speed-up of the `peers` that are training now. `factor` is their total steps per second, divided by those of the fastest peer when it
 * trains alone.
 */
export interface Gain {
  readonly peers: number
  readonly factor: number
  readonly aloneStepsPerSecond: number
}

/** Which build of the numerical kernels the engine `wasm` computes with. */
export interface KernelsInUse {
  /** `avx512` and `avx2` are native; `wide`, `relaxed` and `deterministic` are WebAssembly. */
  readonly build: string
  readonly native: boolean
  /** True if the native kernels are unavailable for a reason that the user can fix. */
  readonly fixable: boolean
  /** A description for the user, including what would enable the native kernels. */
  readonly summary: string
}

/** The events that a peer sends to its listeners, distinguished by `event`. */
export type PeerEvent =
  /**
   * The peer is ready. The event has the addresses that others can dial, its peer id, the run id (hex), and the dashboard's address or
   * null.
   */
  | {
      readonly event: 'listening'
      readonly addresses: readonly string[]
      readonly peer: string
      readonly run: string
      readonly http: string | null
      /** The link that lets a browser join. Absent if browsers cannot join. */
      readonly browsers?: string
      /** `machine` and `kernels` have the same meaning as in PeerStatus. */
      readonly machine?: MachineUse | undefined
      readonly kernels?: KernelsInUse | undefined
    }
  /**
   * The peer has downloaded the swarm's weights. `digest` is the hex SHA-256 of the parameters, and equals the digest in the source peer's
   * `served` event.
   */
  | { readonly event: 'joined'; readonly run: string; readonly from: string; readonly version: number; readonly digest: string }
  /**
   * This peer was far behind a trusted peer, and replaced its weights with that peer's. `before` and `version` are the update counts of the
   * old and the new weights. `kept` is the file in the data folder that holds the old weights.
   */
  | { readonly event: 'caught_up'; readonly from: string; readonly version: number; readonly before: number; readonly kept: string }
  | { readonly event: 'served'; readonly peer: string; readonly version: number; readonly digest: string }
  /** `notJoined` is set if the state is `left`, and the peer had not taken part since it connected. */
  | { readonly event: 'peer'; readonly id: string; readonly state: PeerState; readonly notJoined?: true }
  | ({
      readonly event: 'stats'
      readonly steps: number
      readonly updates: number
      readonly stepsPerSecond: number | null
      readonly returnMean: number | null
      readonly returnBound?: Bound
      readonly episodes: number
      readonly peers: number
      readonly consensusDistance: number | null
      readonly bytesIn: number
      readonly bytesOut: number
      readonly swarm?: SwarmTotals
    } & InfoMetrics)
  /**
   * One event per peer whose snapshot (a copy of its weights) was averaged in. `distance` is the norm of the difference divided by the norm
   * of this peer's parameters. `staleness` counts the updates that the sender has made since the snapshot, and `bytes` is the size of its
   * message.
   */
  | {
      readonly event: 'mix'
      readonly with: string
      readonly strategy: string
      readonly distance: number | null
      readonly staleness: number | null
      readonly stalenessMs: number | null
      readonly bytes: number
    }
  /**
   * The mean raw returns of this peer's replica after `steps` environment steps, each over `episodes` episodes. `stochastic` is null if the
   * policy only acts greedily. Metrics from `info` are those of the greedy episodes.
   */
  | ({
      readonly event: 'evaluation'
      readonly steps: number
      readonly deterministic: number | null
      readonly stochastic: number | null
      readonly episodes: number
      /** Set if the peer scheduled the evaluation itself, without `--eval-every`. It then plays only greedy episodes. */
      readonly automatic?: true
    } & InfoMetrics)
  | HostEvent
  | SearchEvent
  /** Sent once, when the system has agreed to keep this machine from idle sleep while the peer trains. */
  | { readonly event: 'awake'; readonly message: string }
  /** A fact that the user should know, and that is no fault. */
  | { readonly event: 'note'; readonly code: string; readonly message: string }
  /**
   * Sent after behaviour cloning, before the first update of a run with `--demonstrations`. `demonstrated` is the demonstrations' mean
   * return (NaN if they have no rewards), and `returnMean` is the cloned policy's greedy return (null if it was not evaluated).
   */
  | {
      readonly event: 'cloned'
      readonly episodes: number
      readonly steps: number
      readonly demonstrated: number
      readonly returnMean: number | null
      readonly message: string
    }
  | { readonly event: 'refused'; readonly peer: string; readonly code: string }
  /** `traceback` is the multi-line traceback of an exception on a host. */
  | { readonly event: 'warning'; readonly code: string; readonly message: string; readonly traceback?: string }
  | { readonly event: 'checkpoint'; readonly path: string }
  | {
      readonly event: 'solved'
      readonly steps: number
      readonly seconds: number
      readonly returnMean: number
      readonly returnBound?: Bound
      /** Set if other peers played some or all of the episodes. */
      readonly pooled?: true
    }
  /**
   * Sent before `stopped` by a peer that has trained, and by a launcher (the process that was given `--hosts`) whose hosts have finished.
   */
  | ({ readonly event: 'summary' } & RunSummary)
  | { readonly event: 'stopped'; readonly reason: string; readonly steps: number }
  | { readonly event: 'error'; readonly code: string; readonly message: string }

/**
 * An event about a host of `--hosts`. `peers` lists the ids of the peers running there. `message` says what happened, and for a failure
 * gives the cause and the fix.
 */
export interface HostEvent {
  readonly event: 'host'
  readonly host: string
  readonly state: 'copying' | 'running' | 'stopped' | 'failed' | 'disconnected'
  readonly peers: readonly string[]
  readonly message: string
}

/** What `status` prints and the library's `status()` returns. */
export interface PeerStatus extends InfoMetrics {
  readonly peer: string
  /** The name that trusted peers see for this peer. Absent if it has none. */
  readonly peerName?: string
  readonly run: string
  readonly name: string
  readonly version: string
  readonly uptimeSeconds: number
  readonly addresses: readonly string[]
  readonly environment: string
  /** In a game, the opponent against which the returns are measured. */
  readonly opponent?: string
  readonly algorithm: string
  readonly strategy: string
  /** The size of the graph along which peers average, such as "4 peers and 4 edges". Absent if they use no graph. */
  readonly graph?: string
  readonly engine: string
  /** Absent unless the engine is `wasm`. Also absent with a custom training loop. */
  readonly kernels?: KernelsInUse | undefined
  /** How the peer uses its machine, and what limits its speed. Absent if it steps no environments. */
  readonly machine?: MachineUse | undefined
  readonly steps: number
  readonly updates: number
  readonly stepsPerSecond: number | null
  /** The mean speed since it last changed markedly, over about half a minute at most. */
  readonly steadyStepsPerSecond?: number | null | undefined
  readonly returnMean: number | null
  /** Set if `returnMean` includes episodes that may never end. */
  readonly returnBound?: Bound
  readonly episodes: number
  /** The steps of all trusted peers. Present only with `--until total=N`. */
  readonly totalSteps?: number
  /** Explanations of the run's algorithm, and of its preset and network. Only the process that created the run has them. */
  readonly choice?: { readonly algorithm: string; readonly settings: string; readonly observation?: string; readonly schedule?: string }
  readonly swarm?: SwarmTotals
  /** The speed-up over a single peer. Absent if there is only one peer, or if no peer's speed was measured while it trained alone. */
  readonly gain?: Gain
  /** How long the run has trained, summed over restarts. */
  readonly trainingSeconds?: number
  /** The run as a whole, the same from any of its peers. */
  readonly wholeRun?: RunDescription
  readonly trusts?: TrustScope
  /** How the trusted peers cooperate, and why. */
  readonly cooperation?: string
  /**
   * What the peers average: parameter deltas (`changes`) or full copies of their weights (`snapshots`). With `changes`, `strategy` is
   * `broadcast`. `averaging` describes the rule in words.
   */
  readonly rule?: 'changes' | 'snapshots'
  readonly averaging?: string
  /**
   * How the trusted peers cooperate: gradient averaging (`gradients`), shared replay (`rollouts`), parameter averaging with a shared sample
   * of experience (`samples`), a hyperparameter search (`search`), or parameter averaging only (`averaging`).
   */
  readonly way?: 'gradients' | 'rollouts' | 'samples' | 'search' | 'averaging'
  /** The reason for `way`, as a code such as `slow_steps`. */
  readonly reason?: string
  /**
   * The group in which the peer averages gradients: the number of members, and this peer's share of each rollout. `times`, once measured,
   * has the fractions of the peer's time by stage, and the group's expected speed-up from one more such machine (`soonerWithOneMore`). Null
   * if the peer is in no group at present, and absent if it cannot join a group.
   */
  readonly group?: {
    readonly peers: number
    readonly share: number
    readonly times?: Readonly<Record<'collecting' | 'updating' | 'waiting' | 'soonerWithOneMore', number>>
    readonly speedup?: Speedup
  } | null
  /** The peers of `--hosts`, including those that failed. Absent if the run has none. */
  readonly launched?: readonly HostRow[]
  /** Set by `grapevine dashboard` if no daemon runs in the data folder. The status is then the last one that the daemon recorded. */
  readonly stopped?: true
  /** What the run has achieved so far. Absent before any training. */
  readonly summary?: RunSummary
  /** All trusted peers that have trained or were launched, this one included. Absent if this is the only one. */
  readonly contributions?: readonly Contribution[]
  /** Absent if the run is not a hyperparameter search. */
  readonly search?: SearchStatus
  /** With shared replay, the share of the peer's time that is spent in environments. Absent if it is unknown. */
  readonly collecting?: number
  /**
   * A sentence about the speed-up that another machine would bring. Absent if that is unknown, or if the last machine added did not help.
   */
  readonly forecast?: string
  /** Whether the user has paused the peer. A paused peer averages but does not train. */
  readonly paused: boolean
  /** True if the peer only follows the run, without training or averaging. Absent means false. */
  readonly observing?: boolean
  readonly consensusDistance: number | null
  /** True if this peer reaches the other peers only through relays, and therefore trains alone. */
  readonly relayedOnly: boolean
  /** Whether other peers could dial this peer when it asked them to. Null until that is known. */
  readonly reachable: boolean | null
  readonly peers: readonly {
    readonly id: string
    /** The peer's name, which is unique in this list. Absent if the peer gave none. An untrusted peer's name is only its claim. */
    readonly name?: string
    /** Whether the local peer trusts the listed peer. This is unrelated to the score `trust`. */
    readonly trusted: boolean
    readonly state: PeerState
    /** Set if the peer's last attempt to join failed. Its `state` is then `left`. */
    readonly joinFailure?: JoinFailure
    readonly steps: number | null
    readonly returnMean: number | null
    readonly stepsPerSecond: number | null
    readonly paused: boolean
    /** The bytes of the listed peer's parameters, parameter deltas and gradients that the local peer has averaged in. */
    readonly mixedBytes: number
    readonly mixes: number
    readonly refused: number
    /** The peer's trust score, from 1 (no faults seen) down to 0. While the peer is `muted`, the weights that it sends are ignored. */
    readonly trust: number
    readonly muted: boolean
    /** The number of updates of the peer's replica, from its last heartbeat. Null before the first heartbeat. */
    readonly version: number | null
    /** True if the peer's heartbeats say that it only follows the run. Absent means false. */
    readonly observing?: boolean
    /** Whether a connection to the peer is open. */
    readonly connected: boolean
    /** True if the peer is connected only through a relay, which carries heartbeats but nothing larger. */
    readonly relayed: boolean
    /** Seconds since the last message from the peer. */
    readonly heardSecondsAgo: number
    /** Seconds since a snapshot of the peer was last averaged in, or null if none has been. */
    readonly mixedSecondsAgo: number | null
    /** The number of the peer's refused messages, by reason. */
    readonly causes: Readonly<Record<string, number>>
  }[]
  readonly counters: Readonly<Record<string, number>>
}

/**
 * False for a `mix` event that reports a member of a gradient-averaging group. Members have identical weights, so their distance and
 * staleness of 0 would distort a mean over the other peers.
 */
export function isSnapshotMix({ strategy }: Extract<PeerEvent, { event: 'mix' }>): boolean {
  return strategy !== 'gradients'
}
