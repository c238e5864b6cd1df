/**
 * Reads a run's averaging rule from its manifest, and writes it there. The rule is stored in markers that every earlier release accepts,
 * and no other module interprets them. Stored runs contain the markers, so they must not change.
 *
 * - `boost`: the gossip of changes, with PPO's general defaults.
 * - `divides`: the gossip of changes in other PPO runs. Before protocol 1.2, which skips unknown fields, it is the nonce's ending.
 * - an `outer` step that does nothing: trusted peers may form a group, or a training loop has the default averaging settings.
 */
import * as z from 'zod/mini'

export interface AveragingRule {
  /** With `changes`, the manifest's strategy, period, codec and rate serve only peers of version 0.5.0 and earlier. */
  readonly kind: 'changes' | 'snapshots'
  /** Whether trusted peers may form a group, if their algorithm can average gradients. */
  readonly groups: boolean
  /** Whether the manifest's rollout is that of the whole swarm, as a preset's is, so that peers may shorten its fragments. */
  readonly shortens: boolean
  /** Whether a training loop switches from snapshots to changes once it has shown that it learns from whole rollouts. */
  readonly loopSwitches?: boolean
}

export const CHANGE_MARKERS = { divides: z.exactOptional(z.literal(true)), boost: z.exactOptional(z.literal(true)) }
export type ChangeMarkers = { readonly [Name in 'divides' | 'boost']?: true | undefined }

interface Marked {
  readonly program?: unknown
  readonly averaging: ChangeMarkers &
    Partial<Record<'strategy' | 'partner' | 'codec' | 'robust' | 'shrink', unknown>> & {
      readonly outer?: { readonly learningRate: number; readonly momentum: number } | undefined
    }
}

export function ruleOf({ averaging, program }: Marked): AveragingRule {
  const { boost, divides, outer, strategy, partner, codec, robust, shrink } = averaging
  const rule = { groups: outer?.learningRate === 1 && outer.momentum === 0, shortens: divides === true }
  if (!program) return { ...rule, kind: boost || divides ? 'changes' : 'snapshots' }
  // `--outer rounds` gives a training loop the marker also beside settings that rule the gossip of changes out.
  const reachesAll = ['broadcast all', 'pairwise random', 'pairwise groups'].includes(`${strategy} ${partner}`)
  const isDefault = reachesAll && codec === 'f32' && robust === 'clip' && shrink !== undefined
  return { ...rule, kind: 'snapshots', loopSwitches: rule.groups && isDefault }
}

/** The fields of a manifest's `averaging` that state `rule`. */
export function markersOf({ kind, groups, shortens }: AveragingRule): ChangeMarkers & Pick<Marked['averaging'], 'outer'> {
  return {
    ...(kind === 'changes' && (shortens ? { divides: true } : { boost: true })),
    ...(groups && { outer: { learningRate: 1, momentum: 0 } }),
  }
}

/** Whether the rule has a marker that only protocol 1.2 and later can store. */
export function needsNewField(averaging: ChangeMarkers | undefined): boolean {
  return averaging?.boost === true
}

/** The ending is short, because a horizon in seconds (nonce.ts) leaves only eight digits of the nonce. */
const DIVIDES = 'd171d'

export type WithNonce = Marked & { readonly nonce: string; readonly algorithm?: { readonly id: string } }

export function ruleIntoNonce<Manifest extends WithNonce>(manifest: Manifest): Manifest {
  const { divides, ...averaging } = manifest.averaging
  return divides ? { ...manifest, averaging, nonce: manifest.nonce.slice(0, -DIVIDES.length) + DIVIDES } : manifest
}

export function ruleFromNonce<Manifest extends WithNonce>(manifest: Manifest): Manifest {
  const divides = manifest.nonce.endsWith(DIVIDES) && manifest.algorithm?.id === 'ppo'
  return divides ? { ...manifest, averaging: { ...manifest.averaging, divides } } : manifest
}
