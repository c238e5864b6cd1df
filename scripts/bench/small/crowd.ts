/**
 * A room with moving obstacles, seen as a grid of codes from the agent's place. Its rules are those of MiniGrid's Dynamic-Obstacles-6x6:
 * a step into a wall or an obstacle costs 1 and ends the episode, and the goal pays up to 1. Only turning on the spot is safe.
 */

import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../../src/envs/contract/types.ts'
import { discrete, type Episode, episodic, type Random, type SmallTask, times } from './task.ts'

const [SIDE, VIEW, OBSTACLES, MOST_STEPS] = [6, 7, 3, 144]
/** The cell in the corner opposite the start. Cells are numbered row by row. */
const GOAL = SIDE * (SIDE - 1) - 2
const FORWARD = 2
/** East, south, west and north. */
const HEADINGS = [
  [1, 0],
  [0, 1],
  [-1, 0],
  [0, -1],
] as const
/** The kind, colour and state of a cell. */
const CODES = { floor: [1, 0, 0], wall: [2, 5, 0], obstacle: [6, 2, 0], goal: [8, 1, 0] } as const

const SHAPE = [VIEW, VIEW, 3]
const GRID: BoxSpace = { ...boxSpace(SHAPE, 0, 255), parts: [{ name: 'observation', kind: 'picture', shape: SHAPE }] }

function begin(random: Random): Episode {
  let [x, y, heading, isOver] = [1, 1, 0, false]
  const obstacles: number[] = []
  const kindAt = (column: number, row: number): keyof typeof CODES => {
    if (Math.min(column, row) < 1 || Math.max(column, row) > SIDE - 2) return 'wall'
    const cell = row * SIDE + column
    return obstacles.includes(cell) ? 'obstacle' : cell === GOAL ? 'goal' : 'floor'
  }
  const freeOf = (cells: readonly number[]): number | undefined => {
    const free = cells.filter((cell) => kindAt(cell % SIDE, Math.floor(cell / SIDE)) === 'floor' && cell !== y * SIDE + x)
    return free[Math.floor(free.length * random())]
  }
  for (let i = 0; i < OBSTACLES; i++) obstacles.push(freeOf(times(SIDE * SIDE, (cell) => cell))!)
  const seen = new Float32Array(VIEW * VIEW * 3)
  return {
    look() {
      const [east, south] = HEADINGS[heading]!
      for (let across = 0; across < VIEW; across++)
        for (let along = 0; along < VIEW; along++) {
          const [right, ahead] = [across - (VIEW >> 1), VIEW - 1 - along]
          seen.set(CODES[kindAt(x + ahead * east - right * south, y + ahead * south + right * east)], 3 * (across * VIEW + along))
        }
      return seen
    },
    act(action: number, step: number) {
      const [east, south] = HEADINGS[heading]!
      const ahead = kindAt(x + east, y + south)
      for (const [i, cell] of obstacles.entries())
        obstacles[i] = freeOf(times(9, (k) => cell + (Math.floor(k / 3) - 1) * SIDE + (k % 3) - 1)) ?? cell
      if (action !== FORWARD) heading = (heading + 2 * action + 3) % 4
      else if (ahead === 'floor' && kindAt(x + east, y + south) === 'floor') [x, y] = [x + east, y + south]
      isOver = action === FORWARD && ahead !== 'floor'
      if (!isOver) return 0
      return ahead === 'goal' ? 1 - (0.9 * step) / MOST_STEPS : -1
    },
    isOver: () => isOver,
  }
}

export const CROWD: SmallTask = {
  ...{ thousands: 100, episodes: 16, maxEpisodeSteps: MOST_STEPS, reference: 0.9, idle: 0 },
  make: episodic(GRID, discrete(3), begin),
}
