import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decode, encode } from 'cborg'
import { parse } from 'yaml'
import { withProtocol } from '../../src/wire/abilities.ts'
import { decodeManifest, encodeManifest, type Manifest, requireOwn, runId } from '../../src/wire/manifest.ts'
import { said } from '../cli/fake.ts'
import { EXAMPLE_MANIFEST } from '../support/manifest.ts'
import { refusal } from '../support/refusal.ts'

const AUTO = { share: 1, auto: true } as const
const PPO: Manifest = { ...EXAMPLE_MANIFEST, algorithm: { ...EXAMPLE_MANIFEST.algorithm, id: 'ppo' } }
const CUSTOM: Manifest = { ...PPO, environment: { ...PPO.environment, files: { digests: [['task.py', '0123456789abcdef']] } } }

test('a new run names the lowest protocol that can describe it', () => {
  const named = (manifest: Manifest) => {
    const { protocol, needs, experience } = decode(encodeManifest(withProtocol(manifest)))
    return [protocol, needs, experience]
  }
  assert.deepEqual(named(PPO), [[1, 0], undefined, undefined])
  assert.deepEqual(named(CUSTOM), [[1, 2], ['environment-files'], undefined])
  assert.deepEqual(named({ ...CUSTOM, experience: AUTO }), [[1, 2], ['environment-files'], AUTO])
  const game = (options: Manifest['environment']['options']) => ({ ...PPO, environment: { ...PPO.environment, options } })
  assert.deepEqual(named(game({ atariPreprocessing: true })), [[1, 0], undefined, undefined])
  assert.deepEqual(named(game({ atariPreprocessing: true, fireReset: false })), [[1, 2], ['atari-lives'], undefined])
})

test('only minor 1 implies an experience field', () => {
  const sharing = [0, 1, 2, 3].map((minor) => requireOwn(decodeManifest(encode({ ...PPO, protocol: [1, minor] }))).experience)
  assert.deepEqual(sharing, [undefined, AUTO, undefined, undefined])
})

test('from 1.2 on unknown fields are skipped at any depth, and stay in the run id', () => {
  const known = withProtocol(CUSTOM)
  const grown = {
    ...known,
    colour: 'red',
    averaging: { ...known.averaging, later: { nested: [1, 2] } },
    network: { ...known.network, heads: known.network.heads.map((head) => ({ ...head, label: 'x' })) },
  }
  assert.deepEqual(decodeManifest(encode(grown)), known)
  assert.notEqual(runId(encode(grown)), runId(encodeManifest(known)))
  assert.equal(refusal(() => decodeManifest(encode({ ...grown, protocol: [1, 1] }))).code, 'bad_manifest')
  assert.equal(refusal(() => decodeManifest(encode({ ...grown, seed: 'x' }))).data.field, 'seed')
  assert.match(refusal(() => decodeManifest(encode(grown, { mapSorter: () => 0 }))).message, /canonical/)
})

test('an ability that this version lacks is named, before any field that comes with it', () => {
  const error = refusal(() => decodeManifest(encode({ ...PPO, protocol: [1, 3], needs: ['environment-files', 'toString'], seed: 'new' })))
  assert.equal(error.code, 'protocol_version')
  assert.equal(error.message, 'This run needs toString, which this version of Grapevine lacks: install the version that the swarm runs.')
})

test("each part of SAC's modern default is an ability, and the classic one needs none", async () => {
  const planned = async (...flags: string[]) => {
    const { out } = await said(['start', '--env', 'MountainCarContinuous-v0', '--algo', 'sac', ...flags, '--dry-run'])
    const { protocol, needs, algorithm } = parse(out).manifest
    return [protocol, needs, 'actorPeriod' in algorithm.hyperparameters]
  }
  assert.deepEqual(await planned(), [[1, 0], undefined, false])
  assert.deepEqual(await planned('--set', 'actorPeriod=2'), [[1, 2], ['delayed-actor'], true])
  const first = ['batch-norm', 'delayed-actor', 'entropy-per-action', 'normalised-values', 'reported-ends']
  assert.deepEqual(await planned('--preset', 'modern-1'), [[1, 2], first, true])
  assert.deepEqual(await planned('--preset', 'modern'), [[1, 2], [...first, 'centred-values'].sort(), true])
})
