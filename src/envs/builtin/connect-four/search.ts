/**
 * Connect Four's fixed opponents: negamax to a fixed number of plies, scoring only wins and losses. The search prefers earlier wins and
 * later losses, and breaks ties at random. With 2 plies it takes a win and blocks a threat; with 4 it also creates and avoids double
 * threats.
 */
import type { Random } from '../../../ports/random.ts'
import { CELLS, COLUMNS, connects, EMPTY, landingCell } from './board.ts'

const MOVER = 1
const OTHER = 2

/** Returns the column to play. `observation` is that of the player to move, in a game that is not over. */
export function searchMove(plies: number, observation: Float32Array, random: Random): number {
  const values = moveValues(plies, observation)
  const most = Math.max(...values)
  const best = [...values.keys()].filter((column) => values[column] === most)
  return best[Math.floor(random.uniform() * best.length)]!
}

/**
 * The value of each column: `plies` + 1 - k for a forced win at ply k, the negative of that for a forced loss, 0 if neither is forced, and
 * minus infinity for a full column.
 */
export function moveValues(plies: number, observation: Float32Array): number[] {
  const board = new Uint8Array(CELLS)
  for (let cell = 0; cell < CELLS; cell++) board[cell] = MOVER * observation[2 * cell]! + OTHER * observation[2 * cell + 1]!
  return Array.from({ length: COLUMNS }, (_, column) => moveValue(board, column, MOVER, plies, -plies, plies))
}

/** The alpha-beta value of a move: exact between `alpha` and `beta`, and only a bound outside them. Leaves the board unchanged. */
function moveValue(board: Uint8Array, column: number, disc: number, plies: number, alpha: number, beta: number): number {
  const cell = landingCell(board, column)
  if (cell < 0) return Number.NEGATIVE_INFINITY
  if (connects(board, cell, disc)) return plies
  if (plies === 1) return 0
  board[cell] = disc
  let reply = Number.NEGATIVE_INFINITY
  for (let next = 0; next < COLUMNS && reply < -alpha; next++) {
    reply = Math.max(reply, moveValue(board, next, MOVER + OTHER - disc, plies - 1, Math.max(-beta, reply), -alpha))
  }
  board[cell] = EMPTY
  // If the opponent has no legal reply, the board is full and the game is a draw.
  return reply === Number.NEGATIVE_INFINITY ? 0 : 0 - reply
}
