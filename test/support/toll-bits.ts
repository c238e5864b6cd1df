/** Bit flipping with a toll that `computeReward` reads from the info. `lateToll`: one that it omits, charged after an instance's first 50 steps. */
import assert from 'node:assert/strict'
import { make as makeBits } from './bits.ts'

/** More than the check at the start of a run makes. */
const TRAINING_STEPS = 50

export function make({ lateToll = 0 }: { lateToll?: number }) {
  const bits = makeBits({})
  let steps = 0
  return {
    ...bits,
    step(action: number) {
      const result = bits.step(action)
      const omitted = ++steps > TRAINING_STEPS && action === 0 ? lateToll : 0
      return { ...result, reward: result.reward - action / 16 - omitted, info: { toll: action / 16 } }
    },
    computeReward(achieved: Uint8Array, desired: Uint8Array, { toll }: { toll: number }) {
      assert.ok(steps <= TRAINING_STEPS && toll >= 0)
      return bits.computeReward(achieved, desired) - toll
    },
  }
}
