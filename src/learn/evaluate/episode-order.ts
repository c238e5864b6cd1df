/**
 * The two ways in which an evaluation chooses its episodes. Usually episode k is reset with `seed` + k, so that it is the same for every
 * policy and any number of copies. In order, one copy is seeded once and then goes on, as a test set needs.
 *
 * Either way can give one episode over and over: a test set may begin again at each seeded reset, and a simulator such as sumo-rl keeps its
 * seed for all later resets. The other way is then taken.
 */

/** If this many episodes are all alike, the way that chose them is taken to give no others. */
const TRIED_EPISODES = 4

/** Plays episodes that do not count, all with the same random numbers for their actions, and says whether they were all alike. */
export type Probe = (episodes: number, inOrder: boolean) => Generator<undefined, boolean>

/** Whether to play in order, after an evaluation whose episodes were all alike. Of sampled ones, only the beginnings could be compared. */
export function* variedWay(wasInOrder: boolean, wasSampled: boolean, areAlike: Probe): Generator<undefined, boolean> {
  if (wasSampled && !(yield* areAlike(TRIED_EPISODES, wasInOrder))) return wasInOrder
  return (yield* areAlike(TRIED_EPISODES, !wasInOrder)) ? wasInOrder : !wasInOrder
}
