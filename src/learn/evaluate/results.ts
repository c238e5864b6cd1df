/** Wins, draws and losses of an evaluation in a game. */

/** A game counts as won if the policy's return is above 0, and as drawn if it is 0. */
export interface Outcomes {
  readonly wins: number
  readonly draws: number
  readonly losses: number
}

export interface GameResults extends Outcomes {
  readonly opponent: string
  /** The results as player 0 and as player 1. `mean` is the mean return, or null if no game was played in that seat. */
  readonly seats: readonly (Outcomes & { readonly mean: number | null })[]
  /** The number of distinct games: those that differ in the seat, a position or a move. */
  readonly distinctGames: number
  /**
   * What a best response wins against the policy, acting greedily or by sampling as in this evaluation. Set only for a saved policy in a
   * game that computes it.
   */
  readonly exploitability?: number
}

/**
 * `returns` has one entry per game. The policy is player k % 2 in game k, and a length of 0 marks a game that was not played. `hashes`
 * identifies the games that ended.
 */
export function gameResults(opponent: string, returns: Float64Array, lengths: Int32Array, hashes: ReadonlySet<number>): GameResults {
  const seats = [0, 1].map((seat) => {
    const own = returns.filter((_, game) => game % 2 === seat && lengths[game]! > 0)
    return { ...outcomes(own), mean: own.length === 0 ? null : own.reduce((sum, value) => sum + value, 0) / own.length }
  })
  return { opponent, ...outcomes(returns.filter((_, game) => lengths[game]! > 0)), seats, distinctGames: hashes.size }
}

function outcomes(returns: Float64Array): Outcomes {
  const count = (sign: number) => returns.filter((value) => Math.sign(value) === sign).length
  return { wins: count(1), draws: count(0), losses: count(-1) }
}
