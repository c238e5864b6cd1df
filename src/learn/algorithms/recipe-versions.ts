/**
 * The constants of PPO's general defaults that depend on the hyperparameter `recipeVersion`. A resumed run keeps its version. A version
 * fixes only these constants: a rule that was added or deleted since applies to every version alike (docs/upgrading.md).
 */
import type { NetworkSpec } from '../../ports/model.ts'

export interface RecipeVersion {
  /** Whether neighbouring values of an integer Box share their gradient (maths/amounts.ts). */
  readonly smoothsAmounts: boolean
  /** Whether the KL target (`adaptiveKl`) grows with the number of discrete action components, as it does with continuous ones. */
  readonly countsComponents: boolean
  /**
   * The fraction of the log-barrier's initial weight (maths/barrier.ts) that remains at the end of its schedule. With 0, an action that has
   * once become very rare is never tried again.
   */
  readonly lastingBarrier: number
  /**
   * The factor by which a lengthened GAE trace, 1 / (1 - lambda), shrinks in an iteration without evidence that actions have delayed
   * effects (ppo/trace-length.ts). A good policy gives no such evidence, so with a trace that shrinks quickly it would unlearn actions that
   * have an immediate cost and a delayed reward.
   */
  readonly traceDecay: number
  /** Whether a rollout whose rewards are all equal turns the novelty bonus on, as long as no episode has ended early. */
  readonly exploresEqualRewards: boolean
  /**
   * A table observation can also feed a dense layer as a flat vector, its "flat copy" (docs/networks.md). This factor scales that layer's
   * initial weights and learning rate, so that its noise does not drown the signal of the layers that the rows share. `linedUp` applies if
   * each row has its own actions. `pooled` applies if the rows are only pooled, which gives a weaker signal.
   */
  readonly flatCopyScale: { readonly pooled: number; readonly linedUp: number }
  /** The smallest fraction of the budget over which the log-barrier's weight falls. It applies to actions with few options. */
  readonly leastBarrierShare: number
  /** The upper limit of the default `gammaWarmupSteps`. Below this limit, the warm-up lasts for the whole budget. */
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
