/** Peers of the released packages and of this tree take part in each other's runs. */
import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'
import { installed, RELEASES } from './released.ts'

const DEADLINE_MS = 60_000

test('two peers of 0.2.0 take their rounds, and average with two of this version', async (context) => {
  const before = { launcher: installed('95b1df5').launcher }
  const flags = ['--no-http', '--set', 'maxStepsPerSecond=200']
  const run = ['--env', 'Acrobot-v1', '--algo', 'ppo', '--outer', 'auto', '--set', 'layers=8', '--set', 'environments=1']
  const creator = TestDaemon.spawn(context, ['start', ...run, ...flags], before)
  const joining = ['join', (await creator.event('listening', DEADLINE_MS)).addresses[0]!, ...flags]
  const theirs = [creator, TestDaemon.spawn(context, joining, before)]
  const ours = [0, 1].map(() => TestDaemon.spawn(context, [...joining, '--set', 'averageGradients=false']))
  for (const daemon of [...ours, ...theirs]) {
    const members = ours.includes(daemon) ? 1 : 2
    await daemon.status(
      DEADLINE_MS,
      ({ rounds, peers }) => (rounds?.peers ?? 1) === members && peers.filter(({ mixes }) => mixes > 2).length === 3,
    )
    const otherMembers = daemon.all('mix').flatMap((mix) => (mix.strategy === 'rounds' ? [mix.with] : []))
    assert.deepEqual([new Set(otherMembers).size, daemon.all('refused')], [members - 1, []])
  }
  await Promise.all([...ours, ...theirs].map((daemon) => daemon.terminate()))
})

test('peers of all releases join a classic PPO run of a slow environment, and average with its peers', async (context) => {
  const releases = RELEASES.map(installed)
  const task = join(releases[0]!.folder, 'slow.ts')
  copyFileSync(join(import.meta.dirname, 'slow-env.ts'), task)
  const flags = ['--env', task, '--no-http']
  const sizes = ['env.ms=1', 'rolloutLength=16', 'epochs=32', 'layers=8'].flatMap((each) => ['--set', each])
  const creator = TestDaemon.spawn(context, ['start', ...flags, ...sizes, '--preset', 'classic'])
  const { addresses, peer: creatorId } = await creator.event('listening', DEADLINE_MS)
  const joined = async (options = {}) => {
    const daemon = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags], options)
    const { peer } = await daemon.event('listening', DEADLINE_MS)
    await daemon.event('mix', DEADLINE_MS, (mix) => mix.with === creatorId)
    await creator.event('mix', DEADLINE_MS, (mix) => mix.with === peer)
    return daemon
  }
  const ours = await joined()
  // One release at a time, because all of them would overload two cores.
  for (const { launcher } of releases) {
    const theirs = await joined({ launcher })
    assert.deepEqual([creator.all('refused'), theirs.all('refused')], [[], []])
    await theirs.terminate()
  }
  await Promise.all([creator.terminate(), ours.terminate()])
})

for (const [release, algo, share, way] of [
  ['6a90513', 'ppo', 'auto', 'gradients'],
  ['c3625b9', 'a2c', 'all', 'gradients'],
  ['c3625b9', 'impala', 'all', 'averaging'],
] as const)
  test(`${algo} with --share-experience ${share} of ${release} averages with this version, which resumes it with ${way}`, async (context) => {
    const { folder, launcher } = installed(release)
    const task = join(folder, 'slow.ts')
    copyFileSync(join(import.meta.dirname, 'slow-env.ts'), task)
    const flags = ['--env', task, '--no-http']
    const sizes = ['env.ms=5', 'rolloutLength=16', 'layers=8'].flatMap((each) => ['--set', each])
    const asked = ['--algo', algo, '--share-experience', share, '--period', '2']
    const creator = TestDaemon.spawn(context, ['start', ...flags, ...sizes, ...asked], { launcher })
    const { addresses, run } = await creator.event('listening', DEADLINE_MS)
    const ours = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags])
    for (const daemon of [creator, ours]) await daemon.status(DEADLINE_MS, ({ peers }) => peers.some(({ mixes }) => mixes > 2))
    // The released peer asks for rollouts in vain, and neither side takes that for a fault.
    await creator.status(DEADLINE_MS, ({ counters }) => counters.experienceUnanswered! > 0)
    assert.deepEqual([creator.all('refused'), ours.all('refused'), await creator.terminate()], [[], [], 0])
    const resumed = TestDaemon.spawn(context, ['start', '--resume', ...flags], { dataDir: creator.dataDir })
    await resumed.event('mix', DEADLINE_MS)
    const status = await resumed.status(DEADLINE_MS, (now) => now.way === way)
    assert.deepEqual([status.run, status.counters.experienceIn], [run, 0])
    await Promise.all([ours.terminate(), resumed.terminate()])
  })

test("released peers are told that PPO's adaptive defaults need a newer version", async (context) => {
  const creator = TestDaemon.spawn(context, ['start', '--preset', 'modern', '--no-http', '--set', 'maxStepsPerSecond=100'])
  const { addresses } = await creator.event('listening', DEADLINE_MS)
  for (const release of RELEASES.slice(0, RELEASES.indexOf('2ef14ae'))) {
    const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, '--no-http'], { launcher: installed(release).launcher })
    const { message } = await joiner.event('error', DEADLINE_MS)
    const namesAbilities = release === '95b1df5' || release === '19b934f'
    if (release === 'c3625b9') assert.match(message, /needs falling-lambda.*reported-ends.*install/)
    else
      assert.match(
        message,
        namesAbilities ? /needs adaptive-lambda.*normalised-values.*install/ : /which version of Grapevine the run needs/,
      )
  }
  await creator.terminate()
})

for (const [release, more] of [
  ['2ef14ae', ['--set', 'logBarrier=0', '--cooperation', 'gossip']],
  ['4d3a1b9', ['--cooperation', 'gossip']],
  ['4d3a1b9', ['--outer', 'none', '--set', 'layers=128,128']],
  ['16cfa6a', ['--cooperation', 'gossip']],
  ['5783ea86', ['--cooperation', 'gossip']],
  ['90f0eff2', ['--cooperation', 'gossip']],
] as const)
  test(`a peer of ${release} averages with one that gossips changes: ${more.join(' ')}`, async (context) => {
    const flags = ['--no-http', '--set', 'maxStepsPerSecond=500']
    const creator = TestDaemon.spawn(context, ['start', '--preset', 'modern', '--set', 'recipeVersion=1', ...more, ...flags])
    const { addresses } = await creator.event('listening', DEADLINE_MS)
    const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, ...flags], { launcher: installed(release).launcher })
    for (const daemon of [creator, joiner]) await daemon.status(DEADLINE_MS, ({ peers }) => peers.some(({ mixes }) => mixes > 5))
    assert.deepEqual([creator.all('refused'), joiner.all('refused')], [[], []])
    await Promise.all([creator.terminate(), joiner.terminate()])
  })

test('a peer of 0.4.0 and one with shards train together with the adaptive PPO of 0.4.0, whichever creates the run', async (context) => {
  const before = { launcher: installed('c3625b9').launcher }
  const flags = ['--env', join(import.meta.dirname, '../../scripts/bench/machines/computing.ts'), '--no-http']
  const asBefore = [
    'recipeVersion=1',
    'leastLambda=null',
    'prolongsExploration=true',
    'logBarrier=0',
    'wrappers=screenOutliers,normaliseObservations,normaliseRewards',
  ].flatMap((each) => ['--set', each])
  for (const [first, second] of [
    [{}, before],
    [before, {}],
  ]) {
    const own = (options: unknown) => [...flags, '--cores', options === before ? '1' : '2']
    const creator = TestDaemon.spawn(context, ['start', '--algo', 'ppo', ...own(first), ...(first === before ? [] : asBefore)], {
      ...first,
      stepsPerSecond: null,
    })
    const { addresses } = await creator.event('listening', DEADLINE_MS)
    const joiner = TestDaemon.spawn(context, ['join', addresses[0]!, ...own(second)], { ...second, stepsPerSecond: null })
    for (const daemon of [creator, joiner]) await daemon.event('mix', DEADLINE_MS)
    assert.equal((await (first === before ? joiner : creator).status(DEADLINE_MS)).machine!.shards, 2)
    assert.deepEqual([creator.all('refused'), joiner.all('refused')], [[], []])
    await Promise.all([creator.terminate(), joiner.terminate()])
  }
})
