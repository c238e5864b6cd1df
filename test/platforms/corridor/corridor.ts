/** An environment that imports from a subfolder: walk to the right end. */
import { CELLS } from './lib/cells.ts'

export const maxEpisodeSteps = 20

export function make() {
  let cell = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      cell = 0
      return { observation: [0] }
    },
    step(action: number) {
      cell = Math.max(0, cell + (action === 0 ? -1 : 1))
      const terminated = cell === CELLS
      return { observation: [cell / CELLS], reward: terminated ? 1 : 0, terminated, truncated: false }
    },
  }
}
