/** The fixed opponents of a game, by name: `random`, and those that its environment provides. */

import { sampleAction } from '../../envs/contract/spaces.ts'
import type { Opponent, Space } from '../../envs/contract/types.ts'
import { findEnvironment, takesTurns } from '../../envs/registry.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'

export const DEFAULT_OPPONENT = 'random'

type Game = LearnerSettings['environment']

export interface NamedOpponent {
  /** The name shown in messages and reports. */
  readonly name: string
  readonly act: Opponent
}

/** Either the name of one of the game's opponents, or an opponent supplied by the caller. */
export type OpponentChoice = string | NamedOpponent

/** Throws `opponent` if the environment is not a game. */
export function opponentNames({ id, options }: Game): readonly string[] {
  if (takesTurns(id, options)) return [...new Set([DEFAULT_OPPONENT, ...Object.keys(findEnvironment(id, options).opponents ?? {})])]
  throw new GrapevineError('opponent', 'local', `${id} is not a two-player game in turns, so it has no opponent; leave the opponent out.`)
}

/** Throws `opponent` unless the game has the opponent named in `game`. `otherwise` is a clause about what else may be given. */
export function requireOpponent(game: Game, otherwise = ''): void {
  const { id, opponent = DEFAULT_OPPONENT } = game
  const names = opponentNames(game)
  if (names.includes(opponent)) return
  const message = `${id} has no opponent ${JSON.stringify(opponent)}; it has ${names.join(', ')}${otherwise}.`
  throw new GrapevineError('opponent', 'local', message, { opponent })
}

/** Resolves an opponent for the action space `space`, by default the one named in `game`. Throws like `requireOpponent`. */
export function opponentOf(game: Game, space: Space, chosen: OpponentChoice = game.opponent ?? DEFAULT_OPPONENT): NamedOpponent {
  if (typeof chosen !== 'string') return chosen
  requireOpponent({ ...game, opponent: chosen })
  const { opponents } = findEnvironment(game.id, game.options)
  return { name: chosen, act: opponents?.[chosen] ?? ((_, mask, random) => sampleAction(space, random, mask)) }
}
