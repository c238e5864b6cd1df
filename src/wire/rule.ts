/**
 * Reads and writes the averaging rule in a manifest (a run's shared settings). The rule says whether peers send each other their parameters
 * (`snapshots`) or quantised parameter changes (`changes`), and whether they may train synchronously as a group.
 *
 * So that every earlier release accepts the manifest, the rule is encoded indirectly, in these fields of `averaging` (the markers):
 * - `boost`: peers send changes, and the run uses PPO's general defaults.
 * - `divides`: peers send changes, in any other PPO run. Readers reject unknown fields before protocol 1.2, so there this marker is stored
 *   as a suffix of the manifest's random nonce.
 * - `outer` with learning rate 1 and momentum 0, an outer optimiser that has no effect: trusted peers may form a group. For a custom
 *   training loop, this marker means that the averaging settings are the defaults.
 *
 * No other module interprets the markers. They must not change, because saved runs contain them.
 */
import * as z from 'zod/mini'

export interface AveragingRule {
  /**
   * What peers send each other. With `changes`, only peers of version 0.5.0 and earlier use the manifest's strategy, period, codec and
   * rate.
   */
  readonly kind: 'changes' | 'snapshots'
  /** Whether trusted peers may form a group, if their algorithm can average gradients. */
  readonly groups: boolean
  /** True if the manifest's rollout size is a total for all peers, as in a tuned preset. Each peer may then lower its `n_steps`. */
  readonly shortens: boolean
  /** Whether a custom training loop switches from sending parameters to sending changes, once it is seen to learn from whole rollouts. */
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
  // `program` is set in the run of a custom training loop.
  if (!program) return { ...rule, kind: boost || divides ? 'changes' : 'snapshots' }
  // `--outer rounds` sets the `outer` marker even if a custom training loop's other settings do not allow sending changes, so those
  // settings are checked too.
  const reachesAll = ['broadcast all', 'pairwise random', 'pairwise groups'].includes(`${strategy} ${partner}`)
  // The defaults send whole float32 parameters, clip outliers, and shrink the rollout as peers join.
  const isDefault = reachesAll && codec === 'f32' && robust === 'clip' && shrink !== undefined
  return { ...rule, kind: 'snapshots', loopSwitches: rule.groups && isDefault }
}

/** The fields of a manifest's `averaging` that encode `rule`. */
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

/**
 * The nonce suffix that stands for `divides`. The suffix is short, because `horizonSeconds` (nonce.ts) leaves only eight hex digits free.
 */
const DIVIDES = 'd171d'

export type WithNonce = Marked & { readonly nonce: string; readonly algorithm?: { readonly id: string } }

/** For encoding before protocol 1.2: replaces the `divides` field with a suffix of the nonce. */
export function ruleIntoNonce<Manifest extends WithNonce>(manifest: Manifest): Manifest {
  const { divides, ...averaging } = manifest.averaging
  return divides ? { ...manifest, averaging, nonce: manifest.nonce.slice(0, -DIVIDES.length) + DIVIDES } : manifest
}

/** For decoding before protocol 1.2: restores the `divides` field from the suffix of the nonce. */
export function ruleFromNonce<Manifest extends WithNonce>(manifest: Manifest): Manifest {
  const divides = manifest.nonce.endsWith(DIVIDES) && manifest.algorithm?.id === 'ppo'
  return divides ? { ...manifest, averaging: { ...manifest.averaging, divides } } : manifest
}
