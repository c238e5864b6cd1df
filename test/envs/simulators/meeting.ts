/** An asynchronous environment that pays 2 if a second instance of its thread is in a step at the same time, and otherwise 1. */
import { setTimeout as sleep } from 'node:timers/promises'

let stepping = 0
let met = Promise.withResolvers<void>()

export function make() {
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: [0] }),
    async step() {
      if (++stepping === 2) met.resolve()
      // An instance that is stepped alone waits in vain.
      const isMet = await Promise.race([met.promise.then(() => true), sleep(5_000, false, { ref: false })])
      if (--stepping === 0) met = Promise.withResolvers()
      return { observation: [0], reward: isMet ? 2 : 1, terminated: false, truncated: false }
    },
  }
}
