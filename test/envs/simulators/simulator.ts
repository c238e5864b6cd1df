/** A module whose instances each start a simulator and note their lives in `log`; `name` is written there too, and `forgets` leaves the simulator running. */
import { spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { parseArgs } from 'node:util'

// Throws where it sees arguments that it does not know.
parseArgs({ options: { level: { type: 'string' } } })

const pause = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

export function make({ log = '', name = '', closeMs = 0, stepMs = 0, forgets = false }) {
  const game = spawn('sleep', ['100'], { stdio: 'ignore', detached: true, env: { PATH: process.env.PATH } })
  game.unref()
  appendFileSync(log, `made ${game.pid} ${name}\n`)
  let steps = 0
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      steps = 0
      return { observation: [0] }
    },
    step(action: number) {
      pause(stepMs)
      return { observation: [++steps / 10], reward: action, terminated: steps === 10, truncated: false }
    },
    close() {
      pause(closeMs)
      if (!forgets) game.kill('SIGKILL')
      appendFileSync(log, `closed ${game.pid} ${name}\n`)
    },
  }
}
