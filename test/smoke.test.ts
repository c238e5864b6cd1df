/** One short run of each of the README's three uses. These are the only tests of the quick tier that start daemons. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from '../src/index.ts'
import { Coin } from './support/coins.ts'
import { TestDaemon } from './support/daemon.ts'
import { scratchFolder } from './support/scratch.ts'

/** For two cores with much else to do; a quiet machine needs a few seconds. */
const DEADLINE_MS = 90_000

test("a second daemon starts from the first one's weights, both average, and both exit with code 0", async (context) => {
  const first = TestDaemon.spawn(context, ['start', '--seed', '1'])
  const listening = await first.event('listening', DEADLINE_MS)
  const second = TestDaemon.spawn(context, ['join', listening.addresses[0]!])
  const { peer } = await second.event('listening', DEADLINE_MS)
  const joined = await second.event('joined', DEADLINE_MS)
  const served = await first.event('served', DEADLINE_MS, (event) => event.peer === peer)
  assert.deepEqual([joined.from, joined.digest], [listening.peer, served.digest])

  await first.event('mix', DEADLINE_MS, (mix) => mix.with === peer)
  await second.event('mix', DEADLINE_MS, (mix) => mix.with === listening.peer)
  assert.deepEqual(await Promise.all([first.terminate(), second.terminate()]), [0, 0])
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
