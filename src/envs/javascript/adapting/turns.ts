/**
 * Validates what a custom turn-based game returns, and converts it to the internal contract: the player to move, and the reward of the
 * player who moved. Anything other than a two-player zero-sum game throws the GrapevineError `game`.
 */
import { GrapevineError } from '../../../util/errors.ts'
import type { OwnEnvironment } from '../../contract/declared.ts'
import { isList } from '../../contract/values.ts'
import { type Result, readBeginning, requireReward } from './results.ts'

/** How far the sum of both rewards may be from zero because of float32 rounding, relative to the first reward's magnitude (at least 1). */
const ZERO_SUM_TOLERANCE = 1e-5

const SUPPORTED = 'games in turns must have two players whose rewards sum to zero'

/** The ids of the environments whose instances in this thread declared `players: 2` but returned no `info.player`. */
const withoutMovers = new Set<string>()

/**
 * Resets `own`, and returns whether the reset gives `info.player`. An environment may declare `players: 2`
 * without being a game, for example if it has a built-in opponent; such an environment still trains as one agent. If `reset` throws, this
 * function returns true and leaves the error to the next reset.
 */
export function namesMovers(own: OwnEnvironment, id: string): boolean {
  try {
    if (readBeginning(own.reset({})).info.player !== undefined) return true
  } catch {
    return true
  }
  withoutMovers.add(id)
  return false
}

/** A warning if an instance of `id` declared `players: 2` without `info.player`, because its author may have meant a game. */
export function noMoverTexts(id: string): string[] {
  if (!withoutMovers.has(id)) return []
  return [
    `${id} has players: 2, but its reset() returns no info.player, so it trains as an environment of one agent. For self-play, let reset() and step() say there who moves next, 0 or 1.`,
  ]
}

/** Reads `info.player`. A finished game need not name a player; the caller then passes `last` as the fallback. */
export function playerIn({ player }: Result['info'], last?: number): number {
  if (player === 0 || player === 1) return player
  if (last !== undefined) return last
  const given = player === undefined ? 'no info.player' : `${typeof player === 'string' ? `"${player}"` : String(player)} as info.player`
  throw refused(
    `The environment has players: 2, and returned ${given}; let reset() and step() say there who moves next, 0 or 1, or leave players out if it is no game in turns.`,
  )
}

/**
 * The reward of the player who moved: `reward` itself, or that player's entry if `reward` or `info.rewards` is a list with one per player.
 */
export function moverReward({ reward, info }: Result, mover: number): number {
  const given = isList(info.rewards) ? info.rewards : reward
  if (!isList(given)) {
    if (typeof given !== 'object' || given === null) return requireReward(given)
    throw refused("The environment's step returned an object as its reward; return the mover's, or a list with one for each player.")
  }
  if (given.length !== 2) throw refused(`The environment's step returned ${given.length} rewards, and ${SUPPORTED}.`)
  const [first, second] = [requireReward(given[0]), requireReward(given[1])]
  if (Math.abs(first + second) <= ZERO_SUM_TOLERANCE * Math.max(1, Math.abs(first))) return mover === 0 ? first : second
  throw refused(
    `The environment's step returned the rewards ${first} and ${second}, and ${SUPPORTED}; give one player the negative of what the other gets.`,
  )
}

export function tooManyPlayers(players: number): GrapevineError {
  return refused(`The environment has ${players} players, and ${SUPPORTED}; agents that act at once can be any number (agents: N).`)
}

function refused(message: string): GrapevineError {
  return new GrapevineError('game', 'local', message)
}
