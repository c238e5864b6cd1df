/** `--search` where a run is created: its forms, what it excludes, and the file that `--dry-run` makes of it. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { cooperationText } from '../../src/cooperation/texts.ts'
import type { Reason } from '../../src/cooperation/types.ts'
import { foundSettings } from '../../src/settings/search/result.ts'
import { gridOf } from '../../src/sim/compare/grid.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { said } from '../cli/fake.ts'

const folder = mkdtempSync(join(tmpdir(), 'grapevine-search-'))
after(() => rmSync(folder, { recursive: true }))
const file = join(folder, 'saved.yaml')

async function printed(line: string, inFile?: object) {
  if (inFile !== undefined) writeFileSync(file, stringify(inFile))
  const { code, out, err } = await said(['start', ...line.split(' ').filter(Boolean), ...(inFile ? ['--config', file] : []), '--dry-run'])
  assert.equal(code, 0, err)
  return parse(out)
}

test('a search neither averages nor shares, needs its ability, and selects within the steps that it has', async () => {
  const { manifest } = await printed('--env LunarLander-v3 --search --until steps=50k')
  assert.deepEqual(Object.keys(manifest.search), ['learningRate', 'gamma', 'entropyCoefficient', 'lambda', 'clipRange', 'epochs'])
  const { strategy, rate, group, shrink } = manifest.averaging
  assert.deepEqual([strategy, rate, group, shrink, manifest.experience], ['none', undefined, false, undefined, undefined])
  assert.equal(manifest.algorithm.horizonSteps, 50_000)
})

test("ranges are the same under other libraries' names, in several flags and in a file, and choose PPO where only that has them", async () => {
  const search = { learningRate: { low: 1e-5, high: 1e-2, scale: 'log' }, epochs: { low: 2, high: 10, scale: 'log', whole: true } }
  for (const [line, inFile] of [
    ['--search learningRate=1e-5..1e-2,epochs=2..10'],
    ['--search learning_rate=0.00001..0.01 --search n_epochs=2..10'],
    ['', { search: { learningRate: [1e-5, 1e-2], update_epochs: '2..10' } }],
    ['--search=learningRate=1e-5..1e-2,epochs=2..10', { search: true }],
  ] as const) {
    const { manifest } = await printed(line, inFile)
    assert.deepEqual([manifest.algorithm.id, manifest.search], ['ppo', search], line)
  }
  assert.deepEqual((await printed('--algo ppo --search gamma')).manifest.search, { gamma: { low: 0.9, high: 0.999, scale: 'horizon' } })
})

test('a printed search is read back, follows the flags beside it, and can be turned on and off', async () => {
  for (const line of ['--search', '--algo sac --env Pendulum-v1 --search tau=0.001..0.1,target_entropy=-4..-0.5']) {
    const first = await printed(line)
    assert.deepEqual(await printed('', first), first)
  }
  const [searching, plain] = [await printed('--seed 1 --search'), await printed('--seed 1 --algo a2c')]
  assert.deepEqual((await printed('--set learningRate=0.1', searching)).manifest.search.learningRate, {
    low: 0.0032,
    high: 3.2,
    scale: 'log',
  })
  assert.deepEqual((await printed('--search', plain)).manifest, searching.manifest)
  assert.deepEqual((await printed('--search off', searching)).manifest, plain.manifest)
  searching.manifest.search.gamma.low = 0.5
  assert.equal((await printed('', searching)).manifest.search.gamma.low, 0.5)
})

test('bad input exits with code 2 and the reason, and nothing is written', async () => {
  const data = join(folder, 'data')
  for (const [line, reason] of [
    ['--search layers=16..64', /layers cannot change during a run; fix it with --set/],
    ['--algo ppo --search n_steps=16..64', /n_steps cannot change during a run/],
    ['--search lerningRate=0.1..1', /did you mean learningRate\?/],
    ['--search learningRate=1e-2..1e-5', /is reversed; write 0.00001..0.01/],
    ['--search gamma=0.9..0.9', /is empty/],
    ['--search gamma=0.9..2', /must lie within 0..1/],
    ['--search epochs=1.5..4', /whole numbers/],
    ['--search gamma=0.9', /takes NAME=LOW..HIGH/],
    ['--search gamma=..', /takes NAME=LOW..HIGH/],
    ['--search=', /must stand alone or have ranges/],
    ['--search gae_lambda=0.8..1,lambda=0.9..1', /names lambda twice/],
    ['--search valueCoefficient', /has no default range/],
    ['--algo sac --env Pendulum-v1 --search ent_coef=0.1..1', /always learned/],
    ['--search --algo impala', /impala has no search space/],
    ['--search --strategy pairwise', /--strategy is for peers that average/],
    ['--search --share-experience all', /--share-experience is for peers that average/],
    ['--search --set rateCap=2', /rateCap \(--set\) is for peers that average/],
    ['--search --algo apex --actors 2', /--search needs --actors 0/],
    ['--search --browsers', /a tab cannot search/],
    ['--search --resume', /--search is decided by the run that is resumed/],
  ] as const) {
    const { code, err } = await said(['start', ...line.split(' '), '--data-dir', data])
    assert.deepEqual([code, existsSync(data)], [2, false], line)
    assert.match(err, reason)
    assert.equal(err.trim().split('\n').length, 1, err)
  }
  assert.match((await said(['join', '127.0.0.1:1', '--search', '--dry-run'])).err, /--search is decided by the run that you join/)
})

test('a simulated search runs free, and its horizon is its length', () => {
  const { mode, peer } = resolveSimulation({ search: true, algo: 'a2c', rounds: 7, set: { environments: 4, rolloutLength: 5 } })
  assert.ok('newRun' in peer.run)
  assert.deepEqual([mode, peer.run.newRun.horizonSteps], ['free', 7 * peer.run.newRun.period * 20])
  assert.throws(() => resolveSimulation({ search: true, mode: 'lockstep' }), /--search needs time/)
  assert.throws(() => resolveSimulation({ search: true, learning: 'off' }), /--search tunes how peers learn/)
})

test('compare keeps ranges together, and takes off,on as two values', () => {
  const flags = (search: unknown) =>
    gridOf({ search, peers: '4', seeds: 1, until: 'steps=9k' }, { env: 'CartPole-v1' }).map(({ algo, flags }) => [algo, flags])
  const horizon = { 'set.horizonSteps': '9000' }
  assert.deepEqual(flags(['gamma=0.9..1,epochs=2..4']), [['ppo', { ...horizon, search: 'gamma=0.9..1,epochs=2..4' }]])
  assert.deepEqual(flags(['off,on']), [
    ['a2c', { search: 'off' }],
    ['a2c', { ...horizon, search: 'on' }],
  ])
})

test('a search is suggested where changes agree and the algorithm can search', () => {
  const stopped = (algorithm: string, reason: Reason) =>
    cooperationText({ way: 'gradients', reason: 'asked' }, { algorithm, steps: 1 }, { way: 'averaging', reason })
  const texts = [
    cooperationText({ way: 'averaging', reason: 'changes_agree' }, { algorithm: 'sac', steps: 1 }),
    stopped('ppo', 'changes_agree'),
    stopped('impala', 'changes_agree'),
    stopped('ppo', 'slow_exchange'),
  ]
  assert.deepEqual(
    texts.map((text) => text.endsWith('; --search would use the machines better')),
    [true, true, false, false],
  )
})

test('the settings that a search found make the same run with its values, in schedules and the normaliser of rewards too', async () => {
  const task = '--seed 1 --env Pendulum-v1 --algo sac --preset modern'
  const found = foundSettings((await printed(`${task} --search`)).manifest, { gamma: 0.93, learningRate: 0.004 }, { options: {} })
  const { manifest } = await printed('--seed 1', found)
  const { manifest: byHand } = await printed(`${task} --set gamma=0.93 --set learningRate=0.004 --set horizonSteps=1000000`)
  assert.deepEqual([manifest.algorithm, manifest.wrappers, manifest.network], [byHand.algorithm, byHand.wrappers, byHand.network])
  assert.match(JSON.stringify(manifest.wrappers), /"gamma":0.93/)
})
