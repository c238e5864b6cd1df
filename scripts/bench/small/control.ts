/** Tasks with one to thirty continuous actions. */
import * as arm from '../tasks/arm.ts'
import { between, builtIn, clip, continuous, episodic, normal, readings, type SmallTask, times, UNSEEN } from './task.ts'

/** Turns each joint of the arm in proportion to how far that moves the tip towards the goal. */
function reach(seen: Float32Array): number[] {
  let direction = 0
  const pulls = times(6, (i) => {
    direction += seen[4 + i]!
    return seen[1]! * Math.cos(direction) - seen[0]! * Math.sin(direction)
  })
  return times(6, (i) => 1.5 * pulls.slice(i).reduce((sum, pull) => sum + pull))
}

export const CONTROL: Readonly<Record<string, SmallTask>> = {
  Pendulum: { make: builtIn('Pendulum-v1'), thousands: 40, episodes: 24, maxEpisodeSteps: 200, reference: -150 },
  Arm: { make: arm.make, thousands: 40, episodes: 32, reference: reach, idle: 0 },
  /** Thirty lamps must each follow a mix of three readings. */
  Lamps: {
    ...{ thousands: 30, episodes: 8, maxEpisodeSteps: 50, reference: 0, idle: 0 },
    make: episodic(readings(3), continuous(30), (random) => {
      let shown = [0, 0, 0]
      return {
        look: () => shown,
        act(_first, _step, all) {
          let cost = 0
          for (let i = 0; i < all.length; i++) cost += (all[i]! - 0.5 * shown[i % 3]! - 0.2 * ((i % 5) - 2)) ** 2
          shown = shown.map((value) => clip(0.8 * value + 0.3 * normal(random)))
          return -cost
        },
      }
    }),
  },
  /** Twelve tanks in a ring leak into each other. Each has a pump, and must be held at its mark. */
  Tanks: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: 60, idle: 0, reference: (levels) => levels.map((level) => -2 * level) },
    make: episodic(readings(12), continuous(12), (random) => {
      let levels = times(12, () => between(random, -1, 1))
      return {
        look: () => levels,
        act(_first, _step, all) {
          levels = levels.map((level, i) => 0.9 * level + 0.1 * levels.at(i - 1)! + 0.2 * all[i]! + 0.1 * normal(random))
          return -levels.reduce((sum, level, i) => sum + level ** 2 + 0.1 * all[i]! ** 2, 0)
        },
      }
    }),
  },
}
