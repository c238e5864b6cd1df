/** The inputs and the answer of `chooseCooperation`. All are plain, cloneable values. */

import type { PeerStatus } from '../observe/events.ts'
import type { Manifest } from '../wire/manifest.ts'
import type { GroupFacts } from './group-time.ts'

export type WayName = NonNullable<PeerStatus['way']>

/** texts.ts has a sentence for each. */
export type Reason =
  | ('asked' | 'manifest' | 'slow_steps' | 'driven' | 'no_averaging' | 'fast_link')
  // Against a way for a whole run, from its settings.
  | ('turned_off' | 'custom_averaging' | 'algorithm' | 'training_loop' | 'custom_model' | 'recurrent' | 'deterministic' | 'many_peers')
  // The same, from sizes and times.
  | (
      | 'not_timed'
      | 'fast_steps'
      | 'slow_updates'
      | 'large_observations'
      | 'bandwidth'
      | 'short_iterations'
      | 'rising_rate'
      | 'changes_agree'
    )
  // Against the run's way for one peer, at present.
  | ('untrusted' | 'late_rollouts' | 'observing' | 'none_ready' | 'no_iterations' | 'slow_link' | 'slow_peer' | 'unheard')
  | ('slow_exchange' | 'slows_group')

export interface Cooperation extends Pick<Manifest, 'experience'> {
  readonly way: WayName
  /** Why this way, or else why not the one that would be preferred to it. */
  readonly reason: Reason
  /** The preferred ways that were passed over. */
  readonly rejected?: Readonly<Partial<Record<WayName, Reason>>>
  /** What a new run's choice was based on. */
  readonly times?: TaskTimes | null | undefined
  readonly changed?: readonly string[]
}

/** The settings of a new run, by value: a default that was typed looks like one that was not. */
export interface CooperationRequest {
  readonly search: boolean
  /** `--share-experience`, where `all` is 1. */
  readonly share: number | 'auto' | 'adaptive' | 'none'
  /** False: `auto` shares nothing in such a run. */
  readonly sharesByDefault: boolean
  readonly outer: 'auto' | 'rounds' | 'nesterov' | 'none'
  /** False with `--strategy none`. */
  readonly averages: boolean
  /** Names of the averaging settings that differ from their defaults. */
  readonly changed: readonly string[]
  readonly expectedPeers: number
  readonly deterministic: boolean
  /** Null: the user's training loop. */
  readonly algorithm: string | null
  /** `fast`: built in and tuned, so a step takes microseconds. `driven`: the user's program steps it. */
  readonly environment?: 'fast' | 'driven' | undefined
  readonly network?: 'recurrent' | 'custom_model' | undefined
}

/** What one peer alone needs for its environment on this machine. */
export interface TaskTimes {
  readonly stepMs: number
  /** Share of the time that goes into environments. */
  readonly collecting: number
  /** What each other peer would be sent. */
  readonly bytesPerSecond: number
  /** Of one part of a rollout, or one transition, at most. */
  readonly partBytes: number
  /** What lies between the peers; absent: they are on one machine. */
  readonly link?: 'lan' | 'internet'
}

/** One peer's counts over a window of time with shared rollouts. */
export interface SharingWindow {
  readonly ownSteps: number
  /** Other peers' steps that arrived in time to be learned from. */
  readonly othersSteps: number
  /** Share of the learner's time that went into its environments. */
  readonly collecting: number
}

/** How a round with a common start went for one peer. */
export interface RoundOutcome {
  /** Null: its change was in no common step. */
  readonly step: { readonly r: number; readonly peers: number } | null
  /** Other peers that take part. */
  readonly heard: number
  /** Share of its time that it has waited recently. */
  readonly waiting: number
  /** Its rollouts cannot get shorter. */
  readonly isAtLeast: boolean
}

/** What has been measured or seen. Except for `times`, a fact that is absent speaks against no way. */
export interface Facts {
  readonly times?: TaskTimes | null | undefined
  /** Samples times epochs times parameters of one round; 0 where a higher learning rate takes the place of a longer step. */
  readonly roundWork?: number
  readonly observing?: boolean
  /** Other trusted peers that are present. */
  readonly trustedPeers?: number | undefined
  /** A group that this peer is in, or could join. */
  readonly group?: GroupFacts
  /** Whether it averages gradients at present, or why not. */
  readonly gradients?: 'member' | Reason
  readonly window?: SharingWindow
  readonly round?: RoundOutcome
  /** Why this peer has stopped the run's way for a while. */
  readonly backoff?: Reason | null | undefined
  /** Whether it takes common steps at present. */
  readonly inRounds?: boolean
  /** Whether its training loop reports iterations. */
  readonly iterates?: boolean
}
