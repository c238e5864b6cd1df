/** An environment that needs a server. Its calls throw while the folder in the variable AWAY has a file named `make`, `reset` or `step`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Environment } from '../../src/envs/contract/types.ts'

export const id = 'Test/Away-v0'

function call(name: string): void {
  if (existsSync(join(process.env.AWAY!, name))) throw new Error('the licence server does not answer')
}

export function make(): Environment {
  call('make')
  const observation = Float32Array.of(0, 0)
  let steps = 0
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 3 },
    reset() {
      call('reset')
      steps = 0
      return { observation, info: {} }
    },
    step(action) {
      call('step')
      return { observation, reward: Number(action), terminated: ++steps === 10, truncated: false, info: {} }
    },
    close() {},
  }
}
