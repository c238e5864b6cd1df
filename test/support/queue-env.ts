/** A queue that gains a job in each step, up to `most`. Choosing the first job pays 1. */
import type { DeclaredSpace } from '../../src/envs/contract/declared.ts'

export const maxEpisodeSteps = 300

export function make({ most = 20, every = 1 }: { readonly most?: number; readonly every?: number } = {}) {
  let steps = 0
  const jobs = () => Array.from({ length: Math.min(most, Math.floor(steps / every)) }, (_, i) => [i + 1, 2])
  return {
    observationSpace: { kind: 'sequence', space: { kind: 'box', shape: [2], low: 1, high: 1000 } } satisfies DeclaredSpace,
    actionSpace: { kind: 'discrete', n: 3 } satisfies DeclaredSpace,
    reset() {
      steps = 0
      return { observation: jobs() }
    },
    step(action: number) {
      steps++
      return { observation: jobs(), reward: Number(action === 0), terminated: false, truncated: false }
    },
  }
}
