/** Noisy colour images of 40 x 40 bytes: the action names the quarter that holds a red spot. Best: 20 an episode, random: 5. */
import type { Environment } from '../../../src/envs/types.ts'
import { chance } from './chance.ts'

export const maxEpisodeSteps = 20

const SIDE = 40
const SPOT = 5
const SIZE = SIDE * SIDE * 3

export function make(): Environment {
  let random = chance(0)
  let quarter = 0
  const below = (count: number) => Math.floor(count * random())
  const look = () => {
    quarter = below(4)
    const image = new Float32Array(SIZE)
    for (let i = 0; i < SIZE; i++) image[i] = below(64)
    const [top, left] = [quarter >> 1, quarter & 1].map((half) => (half * SIDE) / 2 + below(SIDE / 2 - SPOT))
    for (let y = 0; y < SPOT; y++) for (let x = 0; x < SPOT; x++) image[3 * ((top! + y) * SIDE + left! + x)] = 255
    return image
  }
  return {
    observationSpace: { kind: 'box', shape: [SIDE, SIDE, 3], low: new Float32Array(SIZE), high: new Float32Array(SIZE).fill(255) },
    actionSpace: { kind: 'discrete', n: 4 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = chance(seed)
      return { observation: look(), info: {} }
    },
    step: (action) => ({ reward: Number(action === quarter), observation: look(), terminated: false, truncated: false, info: {} }),
    close() {},
  }
}
