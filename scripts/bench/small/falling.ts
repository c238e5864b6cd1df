/** Tasks whose episodes end by failure. */
import { makeEnv } from '../../../src/envs/registry.ts'
import * as fishery from '../tasks/fishery.ts'
import { between, builtIn, changed, continuous, discrete, episodic, normal, readings, type SmallTask, UNSEEN } from './task.ts'

export const FALLING: Readonly<Record<string, SmallTask>> = {
  CartPole: { make: builtIn('CartPole-v1'), thousands: 20, episodes: 8, maxEpisodeSteps: 500, reference: 500 },
  /** CartPole, which reports its fall as `truncated`. */
  Truncated: {
    ...{ thousands: 40, episodes: 16, maxEpisodeSteps: 200, reference: 200 },
    make() {
      const inner = makeEnv('CartPole-v1')
      return changed(inner, {
        step(action) {
          const { observation, reward, terminated, info } = inner.step(action)
          return { observation, reward, terminated: false, truncated: terminated, info }
        },
      })
    },
  },
  Fishery: { ...fishery, thousands: 100, episodes: 8, reference: fishery.heuristic },
  /** A unicycle with a strong motor earns 1 for staying up, plus its speed. It gains speed by leaning, and speed shakes it. */
  Unicycle: {
    ...{ thousands: 50, episodes: 8, maxEpisodeSteps: 500, reference: ([lean, turn]) => -0.1 * lean! - 0.8 * (lean! - 0.6) - 1.6 * turn! },
    make: episodic(readings(3), continuous(1), (random) => {
      let [lean, turn, speed] = [0.1 * normal(random), 0, 0]
      return {
        look: () => [lean, turn, speed],
        act(torque) {
          turn += 0.05 * lean + 0.5 * torque + 0.02 * (1 + Math.abs(speed)) * normal(random)
          lean += turn
          speed += 0.05 * (4 * lean - speed)
          return 1 + speed
        },
        isOver: () => Math.abs(lean) > 1,
      }
    }),
  },
  /** A drone with two rotors must stay near the middle of a room. */
  Drone: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: 300 },
    reference([x, y, tilt, dx, dy, turn]) {
      const [lift, twist] = [-y! - dy!, -0.4 * x! - 0.5 * dx! - 2.5 * tilt! - 0.7 * turn!]
      return [lift + twist, lift - twist]
    },
    make: episodic(readings(6), continuous(2), (random) => {
      let [x, y, tilt, dx, dy, turn] = [between(random, -0.5, 0.5), between(random, -0.5, 0.5), 0, 0, 0, 0]
      return {
        look: () => [x, y, tilt, dx, dy, turn],
        act(left, _, all) {
          const thrust = 10 + 3 * (left + all[1]!)
          turn += 0.4 * (left - all[1]!) + 0.02 * normal(random)
          dx += 0.05 * thrust * Math.sin(tilt)
          dy += 0.05 * (thrust * Math.cos(tilt) - 10)
          ;[x, y, tilt] = [x + 0.05 * dx, y + 0.05 * dy, tilt + 0.05 * turn]
          return 1 - 0.3 * Math.hypot(x, y)
        },
        isOver: () => Math.hypot(x, y) > 2 || Math.abs(tilt) > 1,
      }
    }),
  },
  /** A ball must stay on a beam, which turns left, turns right or rests. */
  Beam: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: 400, reference: 400 },
    make: episodic(readings(3), discrete(3), (random) => {
      let [place, speed, slope] = [between(random, -0.5, 0.5), 0, 0]
      return {
        look: () => [place, speed, slope],
        act(action) {
          slope += 0.03 * (action - 1)
          speed += 0.35 * Math.sin(slope) + 0.01 * normal(random)
          place += 0.05 * speed
          return 1
        },
        isOver: () => Math.abs(place) > 1,
      }
    }),
  },
}
