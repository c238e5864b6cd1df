/** What cannot play a game in turns, because it would mix the views of the two players, or does not know that what one wins the other loses. */
import { assignedName, assignment, flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { algorithmNamed, algorithmsWith } from './algorithms/registry.ts'

/** What a run of a game is made of, as its creator chose it or its manifest has it. */
interface GameRun {
  readonly algorithm: string
  /** Ids. */
  readonly wrappers: readonly string[]
  readonly recurrent: boolean
}

/** Why each of these wrappers cannot. */
const WRAPPERS = new Map([
  ['frameStack', "would show a player the other's observations; put earlier moves into the observation"],
  ['stickyActions', "would repeat the other player's move"],
  ['normaliseRewards', 'would add up the rewards of both players; scale them in the environment'],
])

export function suitsGames(wrapper: string): boolean {
  return !WRAPPERS.has(wrapper)
}

/** One sentence for each; empty: it can. */
export function gameFaults({ algorithm, wrappers, recurrent }: GameRun): readonly string[] {
  const able = listed(algorithmsWith(({ games }) => games))
  return [
    ...(algorithmNamed(algorithm).games
      ? []
      : [`Games in turns are for ${able}, and ${algorithm} cannot play both sides; leave ${flag('algo')} out.`]),
    ...(recurrent
      ? [
          `A recurrent layer (${assignment('memory')}) cannot play a game in turns: it would remember the other player's observations; leave it out, and put earlier moves into the observation.`,
        ]
      : []),
    ...[...new Set(wrappers)]
      .filter((id) => WRAPPERS.has(id))
      .map((id) => `Leave ${assignedName(id)} out of a game in turns: it ${WRAPPERS.get(id)}.`),
  ]
}
