/** Tasks that are seen only through a small camera. Their policy and critic share convolutions, which those of the other tasks do not. */

import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import type { BoxSpace } from '../../../src/envs/contract/types.ts'
import { chance } from '../tasks/chance.ts'
import { between, clip, continuous, discrete, episodic, type SmallTask } from './task.ts'

const SIDE = 32
const SHAPE = [SIDE, SIDE, 1]
const CAMERA: BoxSpace = { ...boxSpace(SHAPE, 0, 255), parts: [{ name: 'camera', kind: 'picture', shape: SHAPE }] }

const grain = chance(0)
const WALL = CAMERA.low.map(() => Math.round(between(grain, 100, 150)))

type Rectangle = readonly [left: number, top: number, width: number, height: number, brightness: number]

function picture(...rectangles: readonly Rectangle[]): Float32Array {
  const pixels = WALL.slice()
  for (const [left, top, width, height, brightness] of rectangles)
    for (let row = Math.round(top); row < Math.round(top) + height; row++)
      pixels.fill(brightness, row * SIDE + Math.round(left), row * SIDE + Math.round(left) + width)
  return pixels
}

const BALL = 4
const PADDLE = 8
const FALL_STEPS = 8

export const CAMERAS: Readonly<Record<string, SmallTask>> = {
  /** A ball falls straight down, and a paddle earns 1 for catching it. */
  Paddle: {
    ...{ thousands: 24, episodes: 64, maxEpisodeSteps: FALL_STEPS + 1, reference: 1 },
    make: episodic(CAMERA, discrete(3), (random) => {
      const ball = between(random, 0, SIDE - BALL)
      let [paddle, fallen] = [(SIDE - PADDLE) / 2, 0]
      return {
        look: () => picture([ball, 3 * fallen, BALL, BALL, 255], [paddle, SIDE - 3, PADDLE, 3, 0]),
        act(action, step) {
          paddle = clip(paddle + 3 * (action - 1), 0, SIDE - PADDLE)
          fallen = step
          return Number(step === FALL_STEPS && Math.abs(ball + BALL / 2 - paddle - PADDLE / 2) <= PADDLE / 2)
        },
        isOver: (step) => step === FALL_STEPS,
      }
    }),
  },
  /** A camera pans and tilts to keep a drifting light in the middle of its image. Each step costs the light's distance from there. */
  Tracking: {
    ...{ thousands: 24, episodes: 32, maxEpisodeSteps: 25, reference: -3 },
    make: episodic(CAMERA, continuous(2), (random) => {
      let light = [between(random, -1, 1), between(random, -1, 1)]
      const pixelOf = (place: number): number => ((place + 1) * (SIDE - BALL)) / 2
      return {
        look: () => picture([pixelOf(light[0]!), pixelOf(light[1]!), BALL, BALL, 255]),
        act(_, __, turns) {
          light = light.map((place, i) => clip(place - 0.25 * clip(turns[i]!) + between(random, -0.1, 0.1)))
          return -Math.hypot(...light)
        },
      }
    }),
  },
}
