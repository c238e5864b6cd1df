/**
 * The ways in which an evaluation chooses its episodes. Usually each episode is reset with a seed of its own, so that it is the same for
 * every policy and any number of copies. In order, one copy is seeded once and then goes on, as a test set needs.
 *
 * Either way can give one episode over and over: a test set may begin again at each seeded reset, and a simulator such as sumo-rl keeps its
 * seed for all later resets. The other way is then taken. If that does not help either, the constructor may have drawn the episode, and
 * each episode gets a new instance.
 */
import type { Episode, Order } from './rounds.ts'

/** If this many episodes are all alike, the way that chose them is taken to give no others. */
const TRIED_EPISODES = 4

/** Plays episodes that do not count, all with the same random numbers for their actions, and says whether they were all alike. */
export type Probe = (episodes: number, order: Order) => Generator<undefined, boolean>

export function wholeOf(episodes: readonly (Episode | null)[]): Episode[] {
  return episodes.flatMap((episode) => (episode?.end === 'whole' ? episode : []))
}

/** Whether there are several whole episodes, and nothing tells them apart. Of sampled ones, only the beginnings can be compared. */
export function areAlike(episodes: readonly (Episode | null)[], areSampled: boolean): boolean {
  const whole = wholeOf(episodes)
  return (
    whole.length > 1 && new Set(whole.map(({ start, value, length }) => (areSampled ? start : `${start} ${value} ${length}`))).size === 1
  )
}

/** The way to play after an evaluation whose episodes were all alike. `instances` have played so far, or Infinity if no other may exist. */
export function* variedWay(was: Order, wasSampled: boolean, instances: number, probe: Probe): Generator<undefined, Order> {
  if (wasSampled && !(yield* probe(TRIED_EPISODES, was))) return was
  const other = was === 'in order' ? 'seeded' : 'in order'
  if (!(yield* probe(TRIED_EPISODES, other))) return other
  return instances < TRIED_EPISODES && !(yield* probe(TRIED_EPISODES, 'anew')) ? 'anew' : was
}
