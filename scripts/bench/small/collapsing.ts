/** Tasks on which a policy can collapse to a bound or to quitting. The first three follow the rules of public environments (../public). */
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../../src/envs/contract/types.ts'
import { CONTROL } from './control.ts'
import { IMMEDIATE } from './immediate.ts'
import { changed, discrete, episodic, normal, type Random, readings, type SmallTask, times } from './task.ts'

const demand = (random: Random, mean: number): number => Math.max(0, Math.round(mean + Math.sqrt(mean) * normal(random)))

/** `task` with action bounds that are 100 times as wide. */
function widened(task: SmallTask): SmallTask {
  const { shape, low, high } = task.make().actionSpace as BoxSpace
  return { ...task, idle: 0, make: () => changed(task.make(), { actionSpace: boxSpace(shape, 100 * low[0]!, 100 * high[0]!) }) }
}

export const COLLAPSING: Readonly<Record<string, SmallTask>> = {
  /** Papers arrive five days after they are ordered. What is left over costs in proportion to that day's order. */
  Papers: {
    ...{ thousands: 100, episodes: 200, maxEpisodeSteps: 40, idle: 0, reference: (seen) => seen[4]! - 3 * Math.sqrt(seen[4]!) },
    make: episodic(readings(10), boxSpace([1], 0, 2_000), (random) => {
      const price = Math.max(1, 100 * random())
      const cost = Math.max(1, price * random())
      const [holding, fine, mean, coming] = [Math.min(cost, 5) * random(), 10 * random(), 200 * random(), times(5, () => 0)]
      return {
        look: () => [price, cost, holding, fine, mean, ...coming],
        act(wish) {
          const order = Math.min(wish, 4_000 - coming.reduce((sum, each) => sum + each))
          const [wanted, there] = [demand(random, mean), coming.shift()!]
          const sold = Math.min(wanted, there)
          coming.push(order)
          return price * sold - (there - sold) * (cost * order + holding) - fine * (wanted - sold)
        },
      }
    }),
  },
  /** A shop orders from a depot, the depot from a factory, and the factory buys material. About 20 of at most 3,200 are needed a day. */
  Chain: {
    ...{ thousands: 100, episodes: 32, maxEpisodeSteps: 30, idle: 0, reference: () => [20, 20, 8] },
    make: episodic(readings(14), boxSpace([3], 0, 3_200), (random) => {
      const [toShop, toDepot] = [times(4, () => 0), times(4, () => 0)]
      let [shop, depot, factory, owed, wanted, day] = [100, 100, 200, 0, 0, 0]
      return {
        look: () => [wanted, owed, shop, depot, factory, ...toShop, ...toDepot, day],
        act(first, step, [, second, bought]) {
          const [sent, made] = [Math.min(first, depot), Math.min(second!, factory, 100)]
          shop += toShop.shift()!
          depot += toDepot.shift()! - sent
          factory += bought! - made
          toShop.push(sent)
          toDepot.push(made)
          wanted = demand(random, 20)
          const sold = Math.min(shop, owed + wanted)
          ;[shop, owed, day] = [shop - sold, owed + wanted - sold, step]
          return 2 * sold - 0.5 * bought! - 0.04 * sent - 0.03 * made - 0.1 * owed - 0.03 * shop - 0.02 * depot - 0.01 * factory
        },
      }
    }),
  },
  /** An item goes into a bin of the chosen level, and pays the change of the empty room. A level that cannot take it ends the episode. */
  Bins: {
    ...{ thousands: 100, episodes: 32, maxEpisodeSteps: 100, idle: 8 },
    reference: (seen) => Math.max(...times(10 - seen[9]!, (level) => (seen[level] ? level : 0))),
    make: episodic(readings(10), discrete(9), (random) => {
      const [bins, draw] = [times(10, () => 0), () => (random() < 0.8 ? 2 : 3)]
      let [item, paid, isOver] = [draw(), 0, false]
      return {
        look: () => bins.with(9, item),
        act(level) {
          isOver = level + item > 9 || (level > 0 && bins[level] === 0)
          if (isOver) return paid - 100
          if (level > 0) bins[level]!--
          bins[level + item]!++
          ;[paid, item] = [level > 0 ? item : item - 9, draw()]
          return paid
        },
        isOver: () => isOver,
      }
    }),
  },
  WideDials: widened(IMMEDIATE.Dials!),
  WideArm: widened(CONTROL.Arm!),
  WidePendulum: widened(CONTROL.Pendulum!),
}
