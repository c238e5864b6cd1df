/** Ordinary tasks on which a heuristic of PPO's defaults could lead to the wrong policy. `against` names its entry in ablations.ts. */
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import { between, continuous, discrete, episodic, normal, readings, type SmallTask, shares, times } from './task.ts'

type Trap = SmallTask & { readonly against: string }

const USUAL = { thousands: 60, episodes: 64, maxEpisodeSteps: 20 }

/** Action 0 always pays about 1. Action 1 pays `usual`, and once in 500 times `rare`. Evaluations pay the expected reward. */
function gamble(usual: number, rare: number, against: string): Trap {
  const make = (isExpected: boolean) =>
    episodic(readings(1), discrete(2), (random) => ({
      look: () => [random()],
      act: (action) => (action === 0 ? 1 + 0.1 * normal(random) : isExpected ? usual + rare / 500 : random() < 1 / 500 ? rare : usual),
    }))
  return { ...USUAL, against, make: make(false), makeEvaluated: make(true), reference: () => Number(rare > 0), idle: Number(rare < 0) }
}

/** Working pays 1 a step, and selling up pays 30 once. The simulator crashes now and then, whatever the action. */
function flaky(crashes: number): SmallTask['make'] {
  return episodic(readings(1), discrete(2), (random) => {
    let [day, isSold] = [0, false]
    return {
      look: () => [day],
      act(action, step) {
        if (random() < crashes) throw new Error('The licence server did not answer.')
        day = step
        isSold = step === 1 && action === 0
        return isSold ? 30 : 1
      },
      isOver: (step) => isSold || step === 50,
    }
  })
}

export const TRAPS: Readonly<Record<string, Trap>> = {
  Flaky: {
    ...USUAL,
    against: 'no-fault-penalty',
    maxEpisodeSteps: 60,
    make: flaky(0.008),
    makeEvaluated: flaky(0),
    reference: 50,
    idle: 0,
  },
  Lottery: gamble(0, 1e7, 'no-screening'),
  Insurance: gamble(2, -2_000, 'no-running-variance'),
  /** A fish bites rarely, and only at the first of twelve places. */
  Angler: {
    ...USUAL,
    against: 'no-novelty',
    episodes: 512,
    reference: () => 0,
    make: episodic(shares(12), discrete(3), (random) => {
      let place = 0
      return {
        look: () => times(12, (i) => Number(i === place)),
        act(action) {
          place = (place + [0, 1, 11][action]!) % 12
          return Number(place === 0 && random() < 0.01)
        },
      }
    }),
  },
  /** Each step pays, and more at speed. Random actions never overheat the engine, so at first all episodes have one length. */
  Overheat: {
    ...USUAL,
    against: 'no-centring',
    maxEpisodeSteps: 60,
    idle: 1,
    reference: ([heat]) => Number(heat! < 19),
    make: episodic(readings(1), discrete(2), () => {
      let heat = 0
      return {
        look: () => [heat],
        act(action) {
          heat = action * (heat + 1)
          return 5 + action
        },
        isOver: () => heat === 20,
      }
    }),
  },
  /** A rare alarm reads 100 or 200, far beyond the usual readings, and each needs its own answer. */
  Alarm: {
    ...USUAL,
    against: 'no-normaliser',
    episodes: 2_048,
    reference: ([reading]) => Number(reading! > 150),
    make: episodic(readings(1), discrete(2), (random) => {
      let level = 0
      return {
        look() {
          level = random() < 0.003 ? 1 + Number(random() < 0.5) : 0
          return [100 * level + normal(random)]
        },
        act: (action) => Number(level === action + 1),
      }
    }),
  },
  /** A ferry pays 0.8. A bridge pays 1, less 0.1 for each of its ten steps that is not the one right action of eight. */
  Bridge: {
    ...USUAL,
    against: 'no-log-barrier',
    reference: 1,
    idle: 0,
    make: episodic(readings(1), discrete(8), () => {
      let [place, isFerried] = [0, false]
      return {
        look: () => [place],
        act(action, step) {
          place = step
          isFerried = step === 1 && action === 0
          return isFerried ? 0.8 : step === 1 ? 1 : -0.1 * Number(action !== 1)
        },
        isOver: (step) => isFerried || step === 11,
      }
    }),
  },
  /** A loan pays 1 at once. At the episode's end it costs 2, and the observation does not show the debt. */
  Loan: {
    ...USUAL,
    against: 'no-adaptive-lambda',
    maxEpisodeSteps: 30,
    reference: () => 0,
    idle: 1,
    make: episodic(readings(1), discrete(2), () => {
      let [day, debt] = [0, 0]
      return {
        look: () => [day],
        act(action, step) {
          day = step
          debt += 2 * action
          return action - (step === 12 ? debt : 0)
        },
        isOver: (step) => step === 12,
      }
    }),
  },
  /** Eight brakes cost effort, and bite only beyond 0.7 of their travel. */
  Brakes: {
    ...USUAL,
    against: 'no-narrow-start',
    reference: () => times(8, () => 0.8),
    make: episodic(readings(1), continuous(8), (random) => ({
      look: () => [random()],
      act: (_, __, all) => all.reduce((sum, travel) => sum + Number(travel > 0.7) - 0.2 * travel * travel, 0),
    })),
  },
  /** The load is small, except on one day in twenty. */
  PeakDay: {
    ...USUAL,
    against: 'no-reach',
    episodes: 512,
    reference: (load) => load,
    idle: 0,
    make: episodic(readings(1), boxSpace([1], 0, 1_000), (random) => {
      const isPeak = random() < 0.05
      let load = 0
      return {
        look() {
          load = isPeak ? between(random, 400, 800) : between(random, 0, 10)
          return [load]
        },
        act: (power) => -Math.abs(power - load),
      }
    }),
  },
}
