/** The steps after which `--until plateau` ends an easy task, alone and beside a safety limit. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scratchFolder } from '../../test/support/scratch.ts'
import { BUILT, inCheckout, wordsOf } from './measures/command.ts'
import type { Run, Study } from './runner/study.ts'

export const study: Study<Run<'env' | 'flags'>> = {
  setup: { env: join(import.meta.dirname, 'tasks/sign.ts'), flags: { cores: '1' } },
  sides: {
    alone: { flags: { until: 'plateau' } },
    steps: { flags: { until: 'plateau,steps=5M' } },
    hours: { flags: { until: 'plateau,minutes=480' } },
  },
  seeds: { first: 1, count: 5 },
  figure: { name: 'steps', better: 'lower' },
  isLight: true,
  async measure({ env, seed, flags }) {
    const words = wordsOf({ env, seed: String(seed), 'data-dir': scratchFolder(), ...flags })
    const { stdout } = await promisify(execFile)(process.execPath, [inCheckout(BUILT), 'start', '--json', ...words])
    const events = stdout.trimEnd().split('\n')
    const { steps, mean } = events.map((line) => JSON.parse(line)).find(({ event }) => event === 'summary')
    return { figures: { steps, return: mean } }
  },
}
