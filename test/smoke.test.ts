/** One short run of each of the README's three uses. These are the only tests of the quick tier that start daemons. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from '../src/index.ts'
import { askDaemon } from '../src/platform/node/control.ts'
import { Coin } from './support/coins.ts'
import { TestDaemon } from './support/daemon.ts'
import { scratchFolder } from './support/scratch.ts'

/** For two cores with much else to do; a quiet machine needs a few seconds. */
const DEADLINE_MS = 90_000

test('three daemons with no flag gossip changes, survive the kill of their creator, learn, and agree', async (context) => {
  const first = TestDaemon.spawn(context, ['start', '--seed', '1', '--wait-for-peers', '2'])
  const listening = await first.event('listening', DEADLINE_MS)
  const joiners = [1, 2].map(() => TestDaemon.spawn(context, ['join', listening.addresses[0]!, '--wait-for-peers', '2']))
  for (const joiner of joiners) {
    const status = await joiner.status(
      DEADLINE_MS,
      ({ peers }) => peers.filter(({ mixes, connected }) => connected && mixes > 0).length === 2,
    )
    assert.deepEqual([status.algorithm, status.rule], ['ppo', 'changes'])
    const joined = await joiner.event('joined', DEADLINE_MS)
    const served = await first.event('served', DEADLINE_MS, ({ peer }) => peer === status.peer)
    assert.deepEqual([joined.from, joined.digest], [listening.peer, served.digest])
  }

  await first.kill()
  for (const joiner of joiners) {
    await joiner.event('mix', DEADLINE_MS, (mix) => mix.with !== listening.peer, joiner.events.length)
    // Random actions return 22.
    await joiner.status(DEADLINE_MS, ({ returnMean }) => returnMean !== null && returnMean > 100)
  }
  for (const { dataDir } of joiners) await askDaemon(dataDir, 'pause')
  for (const joiner of joiners) await joiner.event('mix', DEADLINE_MS, ({ distance }) => distance! < 1e-3, joiner.events.length)
  assert.deepEqual(await Promise.all(joiners.map((joiner) => joiner.terminate())), [0, 0])
})

test('--hosts starts a peer on this machine, averages with it, and stops it on Ctrl-C', async (context) => {
  const home = scratchFolder()
  const flags = ['--hosts', 'localhost', '--listen', '127.0.0.1:0', '--no-http', '--until', 'minutes=2']
  const launcher = TestDaemon.spawn(context, ['start', ...flags], { env: { HOME: home, USERPROFILE: home } })
  await launcher.event('mix', DEADLINE_MS)
  launcher.signal('SIGINT')
  assert.equal((await launcher.ended).code, 0)
  assert.equal(launcher.all('host').at(-1)?.state, 'stopped')
})

test('a simulated swarm that loses messages learns the best policy', async () => {
  const { policy } = await simulate({ env: Coin, envKwargs: { prize: 3 }, nodes: 3, steps: 600, seed: 7, loss: 0.1, cooperation: 'gossip' })
  assert.equal((await policy.evaluate({ episodes: 10 })).mean, 3)
})
