/**
 * The event lines of a daemon: a contract (one JSON object per line with `--json`). Unknown numbers are null.
 */
import type { HostRow } from '../ports/hosts.ts'
import type { InfoMetrics } from '../ports/info.ts'
import type { MachineUse } from '../ports/machine.ts'
import type { SearchEvent, SearchStatus } from '../ports/search.ts'

export type PeerState = 'connecting' | 'alive' | 'silent' | 'left' | 'banned'

/** Whom a peer trusts. `invited`: those that prove the run's secret. `none`: it has no secret itself. */
export type TrustScope = 'all' | 'invited' | 'none'

/** Environment steps of all known peers together, this one included; each step counts once, also where rollouts are shared. */
export interface SwarmTotals {
  readonly steps: number
  readonly stepsPerSecond: number | null
}

/** The kernels of the engine `wasm`. */
export interface KernelsInUse {
  /** `avx512` and `avx2` are native; `wide`, `relaxed` and `deterministic` are WebAssembly. */
  readonly build: string
  readonly native: boolean
  /** The native kernels are missing for a reason that the user can remove. */
  readonly fixable: boolean
  /** In words, with what would enable the native kernels. */
  readonly summary: string
}

/** Told to listeners of a peer, by `event`. */
export type PeerEvent =
  /** Ready: addresses others can dial, own peer id, run id (hex), HTTP address or null. */
  | {
      readonly event: 'listening'
      readonly addresses: readonly string[]
      readonly peer: string
      readonly run: string
      readonly http: string | null
      /** The link with which a browser takes part; absent: none can. */
      readonly browsers?: string
      /** As of PeerStatus. */
      readonly machine?: MachineUse | undefined
      readonly kernels?: KernelsInUse | undefined
    }
  /** Holds the swarm's weights now. `digest`: SHA-256 (hex) of the parameters, equal to the source peer's `served`. */
  | { readonly event: 'joined'; readonly run: string; readonly from: string; readonly version: number; readonly digest: string }
  | { readonly event: 'served'; readonly peer: string; readonly version: number; readonly digest: string }
  | { readonly event: 'peer'; readonly id: string; readonly state: PeerState }
  | ({
      readonly event: 'stats'
      readonly steps: number
      readonly updates: number
      readonly stepsPerSecond: number | null
      readonly returnMean: number | null
      readonly episodes: number
      readonly peers: number
      readonly consensusDistance: number | null
      readonly bytesIn: number
      readonly bytesOut: number
      readonly swarm?: SwarmTotals
    } & InfoMetrics)
  /** One per author mixed. `distance`: norm of the difference over the norm of the own parameters; `staleness` in updates; `bytes` of the frame. */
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
   * Mean raw returns of this peer's replica after `steps` environment steps, over `episodes` each; `stochastic` null: it acts greedily only. Metrics
   * from `info` are of the greedy episodes.
   */
  | ({
      readonly event: 'evaluation'
      readonly steps: number
      readonly deterministic: number | null
      readonly stochastic: number | null
      readonly episodes: number
    } & InfoMetrics)
  | HostEvent
  | SearchEvent
  /** Once, when the system has granted that this machine does not go to sleep for being idle while the peer learns. */
  | { readonly event: 'awake'; readonly message: string }
  /** Before the first update of a run with `--demonstrations`: their size and mean return (NaN without rewards), and the cloned policy's greedy one (null: not evaluated). */
  | {
      readonly event: 'cloned'
      readonly episodes: number
      readonly steps: number
      readonly demonstrated: number
      readonly returnMean: number | null
      readonly message: string
    }
  | { readonly event: 'refused'; readonly peer: string; readonly code: string }
  /** `traceback`: in lines, of an exception on a host. */
  | { readonly event: 'warning'; readonly code: string; readonly message: string; readonly traceback?: string }
  | { readonly event: 'checkpoint'; readonly path: string }
  | { readonly event: 'solved'; readonly steps: number; readonly seconds: number; readonly returnMean: number }
  | { readonly event: 'stopped'; readonly reason: string; readonly steps: number }
  | { readonly event: 'error'; readonly code: string; readonly message: string }

/** Of a host of `--hosts`. `peers`: the ids of those that run there; `message`: what happened, and for a failure its cause and the fix. */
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
  /** What trusted peers call this one; absent: it has no name. */
  readonly peerName?: string
  readonly run: string
  readonly name: string
  readonly version: string
  readonly uptimeSeconds: number
  readonly addresses: readonly string[]
  readonly environment: string
  /** Of a game: whom its returns are against. */
  readonly opponent?: string
  readonly algorithm: string
  readonly strategy: string
  /** Size of the graph that peers average along, as in "4 peers and 4 edges"; absent: they use none. */
  readonly graph?: string
  readonly engine: string
  /** Absent: another engine or a training loop computes, or a released daemon answers. */
  readonly kernels?: KernelsInUse | undefined
  /** What it uses of its machine, and what limits its speed; absent: it steps no environments. */
  readonly machine?: MachineUse | undefined
  readonly steps: number
  readonly updates: number
  readonly stepsPerSecond: number | null
  readonly returnMean: number | null
  readonly episodes: number
  /** Of all trusted peers; only with `--until total=N`. */
  readonly totalSteps?: number
  /** Why the run has its algorithm, and its preset and network, in words; only from the process that created it. */
  readonly choice?: { readonly algorithm: string; readonly settings: string; readonly schedule?: string }
  /** These three are absent from the status of a released daemon. `cooperation`: what its trusted peers do together and why, in words. */
  readonly swarm?: SwarmTotals
  readonly trusts?: TrustScope
  readonly cooperation?: string
  /** The same as a code, also absent there: gradient averaging, shared rollouts, averaging with a sample of all experience, rounds with a common start, a search, or averaging alone. */
  readonly way?: 'gradients' | 'rollouts' | 'samples' | 'rounds' | 'search' | 'averaging'
  /** Why, as a code such as `slow_steps`. */
  readonly reason?: string
  /**
   * Of its rounds with a common start: their peers, r, the common step over the mean change, and the share of its time that it waits. Null: it takes
   * none at present; absent: its run has none.
   */
  readonly rounds?: Readonly<Record<'peers' | 'r' | 'factor' | 'waiting', number>> | null
  /**
   * Of the group with which it averages gradients: its members, and this peer's share of each rollout. `times`, once measured: the shares of its
   * time, and how many times sooner the group would learn with another such machine. Null: it is in none; absent: it cannot be.
   */
  readonly group?: {
    readonly peers: number
    readonly share: number
    readonly times?: Readonly<Record<'collecting' | 'updating' | 'waiting' | 'soonerWithOneMore', number>>
  } | null
  /** The peers of `--hosts`, also those that failed; absent: the run has none. */
  readonly launched?: readonly HostRow[]
  /** Absent: the run is no search. */
  readonly search?: SearchStatus
  /** Share of its time that goes into environments, where peers collect rollouts together; absent: not known. */
  readonly collecting?: number
  /** What another machine would bring, in words; absent: not known. */
  readonly forecast?: string
  /** A person has paused it: it averages, and does not learn. */
  readonly paused: boolean
  /** It follows the run and neither learns nor averages; absent: no. */
  readonly observing?: boolean
  readonly consensusDistance: number | null
  /** This peer reaches others of its run only through relays, and learns alone. */
  readonly relayedOnly: boolean
  /** Whether others could dial this peer when it asked them to; null: not known yet. */
  readonly reachable: boolean | null
  readonly peers: readonly {
    readonly id: string
    /** Absent: it is not trusted, or gave none. No two are equal. */
    readonly name?: string
    /** Whether this peer trusts it; `trust` is another matter. */
    readonly trusted?: boolean
    readonly state: PeerState
    readonly steps: number | null
    readonly returnMean: number | null
    readonly mixes: number
    readonly refused: number
    /** From 1 (nothing against it) to 0; muted: its frames are not looked at for a while. */
    readonly trust: number
    readonly muted: boolean
    /** Updates behind its replica, as its last beacon says; null before the first. */
    readonly version: number | null
    /** It only follows the run, as its beacons say; absent: no. */
    readonly observing?: boolean
    /** Whether a connection to it is open. */
    readonly connected: boolean
    /** Through a relay only: beacons reach it, and nothing larger. */
    readonly relayed: boolean
    /** Seconds since it was last heard. */
    readonly heardSecondsAgo: number
    /** Seconds since its last snapshot was mixed; null before the first. */
    readonly mixedSecondsAgo: number | null
    /** Why messages of it were refused, and how often. */
    readonly causes: Readonly<Record<string, number>>
  }[]
  readonly counters: Readonly<Record<string, number>>
}

/** False where a `mix` event reports a member of a group that averages gradients: its zeros would hide the distance and staleness of other peers. */
export function isSnapshotMix({ strategy }: Extract<PeerEvent, { event: 'mix' }>): boolean {
  return strategy !== 'gradients'
}
