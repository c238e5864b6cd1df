/**
 * Small imitations of slow simulators, all with continuous actions in [-1, 1].
 * These tasks are kept out of the search for default settings, and are run once after that search.
 */
import { between, clip, continuous, episodic, normal, readings, type SmallTask, times, UNSEEN } from './task.ts'

const GRAVITY = 9.81
const TRUCKS = 3
const BOLTS = 6
const BATCH_HOURS = 80

/** Maps an action in [-1, 1] to a share in [0, 1]. */
const opening = (action: number): number => (clip(action) + 1) / 2
/** Returns 1 for an error of zero, and 0.5 for an error of `tolerance`. */
const closeness = (error: number, tolerance: number): number => 1 / (1 + (error / tolerance) ** 2)

export const SIMULATORS: Readonly<Record<string, SmallTask>> = {
  /**
   * A pump doses drinking water so that 1 mg/l of chlorine is left when the water passes a sensor 8 steps later.
   * The observation has the flow (m³/h), the turbidity (NTU) and the sensor's reading (mg/l). The pipe's contents are hidden.
   */
  Chlorine: {
    ...{ ...UNSEEN, episodes: 24, maxEpisodeSteps: 150, idle: 0 },
    reference: ([flow, turbidity, residual]) => (flow! * (1.3 + 0.2 * turbidity! + 0.3 * (1 - residual!))) / 800 - 1,
    make: episodic(readings(3), continuous(1), (random) => {
      const [pipe, hiddenDemand] = [times(8, () => 1), between(random, 0.2, 0.4)]
      let [flow, turbidity, residual] = [between(random, 200, 550), between(random, 0.5, 5), 1]
      return {
        look: () => [flow, turbidity, residual + 0.02 * normal(random)],
        act(pump, step) {
          residual += 0.5 * (pipe[step % pipe.length]! - residual)
          pipe[step % pipe.length] = Math.max(0, (1_600 * opening(pump)) / flow - hiddenDemand - 0.2 * turbidity)
          flow = clip(flow + 15 * normal(random), 180, 580)
          turbidity = clip(turbidity + 0.2 * normal(random), 0.2, 6)
          return -Math.abs(residual - 1)
        },
      }
    }),
  },
  /**
   * One infusion holds a patient's index of awareness at 50, and another holds the blood pressure at 80 mmHg. Both drugs act with a lag,
   * and the first also lowers the pressure. The observation has the index, its last change, the pressure and the surgical stimulus.
   */
  Anaesthesia: {
    ...{ ...UNSEEN, episodes: 32, maxEpisodeSteps: 160, idle: 0 },
    reference: ([awareness, change, pressure, stimulus]) => [
      -0.3 + 0.06 * (awareness! - 50) + 0.3 * change! + 0.3 * stimulus!,
      -0.2 + 0.1 * (80 - pressure!) - 0.4 * stimulus!,
    ],
    make: episodic(readings(4), continuous(2), (random) => {
      const [sensitivity, restingPressure] = [between(random, 0.6, 1.6), between(random, 80, 100)]
      let [plasma, brain, pressor, stimulus, arousal] = [0, 0, 0, 0, 0]
      let [awareness, change, pressure] = [95, 0, restingPressure]
      return {
        look: () => [awareness + 0.5 * normal(random), change + 0.1 * normal(random), pressure + normal(random), stimulus],
        act(infusion, _, all) {
          plasma += 0.12 * (3 * opening(infusion) - plasma)
          brain += 0.12 * (plasma - brain)
          pressor += 0.2 * (opening(all[1]!) - pressor)
          if (random() < 0.03) stimulus = random()
          arousal += 0.1 * (stimulus - arousal)
          change = 95 / (1 + ((sensitivity * brain) / (1 + 0.5 * arousal)) ** 2) - awareness
          awareness += change
          pressure += 0.3 * (restingPressure - 20 * plasma + 35 * pressor + 12 * arousal - pressure)
          return -Math.abs(awareness - 50) / 20 - Math.abs(pressure - 80) / 30
        },
      }
    }),
  },
  /**
   * The blade pitch and the generator torque of a wind turbine are set in gusty wind. The turbine earns its power up to the rated 2 MW,
   * and trips for good above 20 rpm. The observation has the rotor speed (rpm), the wind (m/s) and the pitch (degrees).
   */
  Turbine: {
    ...{ ...UNSEEN, episodes: 32, maxEpisodeSteps: 200 },
    reference: ([speed, wind]) => [0.35 * (speed! - 16) + 0.13 * (wind! - 12) - 0.7, Math.min(0.62, 1.6 * (speed! / 15) ** 2 - 1)],
    make: episodic(readings(3), continuous(2), (random) => {
      const meanWind = between(random, 10, 16)
      let [speed, wind, pitch] = [between(random, 12, 15), meanWind, 10]
      return {
        look: () => [speed, wind + 0.5 * normal(random), pitch],
        act(blades, _, all) {
          pitch += clip(24 * opening(blades) - pitch, -2, 2)
          wind = clip(wind + 0.08 * (meanWind - wind) + 0.7 * normal(random), 5, 22)
          const efficiency = Math.max(0.1, 1 - 1.5 * (speed / (1.35 * wind) - 1) ** 2) * Math.exp(-pitch / 12)
          const torque = 1.25 * opening(all[1]!)
          speed = Math.max(3, speed + 1.2 * (((wind / 11) ** 3 * efficiency * 15) / speed - torque))
          const megawatts = speed > 3 ? (2 * torque * speed) / 15 : 0
          return speed > 20 ? -10 : Math.min(2, megawatts) - 0.5 * Math.max(0, megawatts - 2.2)
        },
        isOver: () => speed > 20,
      }
    }),
  },
  /**
   * Three trucks follow a leader whose speed changes, and save the most fuel at gaps of 10 m. A collision or a gap above 50 m ends the
   * episode. For each truck, the observation has the gap (m), the rate at which the gap grows (m/s) and the acceleration (m/s²).
   */
  Convoy: {
    ...{ ...UNSEEN, episodes: 24, maxEpisodeSteps: 200, idle: 0 },
    reference: (seen) => times(TRUCKS, (i) => 0.15 * (seen[3 * i]! - 10) + 0.5 * seen[3 * i + 1]! + 0.25 * (seen[3 * i - 1] ?? 0)),
    make: episodic(readings(3 * TRUCKS), continuous(TRUCKS), (random) => {
      const trucks = times(TRUCKS, () => between(random, 12, 24)).map((gap) => ({ gap, speed: 20, acceleration: 0 }))
      let [leaderSpeed, wantedSpeed] = [20, between(random, 15, 25)]
      const speedAhead = (i: number): number => trucks[i - 1]?.speed ?? leaderSpeed
      const isOver = (): boolean => trucks.some(({ gap }) => gap <= 0 || gap > 50)
      return {
        look: () => trucks.flatMap(({ gap, speed, acceleration }, i) => [gap, speedAhead(i) - speed, acceleration]),
        act(_first, _step, all) {
          if (random() < 0.04) wantedSpeed = between(random, 14, 26)
          leaderSpeed += 0.4 * clip(0.4 * (wantedSpeed - leaderSpeed), -1.2, 0.8)
          let saved = 0
          for (const [i, truck] of trucks.entries()) {
            truck.acceleration += 0.6 * (2.5 * all[i]! - truck.acceleration)
            truck.speed += 0.4 * truck.acceleration
            truck.gap += 0.4 * (speedAhead(i) - truck.speed)
            saved += closeness(truck.gap - 10, 5) - 0.1 * all[i]! ** 2
          }
          return isOver() ? -10 : saved / TRUCKS
        },
        isOver,
      }
    }),
  },
  /**
   * A dish earns the strength of a satellite's signal, which is zero outside a beam with a radius of 14 degrees. The satellite is in nearly
   * the same place in every episode. The observation has the azimuth and the elevation (degrees), their rates, and the signal.
   */
  Antenna: {
    ...{ ...UNSEEN, episodes: 24, maxEpisodeSteps: 120, idle: 0 },
    reference: ([azimuth, elevation, turning, tilting]) => [
      0.2 * (-28 - azimuth!) - 0.3 * turning!,
      0.2 * (56 - elevation!) - 0.3 * tilting!,
    ],
    make: episodic(readings(5), continuous(2), (random) => {
      const [satelliteAzimuth, satelliteElevation] = [between(random, -30, -26), between(random, 54, 58)]
      let [azimuth, elevation, turning, tilting] = [between(random, -5, 20), between(random, 20, 40), 0, 0]
      const signal = (): number => Math.max(0, 1 - (Math.hypot(azimuth - satelliteAzimuth, elevation - satelliteElevation) / 14) ** 2)
      return {
        look: () => [azimuth, elevation, turning, tilting, signal()],
        act(turn, _, all) {
          turning += 0.4 * (4 * turn - turning)
          tilting += 0.4 * (3 * all[1]! - tilting)
          azimuth = clip(azimuth + turning, -60, 60)
          elevation = clip(elevation + tilting, 5, 85)
          return signal() - 0.02 * (turn ** 2 + all[1]! ** 2)
        },
      }
    }),
  },
  /**
   * A crane must carry a swinging load to a mark and hold the load still there. The action is the trolley's speed. The observation has
   * the trolley's distance from the mark (m), its speed (m/s), the rope's angle (rad), that angle's rate and the rope's length (m).
   */
  Crane: {
    ...{ ...UNSEEN, episodes: 24, maxEpisodeSteps: 120, idle: 0 },
    reference: ([position, , angle]) => clip(-0.3 * position!, -0.8, 0.8) + 3 * angle!,
    make: episodic(readings(5), continuous(1), (random) => {
      const [rope, seconds] = [between(random, 4, 9), 0.25]
      let [position, speed, angle, swing] = [between(random, -10, -4), 0, between(random, -0.1, 0.1), 0]
      return {
        look: () => [position, speed, angle, swing, rope],
        act(drive) {
          const moved = clip(position + seconds * (speed + 0.4 * (1.5 * drive - speed)), -14, 6) - position
          const speedChange = moved / seconds - speed
          swing += 0.003 * normal(random) - (seconds * GRAVITY * Math.sin(angle) + speedChange * Math.cos(angle)) / rope - 0.003 * swing
          angle += seconds * swing
          speed += speedChange
          position += moved
          const error = position + rope * Math.sin(angle)
          return closeness(Math.hypot(error, speed + rope * swing), 0.3) - 0.05 * Math.abs(error)
        },
      }
    }),
  },
  /**
   * Sugar and air cost at once, and a culture's product is sold when the batch ends. The cells grow on plenty of sugar, but make the
   * product only when sugar is scarce. The observation has the hour, the cells, the sugar and the product (g/l), and the oxygen (%).
   */
  Fermenter: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: BATCH_HOURS },
    reference: ([hour, cells, sugar]) => {
      const [wantedSugar, uptake] = hour! < 32 ? [4, 0.17] : [0.5, 0.065]
      return [(uptake * cells! + 0.5 * (wantedSugar - sugar!)) / 2 - 1, cells! / 15 - 0.7]
    },
    make: episodic(readings(5), continuous(2), (random) => {
      const [vigour, substeps] = [between(random, 0.12, 0.14), 10]
      let [hour, cells, sugar, product, oxygen] = [0, between(random, 1.5, 2.5), between(random, 3, 6), 0, 1]
      return {
        look: () => [hour, cells, sugar, product, 100 * oxygen],
        act(feed, step, all) {
          const [fed, air] = [4 * opening(feed), opening(all[1]!)]
          oxygen += 0.5 * ((0.05 + air) / (0.05 + air + 0.03 * cells) - oxygen)
          const active = (cells * oxygen) / (0.15 + oxygen) / substeps
          for (let i = 0; i < substeps; i++) {
            const growth = ((active * vigour * sugar) / (1.5 + sugar + sugar ** 2 / 80)) * (1 - cells / 60)
            const made = (0.02 * active * sugar) / (0.2 + sugar + sugar ** 2 / 2)
            sugar = Math.max(0, sugar + fed / substeps - 2 * growth - 2 * made - 0.01 * active)
            cells += growth - (0.005 * cells) / substeps
            product += made
          }
          hour = step
          return -0.02 * fed - 0.05 * air ** 2 + (hour === BATCH_HOURS ? product : 0)
        },
        isOver: () => hour === BATCH_HOURS,
      }
    }),
  },
  /**
   * Six bolts adjust the die of a plastic foil, which must be 50 µm thick to within about 0.3 µm while the die drifts. An action turns a
   * bolt, and each bolt also changes the lanes beside its own. The observation has the thickness of each lane (µm).
   */
  Foil: {
    ...{ ...UNSEEN, episodes: 16, maxEpisodeSteps: 60, idle: 0 },
    reference: (lanes) => lanes.map((lane, i) => 1.1 * (lane - 50) - 0.3 * ((lanes[i - 1] ?? 50) + (lanes[i + 1] ?? 50) - 100)),
    make: episodic(readings(BOLTS), continuous(BOLTS), (random) => {
      const drifts = times(BOLTS, () => 0.04 * normal(random))
      let lanes = times(BOLTS, () => between(random, 47, 53))
      return {
        look: () => lanes.map((lane) => lane + 0.04 * normal(random)),
        act(_first, _step, all) {
          const squeeze = (i: number): number => 0.6 * all[i]! + 0.2 * ((all[i - 1] ?? 0) + (all[i + 1] ?? 0))
          lanes = lanes.map((lane, i) => clip(lane - squeeze(i) + drifts[i]! + 0.05 * normal(random), 40, 60))
          return lanes.reduce((sum, lane) => sum + closeness(lane - 50, 0.3) - 0.1 * Math.abs(lane - 50), 0) / BOLTS
        },
      }
    }),
  },
}
