/** A board of Connect Four: CELLS bytes, row by row from the top, each EMPTY or a player's disc. */

export const ROWS = 6
export const COLUMNS = 7
export const CELLS = ROWS * COLUMNS
export const EMPTY = 0

/** The number of discs in a line that wins the game. */
const LINE = 4

/** The cell where a disc comes to rest in `column`; negative where the column is full. */
export function landingCell(board: Uint8Array, column: number): number {
  let cell = CELLS - COLUMNS + column
  while (cell >= 0 && board[cell] !== EMPTY) cell -= COLUMNS
  return cell
}

/** Whether `disc` in `cell` makes a line of four, whatever the cell holds now. */
export function connects(board: Uint8Array, cell: number, disc: number): boolean {
  const column = cell % COLUMNS
  const row = (cell - column) / COLUMNS
  return (
    lineLength(board, row, column, 0, 1, disc) >= LINE ||
    lineLength(board, row, column, 1, 0, disc) >= LINE ||
    lineLength(board, row, column, 1, 1, disc) >= LINE ||
    lineLength(board, row, column, 1, -1, disc) >= LINE
  )
}

function lineLength(board: Uint8Array, row: number, column: number, down: number, right: number, disc: number): number {
  let length = 1
  while (holds(board, row + length * down, column + length * right, disc)) length++
  for (let back = 1; holds(board, row - back * down, column - back * right, disc); back++) length++
  return length
}

function holds(board: Uint8Array, row: number, column: number, disc: number): boolean {
  return row >= 0 && row < ROWS && column >= 0 && column < COLUMNS && board[row * COLUMNS + column] === disc
}
