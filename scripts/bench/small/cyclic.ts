/** Tasks that repeat every day or week, and never terminate. */
import * as battery from '../tasks/battery.ts'
import { clip, continuous, discrete, episodic, normal, readings, type SmallTask, UNSEEN } from './task.ts'

export const CYCLIC: Readonly<Record<string, SmallTask>> = {
  Battery: { ...battery, thousands: 100, episodes: 4, reference: battery.heuristic },
  /** Charging is cheap in the last of a day's 8 periods, and pays in the first. Training sees single days, and the hour as a number. */
  Hours: {
    ...{ thousands: 20, episodes: 4, maxEpisodeSteps: 8, evaluatedSteps: 240, idle: 0, reference: ([, hour]) => Number(hour! > 0.8) },
    make: episodic(readings(2), discrete(2), (random) => {
      let [full, hour] = [Math.round(random()), 0]
      return {
        look: () => [full, hour / 8],
        act(charges) {
          const reward = (hour === 0 ? 3 * full : 0) - charges * (hour === 7 ? 1 : 4)
          full = charges || (hour === 0 ? 0 : full)
          hour = (hour + 1) % 8
          return reward
        },
      }
    }),
  },
  /** An office must be warm from 8 to 18, and takes hours to heat. */
  Heating: {
    ...{ ...UNSEEN, episodes: 8, maxEpisodeSteps: 7 * 24 },
    reference: ([warmth, hour]) => (hour! >= 3 && hour! < 17 ? (10 - 0.9 * warmth!) / 1.25 - 1 : -1),
    make: episodic(readings(2), continuous(1), (random) => {
      let [warmth, hour] = [5, 0]
      return {
        look: () => [warmth, hour],
        act(action) {
          warmth = 0.9 * warmth + 1.25 * (action + 1) + 0.1 * normal(random)
          hour = (hour + 1) % 24
          return -(action + 1) - (hour >= 8 && hour < 18 ? clip(Math.abs(warmth - 10), 0, 10) : 0)
        },
      }
    }),
  },
}
