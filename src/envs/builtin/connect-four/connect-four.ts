/**
 * ConnectFour-v0, as PettingZoo's connect_four_v3: two players drop discs into 7 columns of 6, and the first with four in a line gets the
 * reward 1; a full board is a draw. The observation is [6, 7, 2], top row first: the discs of the player to move, then the other player's.
 * Player 0 begins. A move into a full column, which the mask forbids, loses the game. Nothing is random: seeds change nothing.
 */
import type { StateArray } from '../../contract/memory.ts'
import type { Picture, Shape } from '../../contract/picture.ts'
import { boxSpace } from '../../contract/spaces.ts'
import type { Space } from '../../contract/types.ts'
import type { Rows } from '../rows.ts'
import { CELLS, COLUMNS, connects, EMPTY, landingCell, ROWS } from './board.ts'

const NO_CELL = -1

/** Colours indexed by a cell's content: empty, player 0's disc, player 1's disc. */
const COLOURS = [0xffffff, 0xe63946, 0xf9c74f] as const
const BOARD_COLOUR = 0x1d4e9e

export class ConnectFourRows implements Rows {
  readonly count: number
  readonly agents = 1
  readonly observationSpace = boxSpace([ROWS, COLUMNS, 2], 0, 1)
  readonly actionSpace: Space = { kind: 'discrete', n: COLUMNS }
  readonly movers: Uint8Array
  readonly masks: Uint8Array
  readonly memory: readonly StateArray[]
  /** One board per game (a row of the vector environment). A cell holds EMPTY, or the player's index plus 1. */
  readonly #boards: readonly Uint8Array[]
  readonly #discs: Uint8Array
  readonly #lastCells: Int32Array

  constructor(count: number) {
    const cells = new Uint8Array(count * CELLS)
    this.count = count
    this.movers = new Uint8Array(count)
    this.masks = new Uint8Array(count * COLUMNS).fill(1)
    this.#boards = Array.from({ length: count }, (_, row) => cells.subarray(row * CELLS, (row + 1) * CELLS))
    this.#discs = new Uint8Array(count)
    this.#lastCells = new Int32Array(count).fill(NO_CELL)
    this.memory = [cells, this.movers, this.masks, this.#discs, this.#lastCells]
  }

  seed(): void {}

  begin(row: number): void {
    this.#boards[row]!.fill(EMPTY)
    this.#allowAll(row)
    this.movers[row] = 0
    this.#discs[row] = 0
    this.#lastCells[row] = NO_CELL
  }

  observe(row: number, out: Float32Array, at: number): void {
    const board = this.#boards[row]!
    const mover = this.movers[row]!
    out.fill(0, at, at + 2 * CELLS)
    for (let cell = 0; cell < CELLS; cell++) if (board[cell] !== EMPTY) out[at + 2 * cell + ((board[cell]! - 1) ^ mover)] = 1
  }

  step(actions: Int32Array | Float32Array, observations: Float32Array, rewards: Float32Array, terminated: Uint8Array): void {
    for (let row = 0; row < this.count; row++) {
      const reward = this.#drop(row, actions[row]!)
      const isFull = this.#discs[row] === CELLS
      // A mask must allow at least one action, even the mask of a final observation.
      if (isFull) this.#allowAll(row)
      rewards[row] = reward
      terminated[row] = reward !== 0 || isFull ? 1 : 0
      this.movers[row]! ^= 1
      this.observe(row, observations, row * 2 * CELLS)
    }
  }

  /** The picture's unit is one cell, so column c lies between x = c and c + 1. A dot marks the last move. */
  render(row: number): Picture {
    const circle = (cell: number, radius: number, colour: number): Shape => {
      return { kind: 'circle', x: (cell % COLUMNS) + 0.5, y: ROWS - Math.floor(cell / COLUMNS) - 0.5, radius, colour }
    }
    const shapes = Array.from(this.#boards[row]!, (disc, cell) => circle(cell, 0.42, COLOURS[disc]!))
    if (this.#lastCells[row] !== NO_CELL) shapes.push(circle(this.#lastCells[row]!, 0.1, BOARD_COLOUR))
    return { left: 0, right: COLUMNS, bottom: 0, top: ROWS, background: BOARD_COLOUR, shapes }
  }

  /** Drops a disc into `column` of game `row`, and returns the reward of the player who moved. */
  #drop(row: number, column: number): number {
    const board = this.#boards[row]!
    const cell = landingCell(board, column)
    if (cell < 0) return -1
    const disc = this.movers[row]! + 1
    board[cell] = disc
    this.#discs[row]!++
    this.#lastCells[row] = cell
    if (cell < COLUMNS) this.masks[row * COLUMNS + column] = 0
    return connects(board, cell, disc) ? 1 : 0
  }

  #allowAll(row: number): void {
    this.masks.fill(1, row * COLUMNS, (row + 1) * COLUMNS)
  }
}
