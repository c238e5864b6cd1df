/** An environment each step of which keeps a core busy for 2 ms of CPU time. */
import { threadCpuMs } from '../../../src/platform/node/threads/thread-cpu.ts'

const STEP_MS = 2

export const maxEpisodeSteps = 100

export function make() {
  const observation = new Float32Array(4)
  const busyMs = () => threadCpuMs() ?? performance.now()
  return {
    observationSpace: { kind: 'box', shape: [4], low: -1, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation, info: {} }),
    step(action: number) {
      for (const endMs = busyMs() + STEP_MS; busyMs() < endMs; );
      return { observation, reward: action, terminated: false, truncated: false, info: {} }
    },
  }
}
