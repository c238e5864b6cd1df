/** Every released package averages with this tree, and its runs resume here. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { TestDaemon } from '../support/daemon.ts'
import { installed, RELEASES } from './released.ts'

const DEADLINE_MS = 60_000

for (const release of RELEASES) {
  test(`a peer of ${release} joins a run of this version and the other way round, and both average`, async (context) => {
    const { launcher } = installed(release)
    // A fast founder would take the processor from the peer that is starting.
    const now = { stepsPerSecond: 500 }
    const before = { ...now, launcher }
    for (const [theirs, ours] of [
      [before, now],
      [now, before],
    ]) {
      const founder = TestDaemon.spawn(context, ['start', '--env', 'CartPole-v1', '--no-http'], theirs)
      const { addresses, run } = await founder.event('listening', DEADLINE_MS)
      const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, '--no-http'], ours)
      assert.equal((await joiner.event('listening', DEADLINE_MS)).run, run)
      await Promise.all([founder.event('mix', DEADLINE_MS), joiner.event('mix', DEADLINE_MS)])
      await Promise.all([founder.terminate(), joiner.terminate()])
    }
  })

  test(`a run of ${release} resumes whose manifest has options of one machine`, {
    skip: withoutGymnasium(),
  }, async (context) => {
    const { folder, launcher } = installed(release)
    const dataDir = join(folder, 'run')
    const options = ['env.python=python3', 'env.processes=2', 'env.stepTimeoutMs=60000'].flatMap((option) => ['--set', option])
    const first = ['start', '--env', 'gym:CartPole-v1', '--no-http', ...options, '--until', 'steps=500']
    const founder = TestDaemon.spawn(context, first, { launcher, dataDir })
    const { run } = await founder.event('listening', DEADLINE_MS)
    assert.equal((await founder.ended).code, 0)
    const resumed = TestDaemon.spawn(context, ['start', '--resume', '--no-http', '--until', 'steps=1000'], { dataDir })
    assert.equal((await resumed.event('listening', DEADLINE_MS)).run, run)
    assert.equal((await resumed.ended).code, 0)
  })
}
