/** Two real daemons on loopback share what they experience, and nothing else. Every step waits for an event, or asks a daemon how it stands. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../cli/fake.ts'
import { TestDaemon } from '../support/daemon.ts'
import { scratchFolder } from '../support/scratch.ts'

// For two cores with much else to do; a quiet machine needs a tenth.
const START_DEADLINE_MS = 60_000
const SHARE_DEADLINE_MS = 90_000

test('two daemons with Ape-X learn from each other without averaging', async (context) => {
  const flags = ['--algo', 'apex', '--strategy', 'none', '--share-experience', '0.2', '--seed', '1', '--set', 'minPeriodMs=20', '--no-http']
  const pace = { stepsPerSecond: 1_000 }
  const founder = TestDaemon.spawn(context, ['start', ...flags], pace)
  const [address] = (await founder.event('listening', START_DEADLINE_MS)).addresses
  const joiner = TestDaemon.spawn(context, ['join', address!, '--set', 'minPeriodMs=20', '--no-http'], pace)
  await joiner.event('joined', START_DEADLINE_MS)
  for (const daemon of [founder, joiner]) {
    const { counters, strategy } = await daemon.status(
      SHARE_DEADLINE_MS,
      ({ counters: { experienceIn = 0, experienceOut = 0 } }) => experienceIn >= 128 && experienceOut >= 128,
    )
    assert.equal(strategy, 'none')
    assert.equal(counters.experienceRefused, 0)
    assert.ok(!Object.keys(counters).some((name) => name.startsWith('refused_')))
    assert.equal(daemon.all('mix').length, 0)
  }
  assert.deepEqual(await Promise.all([joiner.terminate(), founder.terminate()]), [0, 0])
})

test('two daemons with Ape-X share their replay, keep a stranger out, and say what a third would bring', async (context) => {
  const folder = scratchFolder()
  const key = ['--swarm-key', join(folder, 'swarm.key')]
  await said(['keygen', key[1]!])
  const rollouts = ['environments=4', 'learningStarts=64', 'batchSize=16', 'layers=16'].flatMap((assignment) => ['--set', assignment])
  const flags = ['--algo', 'apex', '--share-experience', 'all', '--seed', '1', '--no-http', ...rollouts, ...key]
  const pace = { stepsPerSecond: 400 }
  const founder = TestDaemon.spawn(context, ['start', ...flags], pace)
  const [address] = (await founder.event('listening', START_DEADLINE_MS)).addresses
  const joiner = TestDaemon.spawn(context, ['join', address!, '--no-http', ...key], pace)
  const stranger = TestDaemon.spawn(context, ['join', address!, '--no-http', '--trust'], pace)
  assert.equal((await stranger.ended).code, 3)
  await joiner.event('joined', START_DEADLINE_MS)
  for (const daemon of [founder, joiner]) {
    const { counters, updates, collecting, peers } = await daemon.status(
      SHARE_DEADLINE_MS,
      // Waiting for the pace counts as collecting. On a busy machine the first updates outweigh it.
      ({ collecting: share = 0, counters: { experienceIn = 0, experienceOut = 0 } }) =>
        share > 0.5 && experienceIn >= 512 && experienceOut >= 512,
    )
    assert.ok(updates > 0 && collecting! < 1)
    assert.equal(peers.length, 1)
    assert.equal(counters.experienceRefused, 0)
  }
  assert.deepEqual(await Promise.all([joiner.terminate(), founder.terminate()]), [0, 0])
})

test('an algorithm that cannot share says so in a sentence and leaves with 2', async () => {
  const { code, err } = await said(['start', '--algo', 'ppo', '--share-experience', '0.1'])
  assert.equal(code, 2)
  assert.match(
    err,
    /^.*Experience is shared \(--share-experience\) with the algorithms apex, impala and sac only; ppo learns from nothing but what its own policy just did\.$/m,
  )
})
