/** Finds what a policy's episodes show, mostly beside those of the baselines (random and constant actions). These are pure functions. */
import type { Conduct, Verdict } from '../../peer/evaluating/baselines.ts'
import { beats, combined } from '../../peer/evaluating/verdict.ts'
import type { Progress } from '../../ports/learner.ts'
import type { Findings } from '../../ports/summary.ts'
import { errorOf, type Sample } from '../../util/statistics.ts'

/** A lead over the best baseline is too small to matter below this share of both that baseline's return and the lead over the other one. */
const NARROW_SHARE = 0.02

/** A policy is level with a constant action if it trails by less than this share of that action's lead over random ones, or by noise. */
const LEVEL = { share: 0.05, errors: 2 }

/** Episodes end early below this share of the length that random actions reach, which leaves room for the noise of a few episodes. */
const EARLY_SHARE = 0.7

/** From this success rate on, the usual end of an episode is a success, so an early end is no fault. */
export const MOSTLY_SUCCEEDS = 0.5

/** Below this success rate a policy rarely succeeds. A policy that fails in nine of ten episodes is seldom what the user wanted. */
const RARELY_SUCCEEDS = 0.1

/**
 * An instance whose `reset` forgets a step counter has at most about `episodes` episodes before the counter reaches the time limit. They
 * must also be less than the `share` of all episodes, so that a short run proves nothing.
 */
const BEFORE_LIMIT = { episodes: 4, share: 0.02 }

/**
 * Whether only the first few episodes of each of the `environments` lasted longer than one step. A policy that learns to quit needs far
 * more long episodes for that. A resumed run may have had them before its start, and so never counts.
 */
export function staysEnded({ signs, episodes }: Progress, environments: number): boolean {
  if (!signs?.lasting || signs.episodes !== episodes) return false
  return signs.lasting <= Math.min(BEFORE_LIMIT.episodes * environments, BEFORE_LIMIT.share * episodes)
}

/** All findings but `loops` need the baselines. */
export function episodeFindings({ greedy, sampled, needsSampling, baselines, learned }: Verdict): Findings {
  const own = needsSampling ? sampled! : greedy
  // A policy that has beaten the baselines may rightly stand still at its goal.
  if (own.loops && learned !== true) return { loops: true }
  if (baselines === null || own.count === 0) return {}
  const { random, constant } = baselines
  const [worse, better] = [Math.min(random.mean, constant.mean), Math.max(random.mean, constant.mean)]
  const narrowWin = learned === true && !own.bound && own.mean - better < NARROW_SHARE * Math.min(Math.abs(better), own.mean - worse)
  const hasWon = learned === true && !narrowWin
  const margin = Math.max(LEVEL.share * (constant.mean - random.mean), LEVEL.errors * combined(errorOf(own), errorOf(constant)))
  const likeConstant = !hasWon && beats(constant, random) && own.mean >= constant.mean - margin
  // Reaching a goal ends an episode early too. Without `is_success`, the sign of a failure is that blind actions profit from it as well.
  const mayBeFailure = own.success ? own.success.rate < MOSTLY_SUCCEEDS : endsSooner(constant, random) || (learned !== null && !hasWon)
  const isRare = hasWon && own.success !== undefined && own.success.rate < RARELY_SUCCEEDS
  // Rare successes are too few for a significant difference. It is then evidence enough that a higher return has brought no more of them.
  const succeedsLess =
    own.success &&
    random.success &&
    (isRare ? random.success.rate > own.success.rate : beats(successesOf(random.success), successesOf(own.success)))
  const isMisled = own.mean >= random.mean && succeedsLess
  return {
    ...(narrowWin && { narrowWin }),
    ...(likeConstant && { likeConstant }),
    ...((beats(constant, random) || beats(random, constant)) && { actionsMatter: true }),
    ...(mayBeFailure && endsSooner(own, random) && { endsEarly: { length: own.length!, randomLength: random.length! } }),
    ...(isRare && own.success!.rate > 0 && { rarelySucceeds: true }),
    ...(isMisled && { randomSuccessRate: random.success!.rate }),
  }
}

/** Whether `player` loses less than `random` actions by ending its episodes sooner. */
function endsSooner(player: Sample & Conduct, random: Sample & Conduct): boolean {
  if (player.length === undefined || random.length === undefined) return false
  return player.length < EARLY_SHARE * random.length && random.mean < player.mean && player.mean <= 0
}

function successesOf({ rate, count }: NonNullable<Conduct['success']>): Sample {
  return { mean: rate, std: Math.sqrt(Math.max(0, rate * (1 - rate))), count }
}
