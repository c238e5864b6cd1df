/**
 * Finds the settings that cannot be used in a turn-based game, because they would mix the two players' observations, or ignore that one
 * player's gain is the other's loss.
 */
import { assignedName, assignment, flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { algorithmNamed, algorithmsWith } from './algorithms/registry.ts'

/** The relevant settings of a game's run, from its creator's choices or from its manifest. */
interface GameRun {
  readonly algorithm: string
  /** The wrappers' ids. */
  readonly wrappers: readonly string[]
  readonly recurrent: boolean
}

const MIXED_MOVES = "would mix the two players' moves; put earlier moves into the observation"

/** The wrappers and settings that do not suit games, each with the reason. */
const WRAPPERS = new Map([
  ['frameStack', "would show a player the other's observations; put earlier moves into the observation"],
  ['actionHistory', MIXED_MOVES],
  ['lastAction', MIXED_MOVES],
  ['stickyActions', "would repeat the other player's move"],
  ['normaliseRewards', 'would add up the rewards of both players; scale them in the environment'],
])

export function suitsGames(wrapper: string): boolean {
  return !WRAPPERS.has(wrapper)
}

/** One message per unsuitable setting. Empty if the run can play a game. */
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
