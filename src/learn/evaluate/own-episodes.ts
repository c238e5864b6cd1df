/**
 * Finds copies of an environment that each keep to episodes of their own, as when the constructor draws a day that every reset then
 * repeats. A hundred episodes in twenty such copies hold only twenty days. It shows in the returns, which then differ more between the
 * copies than within each.
 */
import { seededRandom } from '../../util/random.ts'
import { sampleOf } from '../../util/statistics.ts'
import type { Episode } from './rounds.ts'

/** The copies count as different if none of this many shuffles of the returns sets them as far apart. */
const SHUFFLES = 2_000

/** The episodes that are compared, which bounds the time of the test. */
const COMPARED_EPISODES = 400

/** The players whose episodes are remembered: those of one comparison, with its baselines. */
const REMEMBERED_PLAYERS = 8

type Seen = Pick<Episode, 'copy' | 'value'>

/** A permutation test of whether the returns of one player depend on the copy. */
export function dependOnCopy(episodes: readonly Seen[]): boolean {
  const compared = episodes.slice(0, COMPARED_EPISODES)
  const { mean } = sampleOf(compared.map(({ value }) => value))
  const copies = [...Map.groupBy(compared, ({ copy }) => copy).values()]
  const values = copies.flat().map(({ value }) => value - mean)
  const spread = (): number => {
    let [at, between] = [0, 0]
    for (const { length } of copies) {
      let sum = 0
      for (const end = at + length; at < end; at++) sum += values[at]!
      between += (sum * sum) / length
    }
    return between
  }
  if (copies.length < 2 || copies.length === values.length) return false
  // Sums in another order differ by their rounding, and such a shuffle is as far apart.
  const found = spread() * (1 - 1e-9)
  const random = seededRandom('copies')
  for (let shuffle = 0; shuffle < SHUFFLES; shuffle++) {
    for (let i = values.length - 1; i > 0; i--) {
      const other = random.below(i + 1)
      ;[values[i], values[other]] = [values[other]!, values[i]!]
    }
    if (spread() >= found) return false
  }
  return true
}

/** Remembers the episodes of the latest players, because a comparison adds up evaluations in which each copy plays only once. */
export class EpisodeHistory {
  readonly #byPlayer = new Map<string, Map<number, Episode>>()

  /** Adds `episodes`, and returns all that `player` has played. An episode that was played again with its seed is there once. */
  add(player: string, episodes: readonly Episode[]): Episode[] {
    const own = this.#byPlayer.get(player) ?? new Map<number, Episode>()
    for (const episode of episodes) if (own.size < COMPARED_EPISODES || own.has(episode.position)) own.set(episode.position, episode)
    this.#byPlayer.delete(player)
    this.#byPlayer.set(player, own)
    if (this.#byPlayer.size > REMEMBERED_PLAYERS) this.#byPlayer.delete(this.#byPlayer.keys().next().value!)
    return [...own.values()]
  }
}

/** `episodes`, with null for each that repeats every observation and the return of an `earlier` or a preceding one in its copy. */
export function withoutRepeats(episodes: readonly (Episode | null)[], earlier: readonly Episode[] = []): (Episode | null)[] {
  const first = new Map<string, number>()
  const isFirst = ({ copy, path, value, length, position }: Episode): boolean => {
    const mark = `${copy} ${path} ${value} ${length}`
    if (!first.has(mark)) first.set(mark, position)
    return first.get(mark) === position
  }
  earlier.forEach(isFirst)
  return episodes.map((episode) => (episode !== null && isFirst(episode) ? episode : null))
}
