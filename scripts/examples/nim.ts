/**
 * A game in turns: Nim. A move takes any number of objects from one heap, and whoever takes the last one wins. The first player can always win.
 *
 *   grapevine start --env ./scripts/examples/nim.ts
 */
import type { OwnEnvironment } from 'grapevine-rl'

export const id = 'Nim-v0'
export const players = 2

const HEAPS = [3, 4, 5]
const MOVES = HEAPS.flatMap((size, heap) => Array.from({ length: size }, (_, i) => ({ heap, count: i + 1 })))

export function make(): OwnEnvironment {
  let heaps = [...HEAPS]
  let player = 0
  const view = () => ({ observation: [...heaps], info: { player, actionMask: MOVES.map(({ heap, count }) => count <= heaps[heap]!) } })
  return {
    observationSpace: { kind: 'multiDiscrete', n: HEAPS.map((size) => size + 1) },
    actionSpace: { kind: 'discrete', n: MOVES.length },
    reset() {
      heaps = [...HEAPS]
      player = 0
      return view()
    },
    step(action: number) {
      const { heap, count } = MOVES[action]!
      heaps[heap]! -= count
      player = 1 - player
      const terminated = heaps.every((size) => size === 0)
      // The reward belongs to the player who just moved.
      return { ...view(), reward: terminated ? 1 : 0, terminated, truncated: false }
    },
  }
}
