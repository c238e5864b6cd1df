/** A file saved from --dry-run is accepted, means the same run, and grants nothing that the user did not give. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { settingsIn } from '../../src/settings/printed.ts'
import { said } from '../cli/fake.ts'

const folder = mkdtempSync(join(tmpdir(), 'grapevine-printed-'))
after(() => rmSync(folder, { recursive: true }))
const file = join(folder, 'saved.yaml')

const dryRun = (line: string, ...more: string[]) => said(['start', ...line.split(' ').filter(Boolean), ...more, '--dry-run'])

async function printed(line: string, ...more: string[]) {
  const { code, out, err } = await dryRun(line, ...more)
  assert.equal(code, 0, err)
  return parse(out)
}

async function save(line: string, edit: (values: ReturnType<typeof parse>) => unknown = () => null): Promise<void> {
  const values = await printed(line)
  edit(values)
  writeFileSync(file, stringify(values))
}

const loaded = (line = '') => printed(line, '--config', file)

const SHARING = '--algo apex --share-experience all'
const OPEN = '--listen /ip4/0.0.0.0/tcp/0'

test('it prints the same again', async () => {
  const lines = [
    '',
    `${SHARING} --trust --lan`,
    '--lan --no-mdns --actors auto --threads auto --algo impala',
    '--algo ppo --set learningRate=0.0007 --set finalClipRange=0.3 --set memory=8',
    '--env Pendulum-v1 --algo sac --preset modern',
    '--env Pendulum-v1 --algo sac --preset modern --set actorPeriod=1',
    '--env Pendulum-v1 --algo sac --swarm-key key --max-memory 1.3GiB',
    '--strategy pairwise --expect 100 --engine tfjs --no-http',
    '--engine tfjs --backend cpu',
    '--resume --engine tfjs --backend tensorflow',
    '--env LunarLander-v3',
    '--env LunarLander-v3 --outer none',
    '--set env.length=1.0..2',
    `--resume --set env.python=(1,'a\\\\b',{'c':None}) --set env.processes='5'`,
    '--resume 0123abcd --data-dir somewhere',
  ]
  for (const line of lines) {
    const first = await printed(line)
    writeFileSync(file, stringify(first))
    assert.deepEqual(await loaded(), first, line)
  }
})

test('the backend is no part of the manifest', async () => {
  const line = '--seed 1 --engine tfjs'
  assert.deepEqual((await printed(`${line} --backend cpu`)).manifest, (await printed(line)).manifest)
})

test('trust that came from listening on loopback is not granted elsewhere', async () => {
  const trustsAll = async (line: string) => (await loaded(line)).settings.trust
  await save(SHARING)
  assert.deepEqual([await trustsAll(''), await trustsAll(OPEN), await trustsAll('--lan')], [true, false, false])
  await save(SHARING, ({ settings }) => settings.listen.push('/ip4/0.0.0.0/tcp/0'))
  assert.equal(await trustsAll(''), false)
  // As release 6a90513 printed it.
  await save(SHARING, (values) => delete values.derived)
  assert.equal(await trustsAll(OPEN), false)
})

test('the backend is no part of the manifest', async () => {
  const line = '--seed 1 --engine tfjs'
  assert.deepEqual((await printed(`${line} --backend cpu`)).manifest, (await printed(line)).manifest)
})

test('trust that came from a key goes with the key; trust that was given or written in stays', async () => {
  await save('--lan --swarm-key key', ({ settings }) => Object.assign(settings, { swarmKey: null }))
  assert.equal((await loaded()).settings.trust, false)
  await save('--trust')
  assert.equal((await loaded(OPEN)).settings.trust, true)
  await save('--lan', ({ settings }) => Object.assign(settings, { trust: true }))
  assert.equal((await loaded()).settings.trust, true)
})

test('naming a Python file does not become --allow-python', () => {
  const allows = (modules: readonly object[]) =>
    Object(settingsIn({ settings: { modules, allowPython: true }, derived: {} }))['allow-python']
  assert.deepEqual([allows([{ file: '/tasks/maze.py' }]), allows([])], [undefined, true])
})

test('flags beside it have their whole effect', async () => {
  await save('--no-http --set memory=8')
  const { settings, manifest } = await loaded('--lan --http 8080 --set layers=5')
  assert.deepEqual([settings.listen, settings.mdns, settings.trust], [['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0'], true, false])
  assert.deepEqual(settings.http, { host: '127.0.0.1', port: 8080 })
  assert.deepEqual(manifest.network, (await printed('--set memory=8 --set layers=5')).manifest.network)
  assert.equal((await loaded('--set memory=4')).manifest.network.memory, 4)
  await save('--listen 127.0.0.1:4001')
  assert.deepEqual((await loaded('--lan')).settings.listen, ['/ip4/127.0.0.1/tcp/4001'])
})

test('a final value that nobody gave follows the first, in the ratio of the preset that was saved', async () => {
  const final = async (line?: string) => (await loaded(line)).manifest.algorithm.hyperparameters.finalLearningRate
  const edit = (changes: object) => save('--preset swarm', ({ manifest }) => Object.assign(manifest.algorithm.hyperparameters, changes))
  await edit({})
  assert.equal(await final('--set learningRate=0.00003'), 0.000002)
  await edit({ learningRate: 0.00003 })
  assert.equal(await final(), 0.000002)
  await edit({ learningRate: 0.00003, finalLearningRate: 0.5 })
  assert.equal(await final(), 0.5)
  await save('--set finalLearningRate=0.5')
  assert.equal(await final('--set learningRate=0.00003'), 0.5)
})

test("a graph's size is said, and that its weights are not used", async () => {
  const graph = join(folder, 'ring.txt')
  writeFileSync(graph, '0 1 3\n1 2 3\n2 3 1\n3 0 2\n')
  const { out, err } = await dryRun('--strategy pairwise', '--partner', `graph:${graph}`)
  assert.equal(parse(out).manifest.averaging.partner, 'graph:0-1 1-2 2-3 0-3')
  assert.equal(err, `warning: The graph ${graph} has 4 peers and 4 edges; one column is read as weights, which averaging does not use.\n`)
})

test('--cooperation gossip is kept in the file, and replaces a group that the file has', async () => {
  const line = '--env LunarLander-v3 --algo ppo --seed 1'
  const gossip = await printed(line, '--cooperation=gossip')
  assert.equal(gossip.settings.cooperation, 'gossip')
  writeFileSync(file, stringify(gossip))
  assert.deepEqual(await loaded(), gossip)
  await save(line, ({ manifest }) => assert.ok(manifest.averaging.group))
  assert.deepEqual(await loaded('--cooperation gossip'), gossip)
})
