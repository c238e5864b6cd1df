/**
 * What the module of a game in turns returns, checked and brought into the contract's form: who moves next, and the reward of the player who moved.
 * Whatever is no zero-sum game of two players throws GrapevineError `game`.
 */
import { GrapevineError } from '../../util/errors.ts'
import type { OwnEnvironment } from './declared.ts'
import { type Result, readBeginning, requireReward } from './results.ts'
import { isList } from './values.ts'

/** Of the larger reward, or of 1: what float32 arithmetic may leave of a sum that should be zero. */
const ZERO_SUM_TOLERANCE = 1e-5

/** An option that never reaches the module: it is no game, whatever it says of its players (one-agent.ts). */
export const ONE_AGENT = 'asOneAgent'

const SUPPORTED = 'games in turns must have two players whose rewards sum to zero'

/** Ids whose instances were seen here to have `players: 2` and to name no player. */
const withoutMovers = new Set<string>()

/**
 * Begins an episode to see. An environment of the releases may have `players: 2` and be no game, such as one with an opponent inside; it trains as it
 * did. Where `reset` fails, the next one will tell.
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

/** One sentence where an instance of `id` was such an environment, since its author may have meant a game. */
export function noMoverTexts(id: string): string[] {
  if (!withoutMovers.has(id)) return []
  return [
    `${id} has players: 2, but its reset() returns no info.player, so it trains as an environment of one agent. For self-play, let reset() and step() say there who moves next, 0 or 1.`,
  ]
}

/** `info.player`. A game that is over needs none: `last` then stands for it. */
export function playerIn({ player }: Result['info'], last?: number): number {
  if (player === 0 || player === 1) return player
  if (last !== undefined) return last
  const given = player === undefined ? 'no info.player' : `${typeof player === 'string' ? `"${player}"` : String(player)} as info.player`
  throw refused(
    `The environment has players: 2, and returned ${given}; let reset() and step() say there who moves next, 0 or 1, or leave players out if it is no game in turns.`,
  )
}

/** `reward` is the mover's, unless it or `info.rewards` is a list with one for each player. */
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
