/** A flat arm of six damped joints that moves its tip to a random point. Each of its 50 steps costs the distance and a little for the torques. */
import type { Environment } from '../../../src/envs/contract/types.ts'
import { chance } from './chance.ts'

const JOINTS = 6
const OBSERVED = 2 * JOINTS + 4

export const id = 'Arm-v0'

export function make(): Environment {
  let random = chance(0)
  let [steps, goalX, goalY] = [0, 0, 0]
  const [angles, speeds] = [new Float64Array(JOINTS), new Float64Array(JOINTS)]
  const look = (): Float32Array => {
    let [x, y, direction] = [0, 0, 0]
    for (const angle of angles) {
      direction += angle
      x += Math.cos(direction) / JOINTS
      y += Math.sin(direction) / JOINTS
    }
    return Float32Array.of(goalX - x, goalY - y, goalX, goalY, ...angles, ...speeds)
  }
  const box = (size: number, bound: number): Environment['actionSpace'] & { kind: 'box' } => ({
    kind: 'box',
    shape: [size],
    low: new Float32Array(size).fill(-bound),
    high: new Float32Array(size).fill(bound),
  })
  return {
    observationSpace: box(OBSERVED, Number.POSITIVE_INFINITY),
    actionSpace: box(JOINTS, 1),
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      steps = 0
      goalX = random() - 0.4
      goalY = 0.2 + 0.5 * random()
      angles.fill(0)
      speeds.fill(0)
      return { observation: look(), info: {} }
    },
    step(action) {
      let effort = 0
      for (const [i, torque] of (action as Float32Array).entries()) {
        speeds[i] = 0.5 * speeds[i]! + 0.5 * torque
        angles[i]! += 0.05 * speeds[i]!
        effort += torque * torque
      }
      const observation = look()
      const reward = -Math.hypot(observation[0]!, observation[1]!) - 0.05 * effort
      return { observation, reward, terminated: false, truncated: ++steps >= 50, info: {} }
    },
    close() {},
  }
}
