/** Tasks whose observation is a table. An episode has 50 steps, and each task has a simple rule as its reference. */
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../../src/envs/contract/types.ts'
import { dispatch } from '../small/immediate.ts'
import {
  argmax,
  between,
  builtIn,
  changed,
  continuous,
  discrete,
  episodic,
  normal,
  type Random,
  type SmallTask,
  times,
} from '../small/task.ts'

export const USUAL = { thousands: 200, episodes: 64, maxEpisodeSteps: 50 } as const

export const table = (rows: number, columns: number): BoxSpace => boxSpace([rows, columns], -Infinity, Infinity)

function rowsOf(values: Float32Array, columns: number): number[][] {
  return Array.from({ length: values.length / columns }, (_, i) => [...values.subarray(i * columns, (i + 1) * columns)])
}

function shuffle(rows: unknown[], random: Random): void {
  for (let i = rows.length - 1; i > 0; i--) {
    const other = Math.floor((i + 1) * random())
    ;[rows[i], rows[other]] = [rows[other], rows[i]]
  }
}

const servers = dispatch(24, 200)
const dispatch24: SmallTask = { ...servers, ...USUAL, make: () => changed(servers.make(), { observationSpace: table(24, 3) }) }

/** Twelve cars: distance ahead, lane relative to ours, and closing speed. The actions are left, stay and right, and each hit costs 1. */
function traffic(isShuffled: boolean): SmallTask {
  return {
    ...USUAL,
    reference(seen) {
      const cars = rowsOf(seen, 3)
      return argmax([-1, 0, 1].map((lane) => Math.min(99, ...cars.flatMap(([ahead, at, speed]) => (at === lane ? ahead! / speed! : [])))))
    },
    make: episodic(table(12, 3), discrete(3), (random) => {
      const car = (ahead: number): number[] => [ahead, Math.floor(5 * random()) - 2, between(random, 5, 20)]
      let cars = Array.from({ length: 12 }, () => car(100 * random()))
      return {
        look: () => cars.flat(),
        act(action) {
          let hits = 0
          cars = cars.map(([ahead, lane, speed]) => {
            const moved = [ahead! - speed!, ((lane! - action + 8) % 5) - 2, speed!]
            if (moved[0]! < 0 && moved[1] === 0) hits++
            return moved[0]! < 0 ? car(100) : moved
          })
          if (isShuffled) shuffle(cars, random)
          return -hits
        },
      }
    }),
  }
}

/** The last `days` days, oldest first. `signal` predicts the next day's return, and the actions are short, out and long. */
function window(days: number, signal: (values: ArrayLike<number>) => number): SmallTask {
  return {
    ...USUAL,
    reference: (seen) => 2 * Number(signal(seen) > 0),
    make: episodic(table(days, 3), discrete(3), (random) => {
      const values = times(3 * days, () => normal(random))
      return {
        look: () => values,
        act(action) {
          const gain = (action - 1) * (signal(values) + normal(random))
          values.splice(0, 3)
          values.push(normal(random), normal(random), normal(random))
          return gain
        },
      }
    }),
  }
}

/** The tasks on which the layers were designed. */
export const DESIGNED: Readonly<Record<string, SmallTask>> = {
  Dispatch24: dispatch24,
  /** Dispatch24, evaluated on episodes of 600 steps. */
  LongDispatch: { ...dispatch24, evaluatedSteps: 600 },
  Traffic: traffic(true),
  /** Traffic, in which a car keeps its row. */
  OrderedTraffic: traffic(false),
  /** A position in each of 30 assets: two signals, the volatility, and a price that says nothing. */
  Portfolio: {
    ...{ ...USUAL, episodes: 128, reference: (seen) => rowsOf(seen, 4).map(([a, b]) => Math.sign(a! - 0.5 * b!)) },
    make: episodic(table(30, 4), continuous(30), (random) => {
      const assets = new Float32Array(120)
      const draw = (): void => {
        for (let at = 0; at < assets.length; at += 4) {
          assets[at] = normal(random)
          assets[at + 1] = normal(random)
          assets[at + 2] = between(random, 0.5, 2)
          assets[at + 3] = between(random, 10, 500)
        }
      }
      draw()
      return {
        look: () => assets,
        act(_first, _step, positions) {
          let gain = 0
          for (let i = 0; i < 30; i++)
            gain += (positions[i]! * (0.2 * (assets[4 * i]! - 0.5 * assets[4 * i + 1]!) + assets[4 * i + 2]! * normal(random))) / 30
          draw()
          return gain
        },
      }
    }),
  },
  /** Two particular days predict the next. */
  Window: window(16, (values) => values[45]! - values[34]!),
  /** Every one of 40 days predicts the next a little, with a weight of its own. */
  Filter: window(40, (values) =>
    times(40, (day) => (Math.cos(day / 2) * values[3 * day + (day % 3)]!) / 4).reduce((sum, each) => sum + each),
  ),
  /** Pendulum's last four observations. */
  Frames: frames('Pendulum-v1', { thousands: 60, episodes: 24, maxEpisodeSteps: 200, reference: -150 }),
  /** Acrobot's last four observations. */
  AcrobotFrames: frames('Acrobot-v1', { thousands: 60, episodes: 16, maxEpisodeSteps: 500, reference: -82 }),
}

function frames(id: string, task: Omit<SmallTask, 'make'>): SmallTask {
  return {
    ...task,
    make() {
      const inner = builtIn(id)()
      const width = inner.observationSpace.low.length
      const observation = new Float32Array(4 * width)
      return changed(inner, {
        observationSpace: table(4, width),
        reset(how) {
          const first = inner.reset(how).observation
          for (let at = 0; at < observation.length; at += width) observation.set(first, at)
          return { observation, info: {} }
        },
        step(action) {
          const result = inner.step(action)
          observation.copyWithin(0, width).set(result.observation, 3 * width)
          return { ...result, observation }
        },
      })
    },
  }
}
