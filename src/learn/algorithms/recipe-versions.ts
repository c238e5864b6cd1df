/** The constants in which the values of the hyperparameter `recipeVersion` differ. A stored run keeps its version. */
import type { NetworkSpec } from '../../ports/model.ts'

export interface RecipeVersion {
  /** Whether neighbouring values of an integer Box share their gradient (maths/amounts.ts). */
  readonly smoothsAmounts: boolean
  /** Whether the target of the KL divergence grows with the discrete components of an action, as it does with the continuous ones. */
  readonly countsComponents: boolean
  /** The share of the log-barrier that stays. Without it, an action that has once become very rare is never tried again. */
  readonly lastingBarrier: number
  /**
   * The factor by which a long GAE trace shrinks in an iteration without evidence of late effects. A good policy gives no such evidence, so
   * a trace that shrinks quickly unlearns actions that cost at once and pay later.
   */
  readonly traceDecay: number
  /** Whether rewards count as rare in a rollout whose rewards are all equal, while no episode has ended early. */
  readonly exploresEqualRewards: boolean
  /**
   * The factor of the initial weights and of the learning rate of a table's flat copy, whose noise would otherwise drown the rows. Rows
   * that are only `pooled` give a weaker signal than rows that are `linedUp` with the actions.
   */
  readonly flatCopyScale: { readonly pooled: number; readonly linedUp: number }
  /** The share of the budget over which the log-barrier of an action with few choices falls. */
  readonly leastBarrierShare: number
  /** The most steps of `gammaWarmupSteps`, which is otherwise the budget. */
  readonly mostWarmupSteps: number
}

const VERSIONS: readonly RecipeVersion[] = [
  {
    smoothsAmounts: false,
    countsComponents: false,
    lastingBarrier: 0,
    traceDecay: 0.95,
    exploresEqualRewards: false,
    flatCopyScale: { pooled: 1, linedUp: 1 },
    leastBarrierShare: 0.5,
    mostWarmupSteps: 0,
  },
  {
    smoothsAmounts: true,
    countsComponents: true,
    lastingBarrier: 0.05,
    traceDecay: 0.98,
    exploresEqualRewards: true,
    flatCopyScale: { pooled: 0.03, linedUp: 0.3 },
    leastBarrierShare: 0.25,
    mostWarmupSteps: 200_000,
  },
]

export function flatCopyScaleOf({ flatCopyScale }: RecipeVersion, { heads }: NetworkSpec): number {
  return heads.some(({ rows }) => rows !== undefined) ? flatCopyScale.linedUp : flatCopyScale.pooled
}

export function recipeOf({ recipeVersion = 1 }: { readonly recipeVersion?: unknown }): RecipeVersion {
  return VERSIONS[Number(recipeVersion) - 1]!
}
