/** The library as a program of one's own uses it: a registered environment, a peer on it, a second one that joins, all in this process. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { make } from '../../../scripts/examples/my-env.ts'
import { createPeer, loadPolicy, makeEnv, makeVectorEnv, type PeerEvent, registerEnv } from '../../../src/index.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** Learns as much as these tests ask for and leaves the event loop, which peers on one's own environment share, to the network. */
const PACE = { maxStepsPerSecond: 5_000 }

/** Resolves with the first event of that kind. */
function first<K extends PeerEvent['event']>(peer: ReturnType<typeof createPeer>, kind: K): Promise<Extract<PeerEvent, { event: K }>> {
  return new Promise((resolve) => {
    const off = peer.on((event) => {
      if (event.event !== kind) return
      off()
      resolve(event as Extract<PeerEvent, { event: K }>)
    })
  })
}

test('an environment registered in the program is trained on by two peers of it', async (context) => {
  registerEnv('Corridor/Here-v0', { make, threshold: 0.95, maxEpisodeSteps: 50 })
  assert.equal(makeEnv('Corridor/Here-v0').reset({ seed: 1 }).observation.length, 2)
  assert.equal(makeVectorEnv('Corridor/Here-v0', 3).count, 3)
  const founder = createPeer({ env: 'Corridor/Here-v0', 'data-dir': scratchFolder(), set: PACE, http: false })
  context.after(() => founder.stop())
  const solved = first(founder, 'solved')
  await founder.start()
  assert.ok((await solved).returnMean >= 0.95)
  const joiner = createPeer({ join: founder.status().addresses, 'data-dir': scratchFolder(), set: PACE, http: false })
  context.after(() => joiner.stop())
  const joined = first(joiner, 'joined')
  const mixed = first(joiner, 'mix')
  await joiner.start()
  assert.equal((await joined).from, founder.status().peer)
  assert.equal((await mixed).with, founder.status().peer)
  assert.equal(joiner.status().environment, 'Corridor/Here-v0')
  await joiner.stop()
  await founder.stop()
  assert.deepEqual(await founder.finished, { reason: 'stopped' })
})

/** On a task that Grapevine knows, the learner has a thread of its own, as under the command line (test/e2e/cli/own-network.test.ts). */
test('a peer of the library trains a network of its own on an environment of the program', async (context) => {
  registerEnv('Corridor/Own-v0', { make, threshold: 0.95, maxEpisodeSteps: 50 })
  const network = join(import.meta.dirname, '../../../scripts/examples/my-model.ts')
  const peer = createPeer({ env: 'Corridor/Own-v0', network, 'data-dir': scratchFolder(), set: { maxStepsPerSecond: 500 }, http: false })
  context.after(() => peer.stop())
  const learned = new Promise<void>((resolve) => void peer.on((event) => event.event === 'stats' && event.updates > 0 && resolve()))
  await peer.start()
  assert.match(peer.status().engine, /^tfjs /)
  await learned
  await peer.stop()
  assert.throws(() => createPeer({ network: './nowhere.ts' }), { code: 'network_module' })
})

test('a library peer lists the faults of its settings at once', () => {
  assert.throws(() => createPeer({ env: 'Nope-v0', algo: 'sarsa' as never }), { message: /Nope-v0[\s\S]*sarsa/ })
})

test('a run that ends before the first figures are due leaves them all the same', async () => {
  const dataDir = scratchFolder()
  const peer = createPeer({ env: 'CartPole-v1', until: 'steps=400', metrics: 'csv', 'data-dir': dataDir, http: false })
  await peer.start()
  await peer.finished
  const metrics = join(dataDir, 'metrics', readdirSync(join(dataDir, 'metrics'))[0]!)
  const [header, ...rows] = readFileSync(join(metrics, readdirSync(metrics)[0]!), 'utf8')
    .trim()
    .split('\n')
  const steps = header!.split(',').indexOf('time/steps')
  assert.deepEqual(
    rows.map((row) => row.split(',')[steps]),
    ['400'],
  )
})

test('events come by name, once, and no longer after off', async (context) => {
  const peer = createPeer({ env: 'CartPole-v1', dataDir: scratchFolder(), set: { maxStepsPerSecond: 3_000 } })
  context.after(() => peer.stop())
  const heard: string[] = []
  const listener = (event: PeerEvent) => heard.push(event.event)
  peer.on('stats', listener)
  peer.once('stats', listener)
  peer.on('listening', listener)
  peer.off('listening', listener)
  const listening = peer.once('listening')
  const never = peer.once('mix')
  await peer.start()
  assert.equal((await listening).run, peer.status().run)
  await peer.once('stats')
  assert.deepEqual(heard, ['stats'])
  assert.throws(() => peer.on('mix', 3 as never), { code: 'usage', message: /^A listener is a function/ })
  await peer[Symbol.asyncDispose]()
  await assert.rejects(never, { code: 'stopped', message: 'The peer stopped (stopped) before there was an event "mix".' })
  assert.deepEqual(await peer.finished, { reason: 'stopped' })
})

test('what the command line does with a run a program does: pause, checkpoint, evaluate, export, load', async (context) => {
  const dataDir = scratchFolder()
  const peer = createPeer({ env: 'CartPole-v1', dataDir, seed: 3, deterministic: true, until: 'steps=20000' })
  context.after(() => peer.stop())
  await assert.rejects(peer.policy(), { code: 'not_running' })
  await assert.rejects(peer.pause(), { code: 'not_running' })
  await peer.start()
  await peer.pause()
  assert.equal(peer.status().paused, true)
  await peer.checkpoint()
  const early = await peer.policy({ of: 'self' })
  assert.ok([0, 1].includes(early.act([0, 0, 0, 0]) as number))
  await peer.resume()
  await peer.finished
  const { mean, returns, version } = await peer.evaluate({ episodes: 10, deterministic: true, of: 'self' })
  assert.equal(returns.length, 10)
  assert.ok(version > early.facts.version && mean > 50, `${mean} at version ${version}`)
  await assert.rejects(peer.evaluate({ episodes: 0 }), { code: 'usage' })
  const file = join(dataDir, 'policy.safetensors')
  await peer.export(file, { of: 'self' })
  const [checkpoint = ''] = readdirSync(join(dataDir, 'checkpoints'))
    .filter((name) => !name.startsWith('best'))
    .toSorted()
    .slice(-1)
  for (const source of [file, pathToFileURL(file), join(dataDir, 'checkpoints', checkpoint)])
    assert.equal((await loadPolicy(source)).facts.version, version, String(source))
  assert.equal((await loadPolicy(dataDir, { of: 'self' })).facts.version, version)
})
