/** Tasks with tables that were written after the layers and their defaults were fixed. */
import type { Space } from '../../../src/envs/types.ts'
import { argmax, between, clip, continuous, discrete, episodic, normal, type SmallTask, times } from '../small/task.ts'
import { rowsOf, table, USUAL } from './tasks.ts'

const UNSEEN = { ...USUAL, isUnseen: true } as const

const threeEach: Space = { kind: 'composite', choices: times(10, () => 3), low: new Float32Array(0), high: new Float32Array(0) }

export const UNSEEN_TABLES: Readonly<Record<string, SmallTask>> = {
  /** Each of ten shops orders 0, 5 or 10 units. Its row has its stock, its mean demand and its margin. Stock costs 0.3 a unit and day. */
  Shops: {
    ...{ ...UNSEEN, reference: (seen) => rowsOf(seen, 3).map(([stock, demand]) => clip(Math.round((1.2 * demand! - stock!) / 5), 0, 2)) },
    make: episodic(table(10, 3), threeEach, (random) => {
      const shops = Array.from({ length: 10 }, () => [between(random, 0, 8), between(random, 1, 9), between(random, 1, 3)])
      return {
        look: () => shops.flat(),
        act: (_first, _step, orders) =>
          shops.reduce((gain, shop, i) => {
            const stock = Math.min(30, shop[0]! + 5 * orders[i]!)
            const sold = Math.min(stock, shop[1]! * between(random, 0.5, 1.5))
            shop[0] = stock - sold
            return gain + shop[2]! * sold - 0.3 * shop[0]
          }, 0),
      }
    }),
  },
  /** One of 16 tenders is bid for, or with action 0 none. A row has the prize, the chance to win and the cost of a bid. */
  Tenders: {
    ...{ ...UNSEEN, reference: (seen) => argmax([0, ...rowsOf(seen, 3).map(([prize, chance, cost]) => prize! * chance! - cost!)]) },
    make: episodic(table(16, 3), discrete(17), (random) => {
      const draw = () => Array.from({ length: 16 }, () => [between(random, 10, 100), random(), between(random, 30, 90)])
      let tenders = draw()
      return {
        look: () => tenders.flat(),
        act(action) {
          const [prize = 0, chance = 0, cost = 0] = tenders[action - 1] ?? []
          tenders = draw()
          return prize * Number(random() < chance) - cost
        },
      }
    }),
  },
  /** Each of 20 rooms is heated or cooled. Its row has its temperature, the wanted one and its heater's power. */
  Heaters: {
    ...{ ...UNSEEN, reference: (seen) => rowsOf(seen, 3).map(([now, wanted, power]) => (wanted! - 0.9 * now! - 1.8) / power!) },
    make: episodic(table(20, 3), continuous(20), (random) => {
      const rooms = Array.from({ length: 20 }, () => [between(random, 15, 25), between(random, 16, 24), between(random, 1, 3)])
      return {
        look: () => rooms.flat(),
        act: (_first, _step, heat) =>
          rooms.reduce((gain, room, i) => {
            room[0] = 0.9 * room[0]! + 1.8 + room[2]! * heat[i]! + 0.3 * normal(random)
            return gain - Math.abs(room[0] - room[1]!)
          }, 0),
      }
    }),
  },
  /** A robot collects eight parcels, whose rows have their places relative to it. A collected parcel appears elsewhere. */
  Parcels: {
    ...UNSEEN,
    reference(seen) {
      const parcels = rowsOf(seen, 2)
      const nearest = parcels[argmax(parcels.map((place) => -Math.hypot(...place)))]!
      return nearest.map((distance) => distance / 0.1)
    },
    make: episodic(table(8, 2), continuous(2), (random) => {
      const anywhere = () => [between(random, -1, 1), between(random, -1, 1)]
      let parcels = Array.from({ length: 8 }, anywhere)
      return {
        look: () => parcels.flat(),
        act(_first, _step, move) {
          const moved = parcels.map((place) => place.map((value, axis) => ((value - 0.1 * move[axis]! + 3) % 2) - 1))
          parcels = moved.map((place) => (Math.hypot(...place) < 0.12 ? anywhere() : place))
          return parcels.filter((place, i) => place !== moved[i]).length
        },
      }
    }),
  },
}
