/**
 * Scores the policy of an ordinary run. Whether it samples its actions is decided as the final evaluation of `start` decides it, on episodes
 * that have no part in the score.
 */
import type { Engine } from '../../engines/engine.ts'
import { refusal } from '../../envs/host/grants.ts'
import { instancesWithin, withAllAgents } from '../../learn/collect/instances.ts'
import type { Evaluation } from '../../learn/evaluate/evaluation.ts'
import type { EvaluationOptions } from '../../learn/evaluate/options.ts'
import { MAX_EVALUATION_ROWS } from '../../learn/limits.ts'
import { judge, scoreOf, tryConstants } from '../../peer/evaluating/baselines.ts'
import { Contest, type Patience } from '../../peer/evaluating/contest.ts'
import { CUT, EPISODES, FINAL_TIME, SLOW_FINAL_TIME } from '../../peer/evaluating/limits.ts'
import { interruptible } from '../../platform/node/interrupts.ts'
import { SavedEvaluator } from '../../platform/node/saved-evaluator.ts'
import { replicaOf } from '../../policies/saved-statistics.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Baseline, EvaluatorFacts, Outcome } from '../../ports/evaluator.ts'
import { evaluatePolicy, type PlayedPolicy } from '../../saved/evaluate-policy.ts'
import { episodeSeed, type Scored } from '../../sim/compare/ordinary.ts'
import { GrapevineError } from '../../util/errors.ts'
import { LEAST_EPISODES } from '../../util/statistics.ts'

/** Cut episodes are played again if they are at most this `share`. More suggest a task that never ends, where each retry costs in full. */
const LONG_EPISODES = { share: 0.25, retries: 2 }

/** A run's policy, set up for its environment. */
export interface Player {
  readonly policy: PlayedPolicy
  readonly engine: Engine
  /** The run's seed. */
  readonly seed: number
  /** The expected steps of an episode. */
  readonly length: number
  /** Whether a broken episode counts as the worst one seen. By default it leaves the policy without a score. */
  readonly acceptsBroken?: boolean
}

/** How a policy is scored. */
export interface ScorePlan {
  readonly episodes: number
  readonly needsSampling: boolean
}

type Contender = 'greedy' | 'sampled' | Baseline
type Play = (how: Pick<EvaluationOptions, 'episodes' | 'deterministic' | 'baseline' | 'started'>, round: number) => Evaluation

/** Times a few episodes, and decides how the policy acts. The score gets LEAST_EPISODES, or as many as fit into `allowedMs`. */
export async function planScore(player: Player, allowedMs: number, clock: Pick<Clock, 'now'>): Promise<ScorePlan> {
  const { policy, engine, seed } = player
  const { facts } = policy
  const copies = instancesWithin(MAX_EVALUATION_ROWS, facts)
  const evaluator = new SavedEvaluator(facts, engine, withAllAgents(copies, facts.environment))
  const common = { mostLength: mostLengthOf(player) }
  const play: Play = (how, round) =>
    interruptible(() => evaluator.evaluate(replicaOf(policy), { ...common, ...how, seed: episodeSeed(seed, `trial ${round}`) }))
  try {
    let beganMs = clock.now()
    const started = () => {
      beganMs = clock.now()
    }
    play({ episodes: copies, deterministic: !facts.needsSampling, started }, -1)
    const fitting = Math.floor((allowedMs * copies) / Math.max(1, clock.now() - beganMs))
    const episodes = Math.min(LEAST_EPISODES, Math.max(copies, fitting))
    const first = Math.min(EPISODES.first, Math.floor(fitting / SLOW_FINAL_TIME.players))
    const mayPlayBaselines = refusal('baselines', { instances: facts.instances, options: facts.environment.options }) === null
    if (facts.needsSampling || !evaluator.opened().samples || !mayPlayBaselines || first < EPISODES.least)
      return { episodes, needsSampling: facts.needsSampling === true }
    const contest = contestOf(play, first, clock)
    const endMs = clock.now() + allowedMs
    const mayGoOn: Patience = ({ state, episodes: played, nextMs }) =>
      state !== 'won' && played < LEAST_EPISODES && clock.now() + nextMs < endMs
    return { episodes, needsSampling: await onlySamplingWorks(contest, () => evaluator.opened().describe(), mayGoOn) }
  } finally {
    evaluator.dispose()
  }
}

function contestOf(play: Play, firstEpisodes: number, clock: Pick<Clock, 'now'>): Contest<Contender> {
  const playRound = async (contender: Contender, round: number, episodes: number): Promise<readonly (Outcome | null)[]> => {
    const isPolicy = contender === 'greedy' || contender === 'sampled'
    return play({ episodes, deterministic: contender !== 'sampled', ...(!isPolicy && { baseline: contender }) }, round).outcomes
  }
  return new Contest(playRound, firstEpisodes, clock)
}

/** Resolves with false if the environment cannot bear the actions of a baseline, because `start` then has no verdict either. */
async function onlySamplingWorks(contest: Contest<Contender>, facts: () => EvaluatorFacts, mayGoOn: Patience): Promise<boolean> {
  try {
    // The baselines cannot change the verdict unless sampled actions do better than greedy ones, or greedy episodes do not end.
    const samplesBetter = await contest.wins('sampled', 'greedy', (standing) => standing.state === 'leads' && mayGoOn(standing))
    if (!samplesBetter && scoreOf(contest.outcomesOf('greedy')).cut === 0) return false
    const constants = await tryConstants(contest, facts(), FINAL_TIME.leastMs)
    return (await judge<Contender>(contest, { greedy: 'greedy', sampled: 'sampled' }, constants, mayGoOn)).needsSampling
  } catch {
    // A fault that the policy's own actions cause recurs in its score, and is reported there.
    return false
  }
}

/** Plays the episodes of a score, or the `fresh` ones. Throws `broken_episodes` unless those are accepted. */
export function scored(
  player: Player,
  use: 'score' | 'fresh',
  { episodes, needsSampling }: ScorePlan,
): { readonly score: Scored; readonly outcomes: Evaluation['outcomes']; readonly warnings: readonly string[] } {
  const how = { episodes, seed: episodeSeed(player.seed, use), deterministic: !needsSampling }
  const evaluation = withLongEpisodes(mostLengthOf(player), (mostLength) =>
    interruptible(() =>
      evaluatePolicy(player.policy, player.engine, { ...how, mostLength, broken: player.acceptsBroken ? 'worst' : 'fails' }),
    ),
  )
  const { mean, deviation, returns, lengths, successRate, outcomes, warnings } = evaluation
  if (!Number.isFinite(mean))
    throw new GrapevineError('comparison', 'local', `The policy's mean return is ${mean}; check the environment's rewards.`)
  const score = {
    ...{ mean, standardError: returns.length > 1 ? deviation / Math.sqrt(returns.length) : null },
    ...{ episodes: returns.length, steps: lengths.reduce((sum, length) => sum + length, 0) },
    ...(successRate !== undefined && { successRate }),
    ...(outcomes.some((outcome) => outcome?.isBroken) && { hasBroken: true as const }),
    ...{ sampled: needsSampling, episodeSeed: how.seed, returns: [...returns] },
  }
  return { score, outcomes, warnings: warnings.map(({ message }) => message) }
}

/**
 * Plays again with higher limits if a few episodes were cut, which may only be long ones. If they still do not end, the first limit
 * stands, because returns up to different limits could not be compared.
 */
function withLongEpisodes(mostLength: number, play: (mostLength: number) => Evaluation): Evaluation {
  const cutIn = ({ outcomes }: Evaluation): number => outcomes.filter((outcome) => outcome?.isCut).length
  const first = play(mostLength)
  if (cutIn(first) === 0 || cutIn(first) > LONG_EPISODES.share * first.returns.length) return first
  for (let retry = 0, limit = mostLength; retry < LONG_EPISODES.retries; retry++) {
    limit *= CUT.times
    const again = play(limit)
    if (cutIn(again) === 0) return again
  }
  return first
}

function mostLengthOf({ length }: Player): number {
  return Math.max(CUT.least, Math.ceil(CUT.times * length))
}
