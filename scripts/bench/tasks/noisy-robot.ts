/**
 * A robot on a sloping floor drives to a goal and stays there. Each episode draws its mass, its friction and the slope. It senses its
 * position and velocity with noise, and the part `state` has their true values and those parameters, unless the option `state` is false.
 * Each of its 50 steps costs the distance and a little for the forces.
 */
import { chance } from './chance.ts'

export const id = 'NoisyRobot-v0'

const SECONDS = 0.1
const MOST_FORCE = 4
/** The standard deviations of the sensors' noise. The robot starts up to 1 from its goal on each axis. */
const NOISE = { position: 0.2, velocity: 0.4 }

const numbers = (size: number) => ({ kind: 'box', shape: [size], low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY }) as const

export function make({ state = true }: { readonly state?: unknown } = {}) {
  let random = chance(0)
  let [steps, mass, friction] = [0, 1, 0]
  const [position, velocity, slope] = [new Float64Array(2), new Float64Array(2), new Float64Array(2)]
  const between = (low: number, high: number): number => low + (high - low) * random()
  const noisy = (values: Float64Array, deviation: number): Float64Array =>
    values.map((value) => value + deviation * Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random()))
  const look = () => ({
    sensors: [...noisy(position, NOISE.position), ...noisy(velocity, NOISE.velocity)],
    ...(state !== false && { state: [...position, ...velocity, ...slope, mass, friction] }),
  })
  return {
    observationSpace: { kind: 'dict', spaces: { sensors: numbers(4), ...(state !== false && { state: numbers(8) }) } } as const,
    actionSpace: { kind: 'box', shape: [2], low: -1, high: 1 } as const,
    reset({ seed }: { readonly seed?: number } = {}) {
      if (seed !== undefined) random = chance(seed)
      steps = 0
      mass = between(0.5, 2)
      friction = between(0.2, 1.5)
      for (const axis of [0, 1]) {
        position[axis] = between(-1, 1)
        velocity[axis] = 0
        slope[axis] = between(-1, 1)
      }
      return { observation: look() }
    },
    step(action: Float32Array) {
      for (const [axis, force] of action.entries()) {
        velocity[axis]! += SECONDS * ((MOST_FORCE * force) / mass + slope[axis]! - friction * velocity[axis]!)
        position[axis]! += SECONDS * velocity[axis]!
      }
      const reward = -Math.hypot(...position) - 0.05 * Math.hypot(...action) ** 2
      return { observation: look(), reward, terminated: false, truncated: ++steps >= 50 }
    },
  }
}
