/** Dots and boxes on two by two boxes, as a user's module: a player who closes a box scores and moves again. A coin says who begins. */
import type { OwnEnvironment } from '../../src/envs/contract/declared.ts'

export const id = 'Boxes-v0'
export const players = 2

const LINES = 12
/** The lines around each box. */
const BOXES = [
  [0, 2, 6, 7],
  [1, 3, 7, 8],
  [2, 4, 9, 10],
  [3, 5, 10, 11],
]

export function make(): OwnEnvironment {
  /** The lines, who moves, and the state of the coin. */
  const state = new Uint8Array(LINES + 2)
  const [PLAYER, COIN] = [LINES, LINES + 1]
  const drawn = state.subarray(0, LINES)
  const closed = () => BOXES.filter((box) => box.every((line) => drawn[line] === 1)).length
  const view = () => ({ observation: [...drawn], info: { player: state[PLAYER], actionMask: drawn.map((line) => 1 - line) } })
  return {
    observationSpace: { kind: 'multiBinary', n: LINES },
    actionSpace: { kind: 'discrete', n: LINES },
    reset({ seed }) {
      drawn.fill(0)
      state[COIN] = 37 * (seed ?? state[COIN]!) + 101
      state[PLAYER] = state[COIN] >> 7
      return view()
    },
    step(line: number) {
      if (drawn[line] === 1) throw new Error(`line ${line} is drawn already`)
      const before = closed()
      drawn[line] = 1
      const reward = closed() - before
      if (reward === 0) state[PLAYER] = 1 - state[PLAYER]!
      return { ...view(), reward, terminated: !drawn.includes(0), truncated: false }
    },
    saveState: () => state.slice(),
    restoreState: (bytes) => state.set(bytes),
  }
}
