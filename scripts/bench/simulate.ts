/**
 * Seconds of `simulate --nodes 64 --rounds 1000 --period 1 --env CartPole-v1 --algo a2c --strategy pairwise`, for the built package (`npm run build`
 * first) and the last release's. `digest` is the first 32 bits of the replicas' digest: it is equal in the runs' lines where both did the same work.
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { SimulationSummary } from '../../src/sim/simulate.ts'
import { installed, RELEASES } from '../../test/release/released.ts'
import { ROOT } from '../../test/support/tiers.ts'
import { wordsOf } from './measures/command.ts'
import { mean } from './runner/statistics.ts'
import type { Run, Study } from './runner/study.ts'

/** Makes the command end its error output with what it has used. */
const REPORT_USAGE = 'data:text/javascript,process.on("exit", () => console.error(JSON.stringify(process.resourceUsage())))'

export const study: Study<Run<'flags'> & { readonly released: boolean }> = {
  setup: { flags: { nodes: '64', rounds: '1000', period: '1', env: 'CartPole-v1', algo: 'a2c', strategy: 'pairwise' } },
  sides: { release: { released: true }, grapevine: { released: false } },
  seeds: { first: 1, count: 2 },
  figure: { name: 'seconds', better: 'lower' },
  async measure({ released, flags, seed }) {
    const launcher = released ? installed(RELEASES.at(-1)!).launcher : join(ROOT, 'dist/lib/cli/grapevine.cjs')
    const words = ['--import', REPORT_USAGE, launcher, 'simulate', ...wordsOf(flags), `--seed=${seed}`, '--json']
    const startMs = performance.now()
    const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { maxBuffer: Infinity })
    const seconds = (performance.now() - startMs) / 1_000
    const { returns, digest } = lastLine<SimulationSummary>(stdout)
    const { userCPUTime, systemCPUTime, maxRSS } = lastLine<NodeJS.ResourceUsage>(stderr)
    return {
      figures: {
        seconds,
        cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
        finalReturn: mean(returns.filter((value) => value !== null)),
        megabytes: maxRSS / 1_024,
        digest: Number.parseInt(digest.slice(0, 8), 16),
      },
    }
  },
}

function lastLine<Value>(text: string): Value {
  return JSON.parse(text.trimEnd().split('\n').at(-1)!)
}
