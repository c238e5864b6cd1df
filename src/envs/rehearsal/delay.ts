/**
 * Finds a hidden delay of continuous actions. Two episodes have the same seed and differ only in their first action. If their observations
 * are equal for some steps and differ afterwards, the environment has held that action in a state that no observation shows.
 */
import { seededRandom } from '../../util/random.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { actionBounds } from '../wrappers/actions.ts'
import { sampleVector } from './random-play.ts'

/** The longest delay that is looked for, in steps. */
const LONGEST_DELAY = 32

/** The most steps that the search takes. It takes two if an action shows at once. */
export const DELAY_STEPS = 2 + 3 * (LONGEST_DELAY + 1)

/** An observation with more values than this counts as an image, whatever its space declares. */
const MOST_VALUES = 4_096

/** The two first actions, as shares of the way from the lower to the upper bound. */
const FIRST_ACTIONS = [0.1, 0.9] as const

/**
 * The number of steps for which an action stays hidden, or 0. An image does not count, because a slow motion needs some steps to change a
 * pixel. `begin` is called before each episode, and seeds any random numbers that `reset` does not.
 */
export function hiddenDelay(vector: VectorEnvironment, seed: number, begin: () => void): number {
  const bounds = actionBounds(vector.actionSpace)
  const { parts, low: values } = vector.observationSpace
  const hasImage = values.length > MOST_VALUES || parts?.some(({ kind }) => kind === 'picture')
  if (vector.actionSpace.kind !== 'box' || bounds.includes(null) || hasImage) return 0
  /** The observations of one episode as texts, from that of `reset` on. */
  const play = (share: number, steps: number): string[] => {
    const seen: string[] = []
    let hasEnded = false
    begin()
    sampleVector(vector, {
      ...{ seed, steps, random: seededRandom(seed, 'delay'), nowMs: () => 0, continues: () => !hasEnded },
      choose(actions) {
        if (seen.length > 1) return
        for (let i = 0; i < actions.length; i++) {
          const [low, high] = bounds[i % bounds.length]!
          actions[i] = low + share * (high - low)
        }
      },
      hear({ observations, terminated, truncated }) {
        hasEnded = terminated.includes(1) || truncated.includes(1)
        if (!hasEnded) seen.push(observations.join())
      },
    })
    return seen
  }
  const firstDifference = (one: readonly string[], other: readonly string[]): number =>
    one.findIndex((text, i) => text !== (other[i] ?? text))
  const [low, high] = FIRST_ACTIONS
  if (firstDifference(play(low, 1), play(high, 1)) >= 0) return 0
  const usual = play(low, LONGEST_DELAY + 1)
  const shown = firstDifference(usual, play(high, LONGEST_DELAY + 1))
  // Noise that the seed does not fix also makes episodes differ.
  return shown > 1 && firstDifference(usual, play(low, shown)) < 0 ? shown - 1 : 0
}
