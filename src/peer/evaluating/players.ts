/** Lets a peer's policies and the baselines play a contest in the peer's evaluator. */
import type { Clock } from '../../ports/clock.ts'
import type { Baseline, EvaluationPlan, ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Replica } from '../../ports/replica.ts'
import { seededRandom } from '../../util/random.ts'
import { Contest, type PlayRound } from './contest.ts'

export interface Policy {
  readonly replica: Replica
  /** Environment steps of this peer when the replica was taken. */
  readonly steps: number
  /** Set if the actions are sampled. They are greedy otherwise. */
  readonly samples?: true
}

export type PolicyContest = Contest<Policy | Baseline>

/** The first round is the evaluation with `seed` and `plan`. Baselines ignore the weights, for which `replica` serves. */
export function contestIn(evaluator: ReplicaEvaluator, replica: Replica, seed: number, plan: EvaluationPlan, clock: Clock): PolicyContest {
  const play: PlayRound<Policy | Baseline> = async (player, round, episodes) => {
    const ofRound = round === 0 ? seed : seededRandom(seed, 'round', round).uint32()
    if (typeof player === 'object' && 'replica' in player)
      return (await evaluator.evaluate(player.replica, ofRound, { ...plan, episodes, samples: player.samples })).outcomes
    const { outcomes } = await evaluator.evaluate(replica, ofRound, { ...plan, episodes, baseline: player })
    // A constant action may never end its episode, so a baseline is scored on the steps that the policy was allowed too.
    return outcomes.map((outcome) => outcome && { ...outcome, isCut: false })
  }
  return new Contest(play, plan.episodes, clock)
}
