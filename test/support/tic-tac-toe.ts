/**
 * Tic-tac-toe against a random player, who moves second: 1 for a win, -1 for a loss, 0 for a draw. Taken cells are forbidden by the action mask, and
 * taking one throws. A module as users write them.
 */

import { packArrays, unpackArrays } from '../../src/envs/contract/memory.ts'
import type { BoxSpace, Environment, Space, StepResult } from '../../src/envs/contract/types.ts'

const LINES = [
  [0, 1, 2],
  [3, 4, 5],
  [6, 7, 8],
  [0, 3, 6],
  [1, 4, 7],
  [2, 5, 8],
  [0, 4, 8],
  [2, 4, 6],
]
const CELLS = 9

export const id = 'TicTacToe-v0'
export const threshold = 0.9

class TicTacToe implements Environment {
  readonly observationSpace: BoxSpace = {
    kind: 'box',
    shape: [CELLS],
    low: new Float32Array(CELLS).fill(-1),
    high: new Float32Array(CELLS).fill(1),
  }
  readonly actionSpace: Space = { kind: 'discrete', n: CELLS }
  readonly #seed = Int32Array.of(1)
  readonly #board = new Float32Array(CELLS)

  reset({ seed }: { readonly seed?: number } = {}) {
    if (seed !== undefined) this.#seed[0] = seed + 1
    this.#board.fill(0)
    return { observation: this.#board.slice(), info: this.#info() }
  }

  step(action: number | Float32Array): StepResult {
    const cell = action as number
    if (this.#board[cell] !== 0) throw new Error(`cell ${cell} is taken`)
    this.#board[cell] = 1
    if (!this.#won(1) && !this.#full) {
      const free = [...this.#board.keys()].filter((i) => this.#board[i] === 0)
      this.#board[free[Math.floor(this.#random() * free.length)]!] = -1
    }
    const reward = this.#won(1) ? 1 : this.#won(-1) ? -1 : 0
    return { observation: this.#board.slice(), reward, terminated: reward !== 0 || this.#full, truncated: false, info: this.#info() }
  }

  saveState(): Uint8Array {
    return packArrays([this.#seed, this.#board])
  }

  restoreState(bytes: Uint8Array): void {
    unpackArrays(bytes, [this.#seed, this.#board])
  }

  close(): void {}

  #info() {
    return { actionMask: Uint8Array.from(this.#board, (cell) => (cell === 0 ? 1 : 0)) }
  }

  #won(who: number): boolean {
    return LINES.some((line) => line.every((cell) => this.#board[cell] === who))
  }

  get #full(): boolean {
    return this.#board.every((cell) => cell !== 0)
  }

  #random(): number {
    this.#seed[0] = Math.imul(this.#seed[0]!, 1_664_525) + 1_013_904_223
    return (this.#seed[0]! >>> 0) / 2 ** 32
  }
}

export function make(): Environment {
  return new TicTacToe()
}
