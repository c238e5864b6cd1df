/**
 * How the peers of a run share experience: not at all, a sampled share, or pooled rollouts (always, or while that pays). This file alone reads and
 * writes the manifest's field for it. Reasons are codes; texts.ts puts them into words. Imports nothing of the peer, so that settings can name a mode.
 */
import { isPlainAveraging } from '../../average/outer.ts'
import { sharesAll } from '../../learn/sharing/sharing.ts'
import type { TrustScope } from '../../observe/events.ts'
import type { Manifest, ProgramManifest } from '../../wire/manifest.ts'

/** Why a new run that could have pooled its rollouts does not. */
export type RunReason =
  | { readonly code: 'custom_model' | 'recurrent' | 'not_timed' | 'large_observations' }
  | { readonly code: 'algorithm'; readonly algorithm: string }
  | { readonly code: 'slow_updates' | 'fast_steps'; readonly stepMs: number }
  | { readonly code: 'bandwidth'; readonly bytesPerSecond: number }

/** Why one peer of a run that pools while that pays uses only its own rollouts at present. */
export type PeerReason = 'untrusted' | 'slow_updates' | 'late_rollouts'

/** `reason`: only where `auto` was decided, and only for the run's creator; it is not in the manifest. */
export type SharingMode =
  | { readonly kind: 'none'; readonly reason?: RunReason }
  /** At most `share` of what a learner learns from is other peers' experience. */
  | { readonly kind: 'sampled'; readonly share: number }
  /** Every peer learns from the rollouts of all. With `auto`, the manifest's `averaging` holds for the time in which a peer does not. */
  | {
      readonly kind: 'pooled'
      readonly when: 'always' | 'auto'
      /** `collecting`: the share of the creator's time that goes into environments. `driven`: a program steps them, at a pace not known yet. */
      readonly reason?: { readonly code: 'slow_steps'; readonly collecting: number } | { readonly code: 'driven' }
    }

export const NO_SHARING: SharingMode = { kind: 'none' }

/** The mode of a number given to `--share-experience`, where `all` is 1. */
export function modeOfShare(share: number): SharingMode {
  return sharesAll(share) ? { kind: 'pooled', when: 'always' } : { kind: 'sampled', share }
}

/** The largest share of other peers' experience in what a learner learns from. */
export function shareOf(mode: SharingMode): number {
  return mode.kind === 'sampled' ? mode.share : mode.kind === 'pooled' ? 1 : 0
}

export function sharingOf(manifest: Pick<Manifest, 'experience'> | ProgramManifest): SharingMode {
  if (manifest.experience === undefined) return NO_SHARING
  const { share, auto } = manifest.experience
  return sharesAll(share) && auto === true ? { kind: 'pooled', when: 'auto' } : modeOfShare(share)
}

/** What a manifest says of this mode. */
export function sharingField(mode: SharingMode): Pick<Manifest, 'experience'> {
  if (mode.kind === 'none') return {}
  return { experience: { share: shareOf(mode), ...(pools(mode, 'auto') ? { auto: true } : {}) } }
}

/**
 * Whether the trusted peers of a run take rounds with a common start (`--outer auto`). Its manifest then has an outer step that does nothing: peers
 * that know no such rounds average as without it, and no version wrote one before.
 */
export function hasRounds({ averaging: { outer } }: Pick<Manifest, 'averaging'>): boolean {
  return outer !== undefined && isPlainAveraging(outer)
}

/** Why a peer of a run with such rounds only averages at present. */
export type RoundsReason = 'changes_agree' | 'slow_link' | 'slow_peer' | 'unheard' | 'many_peers' | 'no_iterations'

/** What a peer of such a run does at present. `r`: of the policy's changes (average/rounds/step.ts); null: not measured. */
export type RoundsStanding =
  /** `waiting`: the share of its time. */
  | { readonly kind: 'rounds'; readonly peers: number; readonly r: number; readonly factor: number; readonly waiting: number }
  | { readonly kind: 'averages'; readonly reason: RoundsReason; readonly r: number | null }
  /** No trusted peer is ready for rounds. */
  | { readonly kind: 'ready' }

export function pools(mode: SharingMode, when: 'always' | 'auto'): boolean {
  return mode.kind === 'pooled' && mode.when === when
}

/**
 * What a peer does in a run of this mode. Pooled rollouts let every peer decide what the others learn from, so a peer that can trust none stays
 * `alone` (and only averages) where the run leaves that to it, and `refuses` the run where it does not.
 */
export function participation(mode: SharingMode, trust: boolean): 'agrees' | 'alone' | 'refuses' {
  if (trust || mode.kind !== 'pooled') return 'agrees'
  return mode.when === 'auto' ? 'alone' : 'refuses'
}

/**
 * Whom a peer in a run of this mode trusts. One that would refuse the run and takes part nevertheless resumes it, and trusted all when it first
 * came.
 */
export function trustScope(mode: SharingMode, trustsAll: boolean, hasSecret: boolean): TrustScope {
  if (trustsAll) return 'all'
  if (hasSecret) return 'invited'
  return participation(mode, false) === 'refuses' ? 'all' : 'none'
}
