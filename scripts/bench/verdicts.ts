/**
 * How often `learned` and `improving` are wrongly true, and how often they miss a small and a large gain, in per cent of 2,000 simulated
 * runs (test/support/verdicts.ts). Gains are in standard deviations of an episode's return.
 */
import { seededRandom } from '../../src/util/random.ts'
import { NOISES, type Noise, simulatedImproving, simulatedLearned } from '../../test/support/verdicts.ts'
import type { Run, Study } from './runner/study.ts'

const RUNS = 2_000

interface VerdictRun extends Run {
  readonly noise: Noise
  readonly gains: readonly [number, number]
  /** For `learned`: the episodes for which there is time. */
  readonly mostEpisodes?: number
  readonly memory?: number
}

export const study: Study<VerdictRun> = {
  setup: {},
  tasks: {
    learned: { mostEpisodes: 2_560, gains: [0.2, 1] },
    'learned-slow': { mostEpisodes: 40, gains: [0.2, 1] },
    improving: { gains: [2, 10] },
    'improving-jumping': { memory: 0, gains: [2, 10] },
    'improving-drifting': { memory: 0.9, gains: [2, 10] },
  },
  sides: Object.fromEntries(Object.keys(NOISES).map((noise) => [noise, { noise: noise as Noise }])),
  seeds: { first: 1, count: 1 },
  figure: { name: 'wronglyTrue', better: 'lower' },
  async measure({ seed, noise, gains, mostEpisodes, memory }) {
    const random = seededRandom(seed)
    const percentTrue = async (gain: number): Promise<number> => {
      let count = 0
      for (let run = 0; run < RUNS; run++)
        if (
          mostEpisodes ? await simulatedLearned(random, noise, gain, mostEpisodes) : simulatedImproving(random, noise, gain, memory ?? null)
        )
          count++
      return (100 * count) / RUNS
    }
    const [wronglyTrue, small, large] = [await percentTrue(0), await percentTrue(gains[0]), await percentTrue(gains[1])]
    return { figures: { wronglyTrue, missesSmall: 100 - small, missesLarge: 100 - large } }
  },
}
