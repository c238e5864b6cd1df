/** A setting that has no effect on a new run gets a warning, and one that has an effect gets none. */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { warnOfIdleSettings } from '../../src/daemon/warnings/idle-settings.ts'
import { unnamedOptions, unnamedReadsOf } from '../../src/envs/loading/misspelt.ts'
import { findEnvironment } from '../../src/envs/registry.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { scratchFolder } from '../support/scratch.ts'

/** The warnings of a run with `flags`. The environment has the `options`, and its code is in the files `paths`. */
function warnings(
  flags: Record<string, unknown>,
  options = {},
  [named, ...others]: readonly string[] = [],
  implied: string[] = [],
): string[] {
  const resolved = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
  assert.ok('newRun' in resolved.run)
  const settings = { ...resolved, run: { newRun: { ...resolved.run.newRun, environmentOptions: options } } }
  const used = () => (named === undefined ? null : { named, folder: '.', modules: others.map((path) => ({ path })), opened: [] })
  const texts: string[] = []
  const manifest = { ...planRun(resolved.run.newRun, seededRandom(1, 'nonce'), 'creator'), initialDigest: '' }
  warnOfIdleSettings(
    { manifest, environment: { ...findEnvironment('CartPole-v1'), files: { used, rawVersions: () => [] } } },
    { isNew: true, implied },
    { settings, warn: (_, text) => void texts.push(text) },
  )
  return texts
}

test('flags that the rest of the command makes idle', () => {
  assert.deepEqual(warnings({ strategy: 'none', codec: 'int8', period: 5, robust: 'clip' }), [
    'With --strategy none nothing is averaged, so you can leave out --codec and --period.',
  ])
  assert.deepEqual(warnings({ algo: 'ppo', 'share-experience': 'all' }), [
    'ppo has no replay buffer to share, so its peers cooperate as they do without --share-experience.',
  ])
  const sound = [{ strategy: 'none' }, { codec: 'int8' }, { algo: 'apex', 'share-experience': 'all' }, { 'share-experience': 'auto' }]
  assert.deepEqual(
    sound.flatMap((flags) => warnings(flags)),
    [],
  )
})

test('local flags that do nothing for the run, unless train or a launcher added them', () => {
  const replay = { 'checkpoint-replay': true }
  assert.deepEqual(warnings({ ...replay, algo: 'ppo', exclude: ['logs'], http: '127.0.0.1:8000', 'no-http': true }), [
    'ppo has no replay buffer, so you can leave out --checkpoint-replay.',
    'CartPole-v1 has no files to compare, so you can leave out --exclude.',
    'With --no-http there is no dashboard, so you can leave out --http.',
  ])
  for (const algo of ['a2c', 'a3c', 'impala']) assert.equal(warnings({ ...replay, algo }).length, 1, algo)
  assert.match(String(warnings({ strategy: 'none', expect: 4, outer: 'nesterov' })), /leave out --expect and --outer\.$/)
  const sound = [
    { ...replay, algo: 'apex' },
    { ...replay, algo: 'sac', env: 'Pendulum-v1' },
    { ...replay, 'index-group': 'ab'.repeat(8) },
    { 'checkpoint-replay': false, exclude: [], 'no-http': true },
    { include: ['data'], exclude: ['data/logs'], http: '127.0.0.1:8000' },
  ]
  assert.deepEqual(
    sound.flatMap((flags) => warnings(flags)),
    [],
  )
  assert.deepEqual(warnings(replay, {}, [], ['checkpoint-replay']), [])
})

test('a misspelt option of a module, but none that a helper reads, Grapevine handles or a package may take', () => {
  const folder = scratchFolder()
  const paths = [join(folder, 'shop.js'), join(folder, 'helper.js')]
  writeFileSync(paths[0]!, 'export const make = ({ fee, maxSteps, ...rest }) => shop(fee, maxSteps, rest)')
  writeFileSync(paths[1]!, 'export const rests = (options) => options.fees2')
  assert.deepEqual(warnings({}, { fees: 2 }, paths.slice(0, 1)), [
    'The code of CartPole-v1 never names the option "fees", so it may have no effect; did you mean "fee"?',
  ])
  assert.deepEqual(warnings({}, { fee: 1, fees2: 2, maxEpisodeSteps: 5, gravity: 9.8 }, paths), [])
})

test('an option is proved unread only where the module has no way to read it', () => {
  const outcome = (text: string, name = 'fee_rate', importsPackages = false) =>
    unnamedOptions('Shop', [name], text, unnamedReadsOf(text, text, importsPackages))[0]?.code
  const shop = 'class Shop { constructor({ feeRate }) { this.fee = feeRate } }\n'
  for (const text of [
    'export function make({ feeRate = 0 }) { return {} }',
    'export const make = (options) => ({ fee: options.feeRate })',
    `export default ${shop}`,
  ])
    assert.deepEqual(
      [outcome(text, 'fee_rate', true), outcome(text, 'gravity'), outcome(text, 'feeRate')],
      ['unread_option', 'unread_option', undefined],
      text,
    )
  const passing = `${shop}export function make(options) { return new Shop(options) }`
  assert.deepEqual(
    [outcome(passing), outcome(passing, 'fee_rate', true), outcome(passing, 'gravity')],
    ['unread_option', 'no_effect', undefined],
  )
  for (const use of ['Object.entries(options)', 'JSON.stringify(options)', 'build({ ...options })', "options['fee_' + kind]"])
    assert.equal(outcome(`export function make(options) { const feeRate = ${use} }`), 'no_effect', use)
})
