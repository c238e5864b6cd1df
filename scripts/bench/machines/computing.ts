/** An environment each step of which keeps a core busy for 2 ms of CPU time. */

const STEP_MS = 2

/** A longer gap between two looks at the clock means that the thread had no core. */
const GAP_MS = 0.05

function compute(): void {
  for (let busyMs = 0, lastMs = performance.now(); busyMs < STEP_MS;) {
    const nowMs = performance.now()
    busyMs += Math.min(GAP_MS, nowMs - lastMs)
    lastMs = nowMs
  }
}

export const maxEpisodeSteps = 100

export function make() {
  const observation = new Float32Array(4)
  return {
    observationSpace: { kind: 'box', shape: [4], low: -1, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation, info: {} }),
    step(action: number) {
      compute()
      return { observation, reward: action, terminated: false, truncated: false, info: {} }
    },
  }
}
