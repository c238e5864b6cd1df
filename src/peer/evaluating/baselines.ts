/** Compares a policy with random actions and with a few constant actions, on the same episodes. */
import type { Baseline } from '../../ports/evaluator.ts'
import { isUnsure, SURE_EPISODES } from '../../ports/summary.ts'
import { ALL_CONSTANTS_UP_TO, EPISODES } from './limits.ts'
import { beatsInPairs, type Sample, sampleOf } from './verdict.ts'

export interface Comparison {
  readonly random: Sample
  /** The best of the constant actions. */
  readonly constant: Sample
  /** Whether the policy beat both beyond noise. */
  readonly isWon: boolean
}

/** Plays the episodes of `round`, which are the same for the policy (no baseline) and for every baseline. */
type Play = (round: number, baseline?: Baseline) => Promise<readonly number[]>

/** The constant actions to try. `choices` is the number of discrete actions, or undefined for any other action space. */
export function constantsOf(choices: number | undefined): readonly number[] {
  if (choices === undefined || choices > ALL_CONSTANTS_UP_TO) return [0, 0.5, 1 - Number.EPSILON]
  return Array.from({ length: choices }, (_, i) => (i + 0.5) / choices)
}

/**
 * While `hasTime` and the policy is neither clearly better nor clearly worse, further rounds are played. They leave out the constant
 * actions that were not the best in the first. `hasTime` is told whether the policy leads, but on too few episodes.
 */
export async function compareWithBaselines(
  play: Play,
  constants: readonly number[],
  hasTime: (isUnsure: boolean) => boolean,
): Promise<Comparison> {
  const [own, random] = [[...(await play(0))], [...(await play(0, 'random'))]]
  const tried = []
  for (const action of constants) tried.push({ action, returns: [...(await play(0, action))] })
  const best = tried.reduce((a, b) => (sampleOf(b.returns).mean > sampleOf(a.returns).mean ? b : a))
  const baselines = [random, best.returns]
  const isWon = () => baselines.every((returns) => beatsInPairs(own, returns))
  const isSame = (returns: readonly number[]) => own.length >= SURE_EPISODES && returns.every((value, i) => value === own[i])
  const isLost = () => baselines.some((returns) => beatsInPairs(returns, own) || isSame(returns))
  const meanOf = (returns: readonly number[]) => sampleOf(returns).mean
  const mayGoOn = () => own.length < 2 * EPISODES.most && hasTime(isUnsure(meanOf(own), baselines.map(meanOf), own.length))
  for (let round = 1; !isWon() && !isLost() && mayGoOn(); round++) {
    own.push(...(await play(round)))
    random.push(...(await play(round, 'random')))
    best.returns.push(...(await play(round, best.action)))
  }
  return { random: sampleOf(random), constant: sampleOf(best.returns), isWon: isWon() }
}
