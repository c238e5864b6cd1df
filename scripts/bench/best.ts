/**
 * The best policy of a real run beside its last one, on the same 1,000 fresh episodes of tasks/noisy.ts. `errors` is the best one's gain in
 * standard errors, and 0 if the two play alike.
 */
import { errorOf, sampleOf } from '../../src/peer/evaluating/verdict.ts'
import { scratchFolder } from '../../test/support/scratch.ts'
import { grapevine, inCheckout, wordsOf } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'

const FRESH_SEED = 1_000_000

export const study: Study<Run<'steps' | 'evalEvery' | 'episodes' | 'flags'>> = {
  setup: {
    steps: 16_000,
    evalEvery: 250,
    episodes: 1_000,
    flags: { cores: '1', 'set.environments': '8', 'set.maxStepsPerSecond': '4000' },
  },
  tasks: Object.fromEntries(['normal', 'gamble', 'jackpot', 'ruin', 'collapse'].map((kind) => [kind, { flags: { 'set.env.kind': kind } }])),
  seeds: { first: 1, count: 10 },
  figure: { name: 'best', better: 'higher' },
  async measure({ steps, evalEvery, episodes, flags, seed }) {
    const [folder, env] = [scratchFolder(), `--env=${inCheckout('scripts/bench/tasks/noisy.ts')}`]
    const training = [`--seed=${seed}`, `--until=steps=${steps}`, `--eval-every=${evalEvery}`, ...wordsOf(flags)]
    const events = grapevine('start', env, `--data-dir=${folder}`, '--listen=127.0.0.1:0', '--no-http', ...training)
    const returnsOf = (of: string): number[] =>
      grapevine('eval', folder, env, `--of=${of}`, '--deterministic', `--episodes=${episodes}`, `--seed=${FRESH_SEED}`)[0].returns
    const [best, last] = [returnsOf('best'), returnsOf('self')]
    const gain = sampleOf(best.map((value, i) => value - last[i]!))
    const evaluations = events.filter(({ event }) => event === 'evaluation').length
    return {
      figures: { best: sampleOf(best).mean, last: sampleOf(last).mean, errors: gain.mean && gain.mean / errorOf(gain), evaluations },
    }
  },
}
