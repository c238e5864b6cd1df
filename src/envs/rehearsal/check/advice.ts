/** Advice about an environment that is valid but may be hard to train on, based on a sample of random steps. */

import { assignment } from '../../../util/advice.ts'
import { CHECK_STEPS, LARGE_OBSERVATION, SLOW_STEP_MS } from '../../contract/limits.ts'
import { elementText } from '../../contract/spans.ts'
import type { BoxSpace, Space } from '../../contract/types.ts'
import type { Sample } from '../random-play.ts'

export interface Trained {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** Null if episodes have no time limit. */
  readonly maxEpisodeSteps: number | null
  /** The duration of one step of one environment. */
  readonly stepMs: number
}

/** Returns one message per piece of advice. */
export function adviceOn(sample: Sample, { observationSpace, actionSpace, maxEpisodeSteps, stepMs }: Trained): string[] {
  const { steps, lengths, rewards, lowest, highest } = sample
  const messages: string[] = []
  if (lengths.length === 0 && maxEpisodeSteps === null && steps >= CHECK_STEPS)
    messages.push(
      `No episode ended in ${steps.toLocaleString('en-US')} random steps, and a return is known only at the end of one. If episodes end later, or with better actions, nothing is wrong; if they never end, give their length with ${assignment('env.maxEpisodeSteps', 'N')}.`,
    )
  if (rewards[0] === 0 && rewards[1] === 0)
    messages.push(
      `Every reward of ${steps} random steps was 0: learning begins when chance finds another one; reward steps towards it, too.`,
    )
  messages.push(...adviceOnGame(sample))
  const far = highest.findIndex((value, i) => Math.max(value, -lowest[i]!) > LARGE_OBSERVATION)
  if (far >= 0 && !observationSpace.parts?.some(({ kind }) => kind === 'picture'))
    messages.push(
      `Observations are large (element ${elementText(observationSpace, far)} from ${rounded(lowest[far]!)} to ${rounded(highest[far]!)}): leave normaliseObservations among the wrappers.`,
    )
  if (lowest.every((value, i) => value === highest[i]))
    messages.push('The observation never changed: a policy cannot distinguish one state from another.')
  if (actionSpace.kind !== 'discrete' && [...actionSpace.low, ...actionSpace.high].some((bound) => !Number.isFinite(bound)))
    messages.push('Some continuous actions have no bounds: with low and high the first actions are of the right size.')
  if (stepMs > SLOW_STEP_MS)
    messages.push(
      `A step takes ${rounded(stepMs)} ms, so that 100,000 steps take ${rounded((stepMs * 100_000) / 60_000)} minutes in one worker: more workers and peers share them.`,
    )
  return messages
}

/**
 * If one player gains nothing in this many random games, the rewards are assumed to be wrong. In a fair game, that happens in one of half a
 * million checks.
 */
const ONE_SIDED_GAMES = 20

function adviceOnGame({ handovers, returns, rewards: [lowest, highest] }: Sample): string[] {
  if (handovers === undefined) return []
  if (handovers === 0) return ['The same player made every move; info.player says who moves next.']
  if (returns.length < ONE_SIDED_GAMES || lowest < 0 === highest > 0) return []
  return [
    `Only player ${highest > 0 ? 0 : 1} gained anything in ${returns.length} random games. A single number as the reward is that of the player who made the move; if it is always the same player's, return a list with one for each.`,
  ]
}

/** Formats a number with three significant digits. */
export function rounded(value: number): string {
  return Number(value.toPrecision(3)).toLocaleString('en-US', { maximumSignificantDigits: 3 })
}
