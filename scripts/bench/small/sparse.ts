/** Tasks with a goal that must first be found. */
import { between, builtIn, clip, continuous, discrete, episodic, readings, type SmallTask, shares, UNSEEN } from './task.ts'

const MOVES = [
  [0, 1],
  [1, 0],
  [0, -1],
  [-1, 0],
] as const

/**
 * A walk from S to G, seen as a one-hot row and column. # is a wall, D a door that needs the key K, and ~ a cliff that costs 100 and leads
 * back to the start.
 */
export function maze(rows: readonly string[], stepCost: number): SmallTask['make'] {
  const [height, width] = [rows.length, rows[0]!.length]
  const start = rows.join('').indexOf('S')
  const home = [Math.floor(start / width), start % width] as const
  return episodic(shares(height + width + 1), discrete(MOVES.length), () => {
    const seen = new Float32Array(height + width + 1)
    let [y, x] = home
    let key = 0
    return {
      look() {
        seen.fill(0)
        seen[y] = seen[height + x] = 1
        seen[height + width] = key
        return seen
      },
      act(move) {
        const [down, right] = MOVES[move]!
        const cell = rows[y + down]?.[x + right] ?? '#'
        if (cell !== '#' && (cell !== 'D' || key === 1)) [y, x] = cell === '~' ? home : [y + down, x + right]
        if (cell === 'K') key = 1
        return cell === '~' ? -100 : Number(cell === 'G') - stepCost
      },
      isOver: () => rows[y]![x] === 'G',
    }
  })
}

export const SPARSE: Readonly<Record<string, SmallTask>> = {
  MountainCar: { make: builtIn('MountainCarContinuous-v0'), thousands: 80, episodes: 8, maxEpisodeSteps: 999, reference: 94, idle: 0 },
  Acrobot: { make: builtIn('Acrobot-v1'), thousands: 60, episodes: 16, maxEpisodeSteps: 500, reference: -82 },
  Key: {
    ...{ thousands: 50, episodes: 1, maxEpisodeSteps: 100, reference: 1, idle: 2 },
    make: maze(['S...#....', '....D....', '....#....', '....#....', '....#....', 'K...#...G'], 0),
  },
  Cliff: {
    ...{ thousands: 80, episodes: 1, maxEpisodeSteps: 200, reference: -12, idle: 2 },
    make: maze(['............', '............', '............', 'S~~~~~~~~~~G'], 1),
  },
  Rooms: {
    ...{ ...UNSEEN, episodes: 1, maxEpisodeSteps: 100, reference: 1, idle: 2 },
    make: maze(['S...#....', '.........', '....#....', '....#....', '#.#####.#', '....#....', '....#....', '.........', '....#...G'], 0),
  },
  /** A boat pays for its fuel, and earns 10 in a harbour that it cannot see. */
  Harbour: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: 150, idle: 0, reference: ([x, y]) => [0.7 - x!, -0.6 - y!] },
    make: episodic(readings(2), continuous(2), (random) => {
      let [x, y] = [between(random, -0.3, 0), between(random, 0, 0.3)]
      const isOver = (): boolean => Math.hypot(x - 0.7, y + 0.6) < 0.25
      return {
        look: () => [x, y],
        act(east, _, all) {
          ;[x, y] = [clip(x + 0.08 * east), clip(y + 0.08 * all[1]!)]
          return 10 * Number(isOver()) - 0.01 * (east ** 2 + all[1]! ** 2)
        },
        isOver,
      }
    }),
  },
}
