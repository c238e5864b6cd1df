/**
 * The inputs and the result of `chooseCooperation` (choose.ts), which picks a run's "way" of cooperating: a hyperparameter search, shared
 * transitions, gradient averaging or parameter averaging. All are plain, cloneable values.
 */

import type { PeerStatus } from '../observe/events.ts'
import type { Manifest } from '../wire/manifest.ts'

/** `search`, `rollouts` (all transitions are shared), `samples` (some are), `gradients` or `averaging`. */
export type WayName = NonNullable<PeerStatus['way']>

/** Why a way of cooperating was chosen or rejected. texts.ts has a sentence for each reason. */
export type Reason =
  // `driven` stands for an environment that the user's program steps.
  | ('asked' | 'gossip' | 'manifest' | 'slow_steps' | 'driven' | 'no_averaging' | 'fast_link')
  // Settings that rule out a way for the whole run.
  | ('turned_off' | 'custom_averaging' | 'algorithm' | 'training_loop' | 'custom_model' | 'recurrent' | 'deterministic' | 'many_peers')
  // Sizes and timings that rule out a way for the whole run.
  | (
      | 'no_gradients'
      | 'own_pace'
      | 'not_timed'
      | 'fast_steps'
      | 'slow_updates'
      | 'large_observations'
      | 'bandwidth'
      | 'short_iterations'
      | 'rising_rate'
      | 'changes_agree'
    )
  // Why one peer cannot use the run's way at the moment.
  | ('untrusted' | 'late_rollouts' | 'observing' | 'none_ready' | 'group_off' | 'large_model' | 'no_streams')
  | ('slow_exchange' | 'large_rollout' | 'slows_group')

export interface Cooperation extends Pick<Manifest, 'experience'> {
  readonly way: WayName
  /** Why this way was chosen, or why a preferred way was not. */
  readonly reason: Reason
  /** The preferred ways that were rejected, each with its reason. */
  readonly rejected?: Readonly<Partial<Record<WayName, Reason>>>
  /** The timings on which a new run's choice was based. */
  readonly times?: TaskTimes | null | undefined
  /** The names of the averaging settings that differ from their defaults. */
  readonly changed?: readonly string[]
  /** The names of the settings that force a new run to average whole snapshots instead of gossiping parameter deltas. */
  readonly givesUp?: readonly string[]
  /** Set if a run with `--cooperation gossip` averages over direct connections: its strategy, and whether the model's size forced that. */
  readonly direct?: { readonly strategy: string; readonly isTooLarge: boolean }
}

/** The settings of a new run. Only values count: explicitly giving a default is the same as leaving it out. */
export interface CooperationRequest {
  readonly search: boolean
  /** Set with `--cooperation gossip`. `share` is then `none`, and `outer` is `none` or `nesterov`. */
  readonly gossip?: true
  /** The value of `--share-experience`, with `all` as 1. */
  readonly share: number | 'auto' | 'adaptive' | 'none'
  /** If false, `share: 'auto'` shares nothing in this run. */
  readonly sharesByDefault: boolean
  /** The value of `--outer`: `rounds` asks for a gradient-averaging group, and `nesterov` for momentum across averaging steps. */
  readonly outer: 'auto' | 'rounds' | 'nesterov' | 'none'
  /** False with `--strategy none`. */
  readonly averages: boolean
  /** Names of the averaging settings that differ from their defaults. */
  readonly changed: readonly string[]
  readonly expectedPeers: number
  /** Whether the settings expect peers on other machines. */
  readonly spansMachines?: boolean
  readonly deterministic: boolean
  /** Null for a custom training loop. */
  readonly algorithm: string | null
  /** `fast`: a built-in, tuned environment whose steps take microseconds. `program`: the user's program steps the environment. */
  readonly environment?: 'fast' | 'program' | undefined
  /** Set if the kind of network rules out shared replay by default. */
  readonly network?: 'recurrent' | 'custom_model' | undefined
}

/** Timings and sizes measured for a single peer with the run's environment on this machine. */
export interface TaskTimes {
  readonly stepMs: number
  /** The fraction of the time that is spent stepping environments. */
  readonly collecting: number
  /** The rate at which experience would be sent to each other peer. */
  readonly bytesPerSecond: number
  /** The largest size of one transition. */
  readonly partBytes: number
  /** The network between the peers. If absent, they are on one machine. */
  readonly link?: 'lan' | 'internet'
}

/** One peer's step counts and timing over one time window of shared replay. */
export interface SharingWindow {
  readonly ownSteps: number
  /** Other peers' steps that arrived in time to be learned from. */
  readonly othersSteps: number
  /** The fraction of the learner's time that was spent stepping its environments. */
  readonly collecting: number
}

/** Measurements and observations. An absent fact never rules out a way, except that a new run needs `times` for shared replay. */
export interface Facts {
  readonly times?: TaskTimes | null | undefined
  /**
   * The work between two averaging steps: samples times epochs times parameters. It is 0 if the run makes one update per rollout, and
   * raises its learning rate with the number of peers.
   */
  readonly periodWork?: number
  /** Absent if the run's learner cannot gossip parameter deltas. `shortens` is true if peers may reduce `n_steps` to divide the rollout. */
  readonly changes?: { readonly shortens: boolean } | undefined
  /** The number of other trusted peers that are present. */
  readonly trustedPeers?: number | undefined
  /** `member` if this peer is currently averaging gradients, and otherwise the reason why not. */
  readonly gradients?: 'member' | Reason
  readonly window?: SharingWindow
  /** Why this peer has temporarily stopped using the run's way. */
  readonly backoff?: Reason | null | undefined
}
