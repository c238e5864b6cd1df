/** Tasks in which an action pays tens to hundreds of steps later. */
import * as advertising from '../tasks/advertising.ts'
import * as late from '../tasks/late.ts'
import * as machine from '../tasks/machine.ts'
import * as stock from '../tasks/stock.ts'
import { between, clip, continuous, discrete, episodic, readings, type SmallTask, shares, times, UNSEEN } from './task.ts'

export const DELAYED: Readonly<Record<string, SmallTask>> = {
  Late: { ...late, thousands: 120, episodes: 32, reference: 10 },
  Stock: { ...stock, thousands: 80, episodes: 8, reference: 3_466, idle: 0 },
  Advertising: { ...advertising, thousands: 120, episodes: 8, reference: advertising.heuristic },
  /** Water costs at once, and the crop is paid for after 200 days. */
  Farm: {
    ...{ thousands: 100, episodes: 8, idle: -1, reference: ([wet]) => 10 * (0.5 - 0.9 * wet!) - 1 },
    make: episodic(shares(3), continuous(1), (random) => {
      let [wet, crop, day] = [0.5, 0, 0]
      return {
        look: () => [wet, Math.min(1, crop), day / 200],
        act(action) {
          const water = 0.1 * (action + 1)
          wet = Math.min(1, 0.9 * wet + water + (random() < 0.05 ? 0.2 : 0))
          crop += Math.min(1, wet / 0.5) / 200
          return -5 * water + (++day === 200 ? 100 * crop : 0)
        },
        isOver: () => day === 200,
      }
    }),
  },
  /** An order costs 1 at once, and its price is paid 100 steps later. The observation has the price and the amount owed. */
  Invoices: {
    ...{ ...UNSEEN, episodes: 8, maxEpisodeSteps: 1_000, idle: 0, reference: ([price]) => Number(price! > 1) },
    make: episodic(readings(2), discrete(2), (random) => {
      const due = times(100, () => 0)
      let [price, owed] = [0, 0]
      return {
        look: () => [price, owed],
        act(accepts, step) {
          const paid = due[step % 100]!
          due[step % 100] = accepts * price
          owed += accepts * price - paid
          price = between(random, 0, 4)
          return paid - accepts
        },
      }
    }),
  },
  /** A valve sets the temperature of water that arrives 15 steps later. The pipe's contents are hidden. */
  Shower: {
    ...{ ...UNSEEN, episodes: 32, maxEpisodeSteps: 100, idle: 0, reference: ([wanted]) => wanted! },
    make: episodic(readings(2), continuous(1), (random) => {
      const [pipe, wanted] = [times(15, () => 0), between(random, -0.8, 0.8)]
      let felt = 0
      return {
        look: () => [wanted, felt],
        act(valve, step) {
          felt += 0.3 * (pipe[step % 15]! - felt)
          pipe[step % 15] = valve
          return -((felt - wanted) ** 2)
        },
      }
    }),
  },
}

export const COSTLY: Readonly<Record<string, SmallTask>> = {
  Machine: { ...machine, maxEpisodeSteps: 2_000, thousands: 100, episodes: 4, reference: machine.heuristic },
  /** An overhaul costs 30 steps of full output, and is best made about every 170 steps. */
  Overhaul: {
    ...{ thousands: 100, episodes: 8, maxEpisodeSteps: 1_000, idle: 0, reference: ([wear]) => Number(wear! > 0.35) },
    make: episodic(shares(2), discrete(2), (random) => {
      let wear = 0.3 * random()
      return {
        look: () => [wear, random()],
        act(overhauls) {
          wear = overhauls ? 0 : clip(wear + 0.004 * random())
          return 1 - wear - 30 * overhauls
        },
      }
    }),
  },
  /** A vehicle costs 20, and breaks after 300 steps on average. Each of the first four vehicles earns 0.25 a step. */
  Fleet: {
    ...{ thousands: 100, episodes: 8, maxEpisodeSteps: 1_000, idle: 0, reference: ([vehicles]) => Number(vehicles! < 4) },
    make: episodic(readings(1), discrete(2), (random) => {
      let vehicles = 1
      return {
        look: () => [vehicles],
        act(buys) {
          vehicles = Math.min(8, vehicles + buys) - Number(random() < vehicles / 300)
          return 0.25 * Math.min(4, vehicles) - 20 * buys
        },
      }
    }),
  },
}
