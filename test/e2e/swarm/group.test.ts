/** A group of real daemons whose environments step in Python workers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withoutGymnasium } from '../../envs/bridge/support.ts'
import { TestDaemon } from '../../support/daemon.ts'

const DEADLINE_MS = 90_000

test('members collect ahead during their all-reduces, and keep the same state', { skip: withoutGymnasium() }, async (context) => {
  const spawn = (...args: string[]) =>
    TestDaemon.spawn(context, [...args, '--env', 'gym:Pendulum-v1', '--no-http', '--set', 'env.processes=1'], { stepsPerSecond: 100 })
  const sizes = ['environments=1', 'rolloutLength=128', 'batchSize=128', 'epochs=1', 'layers=8', 'policyLag=1'].flatMap((each) => [
    '--set',
    each,
  ])
  const creator = spawn('start', '--algo', 'ppo', '--preset', 'modern', ...sizes)
  const daemons = [creator, spawn('join', (await creator.event('listening', DEADLINE_MS)).addresses[0]!)]
  for (const daemon of daemons) {
    const { counters } = await daemon.status(DEADLINE_MS, ({ counters }) => counters.groupIterations! >= 8 && counters.groupAheadMs! > 0)
    // A member needs a copy when it joins, and again only if an overloaded machine made it miss a deadline.
    assert.ok(counters.groupCopies! <= 1 + counters.groupMissed!, JSON.stringify(counters))
  }
  for (const daemon of daemons) assert.equal(await daemon.terminate(), 0)
})

test('members step asynchronous environments during their all-reduces', async (context) => {
  const options = { env: { BENCH_STEP_MS: '20' }, stepsPerSecond: null }
  const spawn = (...args: string[]) =>
    TestDaemon.spawn(context, [...args, '--env', 'scripts/bench/tasks/waiting-arm.ts', '--no-http', '--eval-every', '0'], options)
  const creator = spawn('start', ...['n_envs=2', 'n_steps=32', 'layers=8', 'policyLag=1'].flatMap((each) => ['--set', each]))
  const daemons = [creator, spawn('join', (await creator.event('listening', DEADLINE_MS)).addresses[0]!)]
  for (const daemon of daemons) {
    const { counters } = await daemon.status(DEADLINE_MS, ({ counters }) => counters.groupIterations! >= 4 && counters.groupAheadMs! > 0)
    assert.ok(counters.groupCopies! <= 1 + counters.groupMissed!, JSON.stringify(counters))
  }
  for (const daemon of daemons) assert.equal(await daemon.terminate(), 0)
})
