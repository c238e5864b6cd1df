/** Tasks for the ablation alone: each triggers a heuristic that none of the small tasks does. */
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../../src/envs/contract/types.ts'
import { sumOf } from '../../../src/util/numbers.ts'
import { chance } from '../tasks/chance.ts'
import { CONTROL } from './control.ts'
import { CROWD } from './crowd.ts'
import { dispatch } from './immediate.ts'
import { maze, SPARSE } from './sparse.ts'
import { changed, continuous, discrete, episodic, normal, readings, type SmallTask, times } from './task.ts'

/** Dispatch, in which every instance gives one absurd value at its step 600, which no evaluation reaches. */
function spiked(kind: 'reward' | 'observation', reward = -1e9): SmallTask {
  const task = dispatch(4, 20)
  return {
    ...task,
    make() {
      const inner = task.make()
      let steps = 0
      return changed(inner, {
        step(action) {
          const result = inner.step(action)
          return ++steps === 600 ? { ...result, [kind]: kind === 'reward' ? reward : result.observation.map(() => 1e9) } : result
        },
      })
    },
  }
}

const AMOUNTS = {
  kind: 'composite',
  choices: [100, 100, 100],
  ordered: [true, true, true],
  low: new Float32Array(),
  high: new Float32Array(),
} as const

const SIDE = 8
const IMAGE: BoxSpace = { ...boxSpace([SIDE, SIDE, 1], 0, 255), parts: [{ name: 'image', kind: 'picture', shape: [SIDE, SIDE, 1] }] }

export const PROBES: Readonly<Record<string, SmallTask>> = {
  /** Ten values drift, and each has an action that pushes it. Random actions are far worse than doing nothing. */
  Linear: {
    make: episodic(readings(10), continuous(10), (random) => {
      const values = times(10, () => normal(random))
      return {
        look: () => values,
        act(_first, _step, pushes) {
          for (const [i, push] of pushes.entries()) values[i] = 0.95 * values[i]! + 0.5 * push + 0.1 * normal(random)
          return -sumOf(values.map((value, i) => value ** 2 + 0.1 * pushes[i]! ** 2))
        },
      }
    }),
    maxEpisodeSteps: 50,
    thousands: 40,
    episodes: 32,
    reference: (values) => values.map((value) => -1.45 * value),
    idle: 0,
  },
  /** Key, with a goal that even a curious policy seldom finds. */
  FarKey: {
    ...{ thousands: 60, episodes: 1, maxEpisodeSteps: 70, reference: 1, idle: 2 },
    make: maze(
      ['S....#......', '.....D......', '.....#......', '.....#......', '.....#####..', '.....#......', '.....#......', 'K....#G.....'],
      0,
    ),
  },
  /** Key, in which a third of the actions are random, so that rewards stay rare long after the first. */
  SlipperyKey: {
    ...{ thousands: 60, episodes: 64, maxEpisodeSteps: 50, reference: 1, idle: 2 },
    make() {
      const [inner, random] = [SPARSE.Key!.make(), chance(1)]
      return changed(inner, { step: (action) => inner.step(random() < 1 / 3 ? Math.floor(4 * random()) : action) })
    },
  },
  BadReward: spiked('reward'),
  BadJackpot: spiked('reward', 1e9),
  BadObservation: spiked('observation'),
  Lagged: { ...CONTROL.Arm!, set: { policyLag: '1' } },
  /** Every step costs 1 on average, and the action that does not name the sign throws. */
  Illegal: {
    ...{ thousands: 8, episodes: 8, maxEpisodeSteps: 20, reference: ([sign]) => Number(sign! > 0) },
    make: () => illegal(true),
    makeEvaluated: () => illegal(false),
  },
  /** Three integer amounts from 0 to 99 should each meet a demand that is shown, and costs are noisy. */
  Amounts: {
    ...{ thousands: 20, episodes: 16, maxEpisodeSteps: 30, reference: (demands) => demands.map(Math.round) },
    make: episodic(readings(3), AMOUNTS, (random) => {
      let demands = [50, 50, 50]
      return {
        look: () => demands,
        act(_first, _step, all) {
          const missed = demands.reduce((sum, demand, i) => sum + Math.abs(all[i]! - demand), 0)
          demands = demands.map(() => 20 + 60 * random())
          return -2 * random() * missed
        },
      }
    }),
  },
  Crowd: CROWD,
  /** The action says whether two neighbouring cells of a board lie in a row or in a column. A third cell distracts. */
  Board: {
    ...{ thousands: 8, episodes: 16, maxEpisodeSteps: 20, reference: 20 },
    make: episodic(boxSpace([SIDE, SIDE], 0, 1), discrete(2), (random) => {
      const cells = new Float32Array(SIDE * SIDE)
      const place = (): number => SIDE * Math.floor((SIDE - 1) * random()) + Math.floor((SIDE - 1) * random())
      let isColumn = 0
      return {
        look() {
          const at = place()
          isColumn = Math.round(random())
          cells.fill(0)
          cells[at] = cells[at + (isColumn ? SIDE : 1)] = cells[place()] = 1
          return cells
        },
        act: (action) => Number(action === isColumn),
      }
    }),
  },
  /** The action says whether a wave in an image moves up or down. */
  Wave: {
    ...{ thousands: 8, episodes: 16, maxEpisodeSteps: 20, reference: 19.5 },
    make: episodic(IMAGE, discrete(2), (random) => {
      const isDown = Math.round(random())
      let phase = 2 * Math.PI * random()
      return {
        look: () => IMAGE.low.map((_, i) => Math.round(128 + 120 * Math.sin(phase + (2 * Math.PI * i) / SIDE / SIDE))),
        act(action) {
          phase += isDown ? -0.4 : 0.4
          return Number(action === isDown)
        },
      }
    }),
  },
}

/** Without `throws`, the illegal action costs 1 more. */
function illegal(throws: boolean): ReturnType<SmallTask['make']> {
  return episodic(readings(1), discrete(2), (random) => {
    let sign = 0
    return {
      look: () => [sign],
      act(action) {
        const isIllegal = sign !== 0 && action !== Number(sign > 0)
        if (isIllegal && throws) throw new Error('an illegal move')
        sign = random() < 0.1 ? Math.sign(random() - 0.5) : 0
        return -2 * random() - Number(isIllegal)
      },
    }
  })()
}
