/** One small task with a camera, in every encoding, is learned by the defaults of PPO, SAC and DQN. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureIn } from '../../scripts/bench/small/measure.ts'
import { continuous, discrete, type Random, type SmallTask } from '../../scripts/bench/small/task.ts'
import { chance } from '../../scripts/bench/tasks/chance.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { ROOT } from '../support/tiers.ts'

const [SIDE, STEPS] = [12, 8]

interface Encoding {
  readonly shape: readonly number[]
  readonly high: number
  /** `frames` are the brightnesses from 0 to 1 of the last four frames, oldest first. */
  encode(frames: readonly number[][], random: Random): number[]
}

const bytes = (frame: readonly number[]) => frame.map((light) => Math.round(255 * light))
const thrice = (frame: readonly number[]) => [...frame, ...frame, ...frame]
const byPixel = (high: number, value: (light: number, random: Random) => number): Encoding => ({
  shape: [SIDE, SIDE],
  high,
  encode: (frames, random) => frames[3]!.map((light) => value(light, random)),
})

const ENCODINGS: Record<string, Encoding> = {
  bytes: { ...byPixel(255, (light) => Math.round(255 * light)), shape: [SIDE, SIDE, 1] },
  'black on white': byPixel(255, (light) => Math.round(255 - 255 * light)),
  'little contrast': byPixel(255, (light) => Math.round(120 + 20 * light)),
  floats: byPixel(1, (light) => light),
  '0 to 1 in a space of 0 to 255': byPixel(255, (light) => light),
  'millimetres with holes of 0': byPixel(65_535, (light, random) => (random() < 0.03 ? 0 : Math.round(4_000 - 1_500 * light))),
  'metres with holes of infinity': byPixel(Infinity, (light, random) => (random() < 0.03 ? Infinity : 4 - 1.5 * light)),
  'an alpha channel': {
    shape: [SIDE, SIDE, 4],
    high: 255,
    encode: (frames) => bytes(frames[3]!).flatMap((grey) => [grey, grey, grey, 255]),
  },
  'channels first': { shape: [3, SIDE, SIDE], high: 255, encode: (frames) => thrice(bytes(frames[3]!)) },
  'stacked by the environment': {
    shape: [4, SIDE, SIDE, 3],
    high: 255,
    encode: (frames) => frames.flatMap((frame) => bytes(frame).flatMap((grey) => [grey, grey, grey])),
  },
}

/** A stripe moves around a ring, and the action names its direction, which no single frame shows. */
function belt({ shape, high, encode }: Encoding, isContinuous: boolean): SmallTask {
  const make = () => {
    let random = chance(0)
    let [step, column, direction] = [0, 0, 0]
    let frames: number[][] = []
    const look = () => {
      const frame = Array.from({ length: SIDE * SIDE }, (_, i) => ((i - column + SIDE * SIDE) % SIDE < 3 ? 1 : 0.1 * random()))
      frames = step === 0 ? [frame, frame, frame, frame] : [...frames.slice(1), frame]
      return { observation: Float32Array.from(encode(frames, random)), info: {} }
    }
    return {
      observationSpace: { kind: 'box', shape, low: 0, high },
      actionSpace: isContinuous ? continuous(1) : discrete(2),
      reset({ seed }: { seed?: number } = {}) {
        if (seed !== undefined) random = chance(seed)
        ;[step, column, direction] = [0, Math.floor(SIDE * random()), random() < 0.5 ? -1 : 1]
        return look()
      },
      step(action: number | Float32Array) {
        const named = typeof action === 'number' ? 2 * action - 1 : action[0]!
        column += direction
        return { reward: (1 + named * direction) / 2, terminated: ++step === STEPS, truncated: false, ...look() }
      },
      close() {},
    } as unknown as Environment
  }
  return { make, thousands: 0, episodes: 40, reference: STEPS - 0.5 }
}

for (const [algo, steps] of Object.entries({ ppo: 6_000, dqn: 4_000, sac: 2_000 }))
  for (const [name, encoding] of Object.entries(ENCODINGS))
    test(`${algo} sees motion in ${name}`, async () => {
      const { figures } = await measureIn(ROOT, belt(encoding, algo === 'sac'), 1, steps, { algo })
      // Chance is 4. The first step of an episode is a guess, so the best return is 7.5.
      assert.ok(figures.greedy! > 6.5, `a return of ${figures.greedy}`)
    })
