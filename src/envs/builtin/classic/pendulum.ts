/**
 * Pendulum-v1 as in Gymnasium: swing a pendulum up and hold it there with a torque of at most 2. The reward is -(angle^2 + 0.1 speed^2 +
 * 0.001 torque^2), from the state before the step. Episodes never terminate. The arithmetic is float64, except for the torque and the terms
 * that depend only on the torque, which are float32.
 */
import { cos, sin } from '../../../util/maths.ts'
import type { Picture } from '../../contract/picture.ts'
import { boxSpace } from '../../contract/spaces.ts'
import type { Space } from '../../contract/types.ts'
import { ClassicRows } from './classic-rows.ts'

const SPEED_LIMIT = 8
const TORQUE_LIMIT = 2
const TAU = 0.05
/** The coefficient of gravity in the angular acceleration: 3 g / (2 l) with g = 10 and l = 1. */
const PULL = 15
/** The coefficient of the torque in the angular acceleration: 3 / (m l^2) with m = l = 1. */
const LEVER = 3
const TWO_PI = 2 * Math.PI
const f32 = Math.fround
/** 2 pi is split into its first 24 bits and the rest, so that the product of each part with a number of turns is exact. */
const TWO_PI_HIGH = f32(TWO_PI)
const TWO_PI_LOW = TWO_PI - TWO_PI_HIGH
const TORQUE_COST = f32(0.001)

/** State: angle from upright (not wrapped), angular velocity. */
export class PendulumRows extends ClassicRows {
  readonly observationSpace = boxSpace([3], [-1, -1, -SPEED_LIMIT], [1, 1, SPEED_LIMIT])
  readonly actionSpace: Space = boxSpace([1], -TORQUE_LIMIT, TORQUE_LIMIT)
  readonly #rewards: Float64Array
  /** [count, 2] Each row's last observed angle and its sine, cached because the next step needs that sine again. */
  readonly #observed: Float64Array

  constructor(count: number) {
    super(count, 2)
    this.#rewards = new Float64Array(count)
    this.#observed = new Float64Array(count * 2)
  }

  begin(row: number): void {
    this.state[row * 2] = this.streams.uniform(row, -Math.PI, Math.PI)
    this.state[row * 2 + 1] = this.streams.uniform(row, -1, 1)
  }

  observe(row: number, out: Float32Array, at: number): void {
    const angle = this.state[row * 2]!
    out[at] = cos(angle)
    this.#observed[row * 2] = angle
    out[at + 1] = this.#observed[row * 2 + 1] = sin(angle)
    out[at + 2] = this.state[row * 2 + 1]!
  }

  step(actions: Int32Array | Float32Array, observations: Float32Array, rewards: Float32Array, terminated: Uint8Array): void {
    const { state, count } = this
    for (let row = 0, at = 0; row < count; row++, at += 2) {
      const angle = state[at]!
      const speed = state[at + 1]!
      const torque = Math.max(-TORQUE_LIMIT, Math.min(TORQUE_LIMIT, actions[row]!))
      // Computes (angle + pi) modulo 2 pi. This is as exact as the operator `%`, and faster.
      const turns = Math.trunc((angle + Math.PI) / TWO_PI)
      const turned = angle + Math.PI - turns * TWO_PI_HIGH - turns * TWO_PI_LOW
      const wrapped = (turned < 0 ? turned + TWO_PI : turned) - Math.PI
      rewards[row] = this.#rewards[row] = -(wrapped * wrapped + 0.1 * (speed * speed) + f32(TORQUE_COST * f32(torque * torque)))
      const sine = angle === this.#observed[at] ? this.#observed[at + 1]! : sin(angle)
      let faster = speed + (PULL * sine + f32(LEVER * torque)) * TAU
      if (faster > SPEED_LIMIT) faster = SPEED_LIMIT
      else if (faster < -SPEED_LIMIT) faster = -SPEED_LIMIT
      state[at] = angle + faster * TAU
      state[at + 1] = faster
      this.observe(row, observations, row * 3)
      terminated[row] = 0
    }
  }

  reward(row: number): number {
    return this.#rewards[row]!
  }

  render(row: number): Picture {
    const angle = this.state[row * 2]!
    return {
      left: -1.2,
      right: 1.2,
      bottom: -1.2,
      top: 1.2,
      background: 0xffffff,
      shapes: [
        {
          kind: 'line',
          points: [
            [0, 0],
            [sin(angle), cos(angle)],
          ],
          width: 0.2,
          colour: 0xcc4d4d,
        },
        { kind: 'circle', x: 0, y: 0, radius: 0.05, colour: 0x000000 },
      ],
    }
  }
}
