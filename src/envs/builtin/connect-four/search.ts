/**
 * Connect Four's fixed opponents: negamax over a number of plies that knows only wins and losses. It prefers an earlier win and a later loss, and
 * draws among moves of equal value. With 2 plies it takes a win and blocks a threat; with 4 it also makes double threats and avoids them.
 */
import type { Random } from '../../../ports/random.ts'
import { CELLS, COLUMNS, connects, EMPTY, landingCell } from './board.ts'

const MOVER = 1
const OTHER = 2

/** The column to play. `observation`: the mover's, of a game that is not over. */
export function searchMove(plies: number, observation: Float32Array, random: Random): number {
  const values = moveValues(plies, observation)
  const most = Math.max(...values)
  const best = [...values.keys()].filter((column) => values[column] === most)
  return best[Math.floor(random.uniform() * best.length)]!
}

/** By column: `plies` + 1 - k for a win at ply k, its negative for such a loss, 0 where neither is forced, minus infinity for a full column. */
export function moveValues(plies: number, observation: Float32Array): number[] {
  const board = new Uint8Array(CELLS)
  for (let cell = 0; cell < CELLS; cell++) board[cell] = MOVER * observation[2 * cell]! + OTHER * observation[2 * cell + 1]!
  return Array.from({ length: COLUMNS }, (_, column) => moveValue(board, column, MOVER, plies, -plies, plies))
}

/** Exact between `alpha` and `beta`, and a bound outside them. Leaves the board as it was. */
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
  // Without a reply the board is full.
  return reply === Number.NEGATIVE_INFINITY ? 0 : 0 - reply
}
