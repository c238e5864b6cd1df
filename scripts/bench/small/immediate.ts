/** Tasks in which an action's reward comes at once, without and with much noise. */
import * as trading from '../tasks/trading.ts'
import { argmax, between, continuous, discrete, episodic, normal, readings, type SmallTask, times, UNSEEN } from './task.ts'

/** A job goes to one of the servers, and costs the time until it is done. A server's row has its backlog, its speed and the job's size. */
export function dispatch(servers: number, thousands: number): SmallTask {
  return {
    ...{ thousands, episodes: 32, maxEpisodeSteps: 50 },
    reference: (table) => argmax(times(servers, (i) => -(table[3 * i]! + table[2]!) / table[3 * i + 1]!)),
    make: episodic(readings(3 * servers), discrete(servers), (random) => {
      const table = times(3 * servers, (i) => [between(random, 0, 30), between(random, 0.5, 3), 10][i % 3]!)
      return {
        look: () => table,
        act(server) {
          table[3 * server]! += table[2]!
          const wait = table[3 * server]! / table[3 * server + 1]!
          const size = between(random, 2, 18)
          for (let at = 0; at < table.length; at += 3) {
            table[at] = Math.max(0, table[at]! - (6 * table[at + 1]!) / servers)
            table[at + 2] = size
          }
          return -wait
        },
      }
    }),
  }
}

const aim = (x: ArrayLike<number>): number[] => [x[0]! * x[1]!, Math.abs(x[2]!) - 0.5]

export const IMMEDIATE: Readonly<Record<string, SmallTask>> = {
  Dispatch: dispatch(10, 50),
  /** Two dials must match a function of the readings. Every reward has an offset of 20, and step 100 terminates without notice. */
  Dials: {
    ...{ thousands: 20, episodes: 8, reference: aim, idle: 0 },
    make: episodic(readings(3), continuous(2), (random) => {
      let shown = [0, 0, 0]
      return {
        look: () => shown,
        act(first, _, all) {
          const [a, b] = aim(shown)
          shown = times(3, () => between(random, -1, 1))
          return 20 - (first - a!) ** 2 - (all[1]! - b!) ** 2
        },
        isOver: (step) => step === 100,
      }
    }),
  },
  /** One of 30 prices is offered to a market whose size and highest price are known. */
  Pricing: {
    ...{ ...UNSEEN, episodes: 8, maxEpisodeSteps: 200, reference: ([highest]) => Math.round(highest! / 2) },
    make: episodic(readings(2), discrete(30), (random) => {
      let [highest, size] = [30, 100]
      return {
        look: () => [highest, size],
        act(price) {
          const revenue = price * size * Math.max(0, 1 - price / highest)
          ;[highest, size] = [between(random, 10, 55), between(random, 80, 120)]
          return revenue
        },
      }
    }),
  },
}

export const NOISY: Readonly<Record<string, SmallTask>> = {
  Trading: { ...trading, thousands: 40, episodes: 32, reference: trading.heuristic, idle: 1 },
  /** Four positions, each with a signal that is half as large as the noise of its return. */
  Signals: {
    ...{ thousands: 30, episodes: 16, maxEpisodeSteps: 200, reference: (signals) => signals.map(Math.sign), idle: 0 },
    make: episodic(readings(4), continuous(4), (random) => {
      let signals = [0, 0, 0, 0]
      return {
        look: () => signals,
        act(_first, _step, all) {
          const gain = signals.reduce((sum, signal, i) => sum + all[i]! * (0.5 * signal + normal(random)), 0)
          signals = times(4, () => normal(random))
          return gain
        },
      }
    }),
  },
  /** One of five offers is shown, and is accepted with a chance that depends on the visitor's interest in it. */
  Offers: {
    ...{ ...UNSEEN, episodes: 64, maxEpisodeSteps: 100, reference: (interests) => argmax([...interests]) },
    make: episodic(readings(5), discrete(5), (random) => {
      let interests = times(5, random)
      return {
        look: () => interests,
        act(offer) {
          const isAccepted = random() < 0.1 + 0.5 * interests[offer]!
          interests = times(5, random)
          return Number(isAccepted)
        },
      }
    }),
  },
}
