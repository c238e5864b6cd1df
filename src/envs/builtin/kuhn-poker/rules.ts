/**
 * Kuhn poker [Kuhn 1950]: each player antes 1 and gets one of jack, queen and king. Player 0 begins. A player passes or bets 1; after a
 * bet, passing folds and betting calls. Two passes, or a call, lead to a showdown, which the higher card wins.
 */

export const CARDS = 3
export const PASS = 0
export const BET = 1

/**
 * The empty betting history. A history is encoded as a leading 1 bit followed by one bit per move. A player has to move at the values 1, 2,
 * 3 and 5.
 */
export const NO_MOVES = 0b1

/** An observation is the player's card (one-hot), then pass and bet flags for the first move and for the second. */
export const OBSERVATION_SIZE = CARDS + 4

export function after(betting: number, action: number): number {
  return 2 * betting + action
}

export function moverOf(betting: number): number {
  return movesOf(betting) % 2
}

export function isOver(betting: number): boolean {
  return movesOf(betting) >= 2 && betting !== 0b101
}

/** The winnings of the player who made the last move of a finished hand. `isHigher` is true if that player has the higher card. */
export function payoff(betting: number, isHigher: boolean): number {
  const [before, last] = [(betting >> 1) & 1, betting & 1]
  if (before === BET && last === PASS) return -1
  return (isHigher ? 1 : -1) * (last === BET ? 2 : 1)
}

/** Writes what a player with `card` knows to `out` from index `at` on. */
export function observe(card: number, betting: number, out: Float32Array, at: number): void {
  const moves = movesOf(betting)
  out.fill(0, at, at + OBSERVATION_SIZE)
  out[at + card] = 1
  for (let move = 0; move < Math.min(moves, 2); move++) out[at + CARDS + 2 * move + actionOf(betting, move)] = 1
}

export function movesOf(betting: number): number {
  return 31 - Math.clz32(betting)
}

/** The action taken at index `move` of the betting history, counted from 0. */
export function actionOf(betting: number, move: number): number {
  return (betting >> (movesOf(betting) - 1 - move)) & 1
}
