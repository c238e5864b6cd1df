/** Two digits are shown, and one of four actions is right for each pair. A policy that stops exploring too soon stays far below the best return, 20. */
import type { Environment } from '../../../src/index.ts'

const DIGITS = 7
const ACTIONS = 4

export const maxEpisodeSteps = 20

export function make(): Environment {
  let state = 1
  let [a, b] = [0, 0]
  const digit = () => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0
    return Math.floor((DIGITS * state) / 2 ** 32)
  }
  const look = () => {
    ;[a, b] = [digit(), digit()]
    return Float32Array.from({ length: 2 * DIGITS }, (_, i) => (i === a || i === DIGITS + b ? 1 : 0))
  }
  const all = (value: number) => new Float32Array(2 * DIGITS).fill(value)
  return {
    observationSpace: { kind: 'box', shape: [2 * DIGITS], low: all(0), high: all(1) },
    actionSpace: { kind: 'discrete', n: ACTIONS },
    reset({ seed } = {}) {
      if (seed !== undefined) state = seed + 1
      return { observation: look(), info: {} }
    },
    step(action) {
      const reward = action === (a * a + a * b + 2 * b + ((a + b) % 3)) % ACTIONS ? 1 : 0
      return { observation: look(), reward, terminated: false, truncated: false, info: {} }
    },
    close: () => undefined,
  }
}
