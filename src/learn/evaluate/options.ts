/** What a caller asks of one evaluation. */
import type { EpisodeEnd } from '../../envs/contract/running-episodes.ts'
import type { EvaluationPlan } from '../../ports/evaluator.ts'
import type { BrokenRule } from './broken.ts'

/** `steps` is the total over all environments. `what` says which of several evaluations is running. */
export type EvaluationProgress = (
  now: { readonly played: number; readonly episodes: number; readonly steps: number },
  what?: string,
) => void

export interface EvaluationOptions extends Partial<Pick<EvaluationPlan, 'mostLength' | 'baseline' | 'inOrder' | 'traces'>> {
  /** The total number of episodes, over all environments. */
  readonly episodes: number
  /** Takes the most probable actions instead of sampling. Policies of the algorithms with a replay buffer act greedily either way. */
  readonly deterministic: boolean
  /** The seed for environments and actions. Episode k gets a hash of `seed` and k, unless the episodes are played in order. */
  readonly seed: number
  /** What becomes of an episode that a fault of the environment has ended. The default is `worst`. */
  readonly broken?: BrokenRule | undefined
  /** Counts equal episodes once even if all copies play the same one, unless further instances could show that there is no other. */
  readonly countsAlikeOnce?: boolean
  /** In a game: parameters for the same network that play in place of the opponent. */
  readonly snapshot?: Float32Array
  /** Called for each episode that counts towards the result. */
  readonly ended?: EpisodeEnd | undefined
  /** Called after the first reset of new environments. */
  readonly started?: (() => void) | undefined
  /** Called after each step. */
  readonly progress?: EvaluationProgress | undefined
}
