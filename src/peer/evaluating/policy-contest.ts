/**
 * Sets up a contest (contest.ts) between a policy that has just been evaluated and other policies or baselines. All players get the same
 * episodes, even in an `ordered` environment, which plays a fixed sequence of episodes whatever its seed.
 *
 *     const evaluation = await referee.evaluate(last, plan)
 *     if (await contestAfter(referee, last, evaluation).wins(earlier, last, patience)) keep(earlier)
 */
import type { Baseline, EvaluationReturns } from '../../ports/evaluator.ts'
import { seededRandom } from '../../util/random.ts'
import { playAndSaveBaseline, playBaseline } from './baseline-episodes.ts'
import { Contest, type Round } from './contest.ts'
import { hasCut, type Played, type Player, type Referee } from './referee.ts'

export type PolicyContest = Contest<Player | Baseline>

/** The `evaluation` of the policy `evaluated` is the contest's first round. `maxRetryMs` is as in `Referee.evaluate`. */
export function contestAfter(referee: Referee, evaluated: Player, evaluation: Played, maxRetryMs = 0): PolicyContest {
  const { mostLength } = evaluation.plan
  const isOrdered = referee.seeding === 'ordered'
  const usesSavedBaselines = evaluation.seed === referee.savedBaselines.first?.seed && !isOrdered
  // The user may edit a rule between two starts.
  const isSaved = (baseline: Baseline): boolean => usesSavedBaselines && baseline !== 'rule'
  /** A policy that needed a higher step limit in the first round keeps that limit in later rounds. */
  const stepLimits = new Map<Player, number>()
  const seedOf = (round: number): number => (round === 0 ? evaluation.seed : seededRandom(evaluation.seed, 'round', round).uint32())

  function savedRound(player: Player | Baseline, round: number, episodes: number): Round | undefined {
    if (!isBaseline(player) || !isSaved(player)) return undefined
    const result = referee.savedBaselines.find(player, seedOf(round), { episodes, mostLength })
    return result && { outcomes: completed(result), ms: result.ms }
  }

  async function playRound(player: Player | Baseline, round: number, episodes: number): Promise<Round['outcomes']> {
    // An `ordered` environment restarts its sequence for each evaluation, so a later round must first replay the earlier rounds' episodes.
    // Each round doubles the total, so those are as many as the round's own.
    const replayed = isOrdered && round > 0 ? episodes : 0
    const total = replayed + episodes
    const outcomes = await (isBaseline(player) ? baselineRound(player, round, total) : policyRound(player, round, total))
    return outcomes.slice(replayed)
  }

  async function baselineRound(baseline: Baseline, round: number, episodes: number): Promise<Round['outcomes']> {
    const play = isSaved(baseline) ? playAndSaveBaseline : playBaseline
    return completed(await play(referee, evaluated, baseline, seedOf(round), { episodes, mostLength }))
  }

  async function policyRound(policy: Player, round: number, episodes: number): Promise<Round['outcomes']> {
    let played = await referee.play(policy, seedOf(round), { episodes, mostLength: stepLimits.get(policy) ?? mostLength })
    // A contest extrapolates an episode that was cut at the step limit from the sign of its return so far, and a return of 0 has no sign.
    const isUndecided = played.outcomes.some((outcome) => outcome?.isCut && outcome.value === 0)
    if (isUndecided && round === 0 && !hasCut(evaluation)) played = await referee.retryWithHigherLimit(policy, played, episodes, maxRetryMs)
    stepLimits.set(policy, played.plan.mostLength)
    return played.outcomes
  }

  const contest = new Contest(playRound, evaluation.plan.episodes, referee.options.clock, savedRound)
  contest.enter(evaluated, evaluation)
  return contest
}

/** A player without weights is a baseline: random actions, or a constant action. */
function isBaseline(player: Player | Baseline): player is Baseline {
  return typeof player !== 'object' || !('replica' in player)
}

/** A constant action may never end its episode, so a baseline's episode counts as complete at the step limit that the policy had. */
function completed({ outcomes }: EvaluationReturns): EvaluationReturns['outcomes'] {
  return outcomes.map((outcome) => outcome && { ...outcome, isCut: false })
}
