/** A cart must drive under a ball within 16 steps. Its observation is made of the sensors that a test names. */
import type { Environment } from '../../src/envs/contract/types.ts'
import { seededRandom } from '../../src/util/random.ts'

const SIDE = 16
const STEPS = 16

interface World {
  readonly ball: number
  readonly floor: readonly number[]
  /** Where three things that do not matter begin. */
  readonly things: readonly number[]
  cart: number
  speed: number
  step: number
  random(): number
}

/** An image of round spots on `floor`. Positions are within -1 and 1. */
function drawn(spots: readonly (readonly [x: number, y: number])[], floor: readonly number[] = []): Uint8Array {
  const centres = spots.map((spot) => spot.map((place) => ((place + 1) / 2) * (SIDE - 1)))
  const image = new Uint8Array(SIDE * SIDE)
  for (let i = 0; i < image.length; i++) {
    let light = 0
    for (const centre of centres)
      light += Math.max(0, 1 - (((i % SIDE) - centre[0]!) ** 2 + (Math.floor(i / SIDE) - centre[1]!) ** 2) / 6) ** 2
    image[i] = Math.min(255, 55 + 150 * light + 25 * (floor[i] ?? 0))
  }
  return image
}

const both = ({ ball, cart }: World): [number, number][] => [
  [ball, -0.4],
  [cart, 0.4],
]
const vector = (size: number) => ({ kind: 'box', shape: [size], low: -Infinity, high: Infinity }) as const
const IMAGE = { kind: 'box', shape: [SIDE, SIDE, 1], low: 0, high: 255, dtype: 'uint8' } as const

/** Each sensor's space, and what it reads. */
const SENSORS = {
  readings: [vector(3), ({ cart, speed, ball }: World) => [cart, speed, ball]],
  position: [vector(1), ({ cart }: World) => [cart]],
  uselessReadings: [vector(8), ({ random }: World) => Array.from({ length: 8 }, random)],
  camera: [IMAGE, (world: World) => drawn(both(world))],
  /** The floor has another pattern in every episode. */
  cameraOverFloor: [IMAGE, (world: World) => drawn(both(world), world.floor)],
  /** Only the place in the image says where the ball is. */
  ballCamera: [IMAGE, ({ ball }: World) => drawn([[ball, -0.4]])],
  noise: [IMAGE, ({ random }: World) => Uint8Array.from({ length: SIDE * SIDE }, () => 128 + 127 * random())],
  scene: [
    IMAGE,
    ({ things, step }: World) => drawn(things.map((start) => [Math.sin(3 * start + step / 10), Math.cos(7 * start - step / 14)])),
  ],
} as const
export type Sensor = keyof typeof SENSORS

export function sensorCart(sensors: readonly Sensor[], isDiscrete = false): Environment {
  let source = seededRandom(0)
  const random = () => 2 * source.uniform() - 1
  const draws = (length: number) => Array.from({ length }, random)
  let world: World
  const look = () => Object.fromEntries(sensors.map((name) => [name, SENSORS[name][1](world)]))
  const environment = {
    observationSpace: { kind: 'dict', spaces: Object.fromEntries(sensors.map((name) => [name, SENSORS[name][0]])) },
    actionSpace: isDiscrete ? { kind: 'discrete', n: 3 } : { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) },
    reset({ seed }: { readonly seed?: number } = {}) {
      if (seed !== undefined) source = seededRandom(seed)
      world = { ball: 0.7 * random(), cart: 0.3 * random(), floor: draws(SIDE * SIDE), things: draws(3), speed: 0, step: 0, random }
      return { observation: look(), info: {} }
    },
    step(action: number | Float32Array) {
      const within = (value: number) => Math.max(-1, Math.min(1, value))
      world.speed += 0.5 * ((typeof action === 'number' ? action - 1 : within(action[0]!)) - world.speed)
      world.cart = within(world.cart + 0.15 * world.speed)
      const terminated = ++world.step === STEPS
      return { observation: look(), reward: -Math.abs(world.cart - world.ball), terminated, truncated: false, info: {} }
    },
    close() {},
  }
  // The registry flattens a Dict, which the type of a flat environment does not say.
  return environment as unknown as Environment
}
