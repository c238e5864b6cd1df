/** The fixed opponents of a game, by name: `random`, and those that its environment brings. */
import { findEnvironment, takesTurns } from '../../envs/registry.ts'
import { sampleAction } from '../../envs/spaces.ts'
import type { Opponent, Space } from '../../envs/types.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'

export const DEFAULT_OPPONENT = 'random'

type Game = LearnerSettings['environment']

export interface NamedOpponent {
  /** For people and reports. */
  readonly name: string
  readonly act: Opponent
}

/** One of the game's by its name, or one from elsewhere. */
export type OpponentChoice = string | NamedOpponent

/** Throws `opponent` where the environment is no game. */
export function opponentNames({ id, options }: Game): readonly string[] {
  if (takesTurns(id, options)) return [...new Set([DEFAULT_OPPONENT, ...Object.keys(findEnvironment(id, options).opponents ?? {})])]
  throw new GrapevineError('opponent', 'local', `${id} is not a two-player game in turns, so it has no opponent; leave the opponent out.`)
}

/** Throws `opponent` unless the game has the one that it names. `otherwise`: a clause on what else may be given. */
export function requireOpponent(game: Game, otherwise = ''): void {
  const { id, opponent = DEFAULT_OPPONENT } = game
  const names = opponentNames(game)
  if (names.includes(opponent)) return
  const message = `${id} has no opponent ${JSON.stringify(opponent)}; it has ${names.join(', ')}${otherwise}.`
  throw new GrapevineError('opponent', 'local', message, { opponent })
}

/** For actions of `space`; by default the one that `game` names. Throws as `requireOpponent` does. */
export function opponentOf(game: Game, space: Space, chosen: OpponentChoice = game.opponent ?? DEFAULT_OPPONENT): NamedOpponent {
  if (typeof chosen !== 'string') return chosen
  requireOpponent({ ...game, opponent: chosen })
  const { opponents } = findEnvironment(game.id, game.options)
  return { name: chosen, act: opponents?.[chosen] ?? ((_, mask, random) => sampleAction(space, random, mask)) }
}
