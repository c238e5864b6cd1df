/**
 * `npm run bench -- join`: milliseconds from the command `join` to its first averaging step, for the built package (`npm run build` first) and the
 * last release's. Each joins a default run of its own version on loopback. The run's creator is paced, since it would be on another machine.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { installed, RELEASES } from '../../test/release/released.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { ROOT } from '../../test/support/tiers.ts'
import { peakMegabytes } from './measures/memory.ts'
import type { Run, Study } from './runner/study.ts'

const DEADLINE_MS = 60_000
/** By then the creator has compiled its learner, and leaves the cores to the joiner. */
const SETTLED_MS = 2_000
/** Daemons are killed when the run's process exits. */
const context = { after() {} }

export const study: Study<Run & { readonly released: boolean }> = {
  setup: {},
  sides: { release: { released: true }, grapevine: { released: false } },
  seeds: { first: 1, count: 15 },
  figure: { name: 'milliseconds', better: 'lower' },
  async measure({ released, seed }) {
    const launcher = released ? installed(RELEASES.at(-1)!).launcher : join(ROOT, 'dist/lib/cli/grapevine.cjs')
    const creator = TestDaemon.spawn(context, ['start', '--seed', String(seed)], { launcher })
    const { addresses } = await creator.event('listening', DEADLINE_MS)
    await sleep(SETTLED_MS)
    const startMs = performance.now()
    const joiner = TestDaemon.spawn(context, ['join', addresses[0]!], { launcher, stepsPerSecond: null })
    const until = (event: 'joined' | 'mix') => joiner.event(event, DEADLINE_MS).then(() => performance.now() - startMs)
    return { figures: { joinedMs: await until('joined'), milliseconds: await until('mix'), megabytes: peakMegabytes(joiner.pid) } }
  },
}
