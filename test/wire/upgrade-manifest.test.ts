/** Manifests of protocol 1, written here as the releases encoded them, decode to today's form. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encode } from 'cborg'
import { cooperationOf, needsTrust } from '../../src/cooperation/manifest.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { decodeManifest, requireOwn, runId } from '../../src/wire/manifest.ts'
import { EXAMPLE_MANIFEST } from '../support/manifest.ts'
import { refusal } from '../support/refusal.ts'

const AVERAGING = { strategy: 'broadcast', period: 10, codec: 'f32', partner: 'random', robust: 'clip' }
const STORED = { ...EXAMPLE_MANIFEST, protocol: [1, 0], averaging: AVERAGING }
const NO_STEP = { learningRate: 1, momentum: 0 }

const upgraded = (fields: object) => requireOwn(decodeManifest(encode({ ...STORED, ...fields })))
const algorithm = (id: string, hyperparameters = {}, more = {}) => ({ algorithm: { id, hyperparameters, horizonSteps: 1_000, ...more } })
const PPO = algorithm('ppo')

test('a manifest of the first release gets a rule and the hyperparameters that it left out', () => {
  assert.equal(runId(encode(STORED)), 'c5377a60e2eb41e38739402a9f27bfb14e62f98db4b810a5f1fd4c33bcdcea0c')
  const omitted = { policyLag: 0, noiseCorrelation: 0, noiseSteps: 20, orthogonalInit: true }
  const hyperparameters = { ...EXAMPLE_MANIFEST.algorithm.hyperparameters, ...omitted }
  assert.deepEqual(upgraded({}), { ...EXAMPLE_MANIFEST, algorithm: { ...EXAMPLE_MANIFEST.algorithm, hyperparameters } })
  assert.equal(upgraded(algorithm('sac', { actorPeriod: 3 })).algorithm.hyperparameters.actorPeriod, 3)
})

test('markers become the rule and the group', () => {
  const of = (markers: object) => upgraded({ ...PPO, protocol: [1, 2], averaging: { ...AVERAGING, ...markers } }).averaging
  assert.deepEqual(of({ boost: true, outer: NO_STEP }), { ...AVERAGING, rule: 'changes', group: true })
  assert.deepEqual(of({ divides: true }), { ...AVERAGING, rule: 'changes', group: false, shortens: true })
  const outer = { learningRate: 1, momentum: 0.5 }
  assert.deepEqual(of({ outer }), { ...AVERAGING, rule: 'snapshots', group: false, outer })
})

test('marks in the nonce become fields before 1.2, and the nonce stays', () => {
  const nonce = `${Buffer.from('hz:sec+t').toString('hex')}0000003c000d171d`
  const read = (minor: number, id: string) => {
    const manifest = upgraded({ ...algorithm(id), protocol: [1, minor], nonce })
    assert.equal(manifest.nonce, nonce)
    return [manifest.algorithm.horizonCounts, manifest.algorithm.horizonSeconds, manifest.averaging.rule, manifest.averaging.shortens]
  }
  assert.deepEqual(read(0, 'ppo'), ['total', 60, 'changes', true])
  assert.deepEqual(read(0, 'a2c'), ['total', 60, 'snapshots', undefined])
  assert.deepEqual(read(2, 'ppo'), [undefined, undefined, 'snapshots', undefined])
  assert.equal(upgraded({ nonce: Buffer.from('hz:open 12345678').toString('hex') }).algorithm.horizonOpen, true)
})

test('an on-policy run that shared all experience gets a group, where its settings suit one', () => {
  const way = (fields: object) => {
    const manifest = upgraded(fields)
    assert.deepEqual([manifest.experience, needsTrust(manifest)], [undefined, false])
    return cooperationOf(manifest).way
  }
  const experience = { share: 1 }
  assert.deepEqual(
    [0, 1, 2].map((minor) => way({ ...PPO, protocol: [1, minor] })),
    ['averaging', 'gradients', 'averaging'],
  )
  assert.deepEqual(
    ['ppo', 'a2c', 'impala'].map((id) => way({ ...algorithm(id), experience })),
    ['gradients', 'gradients', 'averaging'],
  )
  for (const chosen of [{ strategy: 'push-sum' }, { moments: 'reset' }, { outer: { learningRate: 1, momentum: 0.5 } }])
    assert.equal(way({ ...PPO, experience, averaging: { ...AVERAGING, ...chosen } }), 'averaging')
  assert.equal(way({ ...PPO, experience, environment: { id: 'program:agent-v0', version: '1', options: {} } }), 'averaging')
  assert.deepEqual(upgraded({ ...algorithm('apex', { replayCapacity: 100 }), experience }).experience, experience)
})

test("PPO's recipes become the values that they stood for", () => {
  const parts = [{ name: 'jobs', shape: [4, 2], layers: [], table: { units: 8 } }]
  const rows = [{ table: 'jobs', start: 0, count: 4, stride: 1, size: 1 }]
  const pooled = { ...STORED.network, parts }
  const linedUp = { ...pooled, heads: [{ name: 'logits', layers: [], size: 4, gain: 1, rows }] }
  const read = (hyperparameters: object, network: object, more = {}) => {
    const { fitted, hyperparameters: all } = upgraded({ ...algorithm('ppo', hyperparameters, more), protocol: [1, 2], network }).algorithm
    assert.ok(!('recipeVersion' in all || 'prolongsExploration' in all))
    return [fitted, all.flatCopyScale, all.smoothAmounts, all.stopOnEntropyRise]
  }
  assert.deepEqual(read({}, pooled), [undefined, 1, false, false])
  assert.deepEqual(read({ adaptiveKl: 0.016, prolongsExploration: false }, linedUp), [true, 1, false, false])
  assert.deepEqual(read({ recipeVersion: 2 }, pooled), [true, 0.03, true, false])
  assert.deepEqual(read({ recipeVersion: 2 }, linedUp, { revision: 1 }), [true, 0.3, true, true])
  assert.deepEqual(read({ recipeVersion: 2 }, STORED.network, { revision: 1 }), [true, 1, true, true])
})

test('abilities and the fields that stood for them are dropped', () => {
  const spaces = { observation: [], action: [], masked: false }
  const environment = { id: 'gym:game-v0', version: '1', options: {}, players: 2, spaces }
  const marked = { ...environment, unconventional: true, spaces: { ...spaces, reordered: true, rounded: true } }
  assert.deepEqual(upgraded({ protocol: [1, 2], needs: ['games', 'part-order'], environment: marked }).environment, environment)
})

test('a training loop switches to changes if it had the marker and the default averaging', () => {
  const program = { task: 'toy', essential: '0'.repeat(64), parameters: [{ name: 'w', shape: [2], type: 'float32' }], normalisers: [] }
  const usual = { ...AVERAGING, partner: 'all', shrink: 8 }
  const of = (averaging: object) =>
    decodeManifest(encode({ protocol: [1, 0], name: 'toy', seed: 1, nonce: '0'.repeat(32), program, averaging })).averaging
  assert.deepEqual(of({ ...usual, outer: NO_STEP }), { ...usual, rule: 'snapshots', group: false, switches: true })
  assert.deepEqual([of(usual).switches, of({ ...usual, outer: NO_STEP, codec: 'int8' }).switches], [undefined, undefined])
})

test('a saved dry run of protocol 1 gives the settings of today', () => {
  const averaging = { ...AVERAGING, boost: true, outer: NO_STEP }
  const manifest = { ...STORED, ...algorithm('ppo', { recipeVersion: 2, gamma: 0.9 }, { revision: 1 }), protocol: [1, 2], averaging }
  const { outer, set } = Object(settingsIn({ manifest, settings: {}, derived: {} }))
  assert.deepEqual([outer, set.gamma, set.smoothAmounts, set.recipeVersion], ['rounds', 0.9, true, undefined])
})

test('a damaged manifest of protocol 1 is refused like any other', () => {
  for (const name of ['algorithm', 'averaging', 'environment', 'network', 'nonce', 'experience', 'program', 'colour'])
    for (const value of [5, 'text', [], { id: 'ppo', hyperparameters: 1, outer: 2, spaces: 3, toString: 4 }])
      assert.equal(refusal(() => upgraded({ [name]: value })).code, 'bad_manifest', name)
  assert.match(refusal(() => decodeManifest(encode(STORED, { mapSorter: () => 0 }))).message, /canonical/)
})
