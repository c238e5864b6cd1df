/**
 * An environment that fails as its action says, like fragile.py. It observes the step of its episode and the last digits of its seed, and
 * an episode has four steps. While `folder` has a file `away`, every call throws. Each instance notes in `folder/log` that it was made and
 * closed.
 */
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'

export const ACTIONS = { go: 0, throw: 1, nan: 2, exit: 3, hang: 4, throwInReset: 5 }

export function make({ folder, closeMs = 0 }: { folder: string; closeMs?: number }) {
  const pause = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  const call = () => {
    if (existsSync(join(folder, 'away'))) throw new Error('no licence')
  }
  call()
  appendFileSync(join(folder, 'log'), 'made\n')
  let [at, tag, isSpoiled] = [0, 0, false]
  return {
    observationSpace: { kind: 'box', shape: [2], low: 0, high: 1_000_000 },
    actionSpace: { kind: 'discrete', n: 6 },
    reset({ seed }: { seed?: number }) {
      call()
      if (isSpoiled) throw new Error('no start')
      at = 0
      tag = (seed ?? tag) % 1_000_000
      return { observation: [at, tag] }
    },
    step(action: number) {
      call()
      if (action === ACTIONS.throw) throw new Error('the door is stuck')
      if (action === ACTIONS.exit) process.exit(3)
      if (action === ACTIONS.hang) pause(Number.POSITIVE_INFINITY)
      isSpoiled = action === ACTIONS.throwInReset
      const observation = [++at, action === ACTIONS.nan ? Number.NaN : tag]
      return { observation, reward: 1, terminated: at === 4 || isSpoiled, truncated: false }
    },
    close() {
      pause(closeMs)
      appendFileSync(join(folder, 'log'), 'closed\n')
    },
  }
}
