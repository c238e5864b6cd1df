/** Joining when something is in the way: peers without a run, silent, of another run, or gone. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meet } from '../../src/daemon/control/meeting.ts'
import { requestOffer } from '../../src/peer/joining/download.ts'
import { ANSWER_TIMEOUT_MS, NO_RUN_MS, NO_RUN_RETRY_MS } from '../../src/peer/joining/limits.ts'
import { obtainRun } from '../../src/peer/joining/obtain.ts'
import type { PeerPorts, Run } from '../../src/peer/run/run.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import type { Network } from '../../src/ports/network.ts'
import { exitCodeOf } from '../../src/session/exit.ts'
import type { PeerSettings } from '../../src/settings/settings.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { saveAddresses } from '../../src/store/addresses.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { MAX_REQUEST_BYTES, MAX_RESPONSE_BYTES } from '../../src/wire/limits.ts'
import { STATE_PROTOCOL } from '../../src/wire/protocol.ts'
import { decodeStateRequest, encodeStateRequest, encodeStateResponse } from '../../src/wire/state.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const forever = new AbortController().signal

/** A peer of the network that takes part in nothing. */
async function bystander(swarm: VirtualSwarm, number = 90): Promise<Network> {
  const network = swarm.hub.join(examplePeerId(number))
  await network.start(forever)
  return network
}

const ask = (network: Network, peer: string, body: Uint8Array) =>
  network.request(peer, STATE_PROTOCOL, body, { maxResponseBytes: MAX_RESPONSE_BYTES, timeoutMs: 5_000 })

interface StandIn {
  readonly number: number
  /** Kinds of requests that it breaks off. */
  readonly refuses?: readonly string[]
  /** How many of them, in all. */
  readonly times?: number
  readonly delayMs?: number
}

/** Answers requests as `donor` would. */
async function standIn(
  swarm: VirtualSwarm,
  donor: VirtualPeer,
  { number, refuses = [], times = Number.POSITIVE_INFINITY, delayMs = 0 }: StandIn,
): Promise<string> {
  const network = await bystander(swarm, number)
  await swarm.during(network.dial(donor.network.addresses()[0]!, forever))
  let refused = 0
  network.serve(STATE_PROTOCOL, MAX_REQUEST_BYTES, async (_peer, body) => {
    if (refuses.includes(decodeStateRequest(body).kind) && refused++ < times) throw new Error('refused')
    await swarm.clock.sleep(delayMs)
    return ask(network, donor.network.id, body)
  })
  return network.addresses()[0]!
}

test('a peer that is still joining is given a moment', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add()
  const network = await bystander(swarm)
  await swarm.during(network.dial(founder.network.addresses()[0]!, forever))
  swarm.clock.after(NO_RUN_MS / 2, () =>
    network.serve(STATE_PROTOCOL, MAX_REQUEST_BYTES, (_peer, body) => ask(network, founder.network.id, body)),
  )
  const joiner = await swarm.add({ join: network.addresses() })
  assert.equal(joiner.of('joined')[0]!.from, network.id)
  await joiner.leave()
  await founder.leave()
})

test('a peer that has no run in the end, or never answers, is named, in time', async () => {
  const swarm = new VirtualSwarm()
  const [idle, silent] = [await bystander(swarm, 90), await bystander(swarm, 91)]
  silent.serve(STATE_PROTOCOL, MAX_REQUEST_BYTES, () => new Promise(() => undefined))
  const failure = async (address: string): Promise<{ code: string; message: string; ms: number }> => {
    const beganMs = swarm.clock.now()
    const error = await swarm.add({ join: [address] }).then(
      () => assert.fail('it joined'),
      (reason: { code: string; message: string }) => reason,
    )
    return { code: error.code, message: error.message, ms: swarm.clock.now() - beganMs }
  }
  const without = await failure(idle.addresses()[0]!)
  assert.equal(without.code, 'no_run')
  assert.match(without.message, /still joining a run itself/)
  assert.ok(without.ms <= NO_RUN_MS + NO_RUN_RETRY_MS + 1_000, `${without.ms} ms`)
  const mute = await failure(silent.addresses()[0]!)
  assert.equal(mute.code, 'timeout')
  assert.ok(mute.ms <= ANSWER_TIMEOUT_MS, `${mute.ms} ms`)
})

test('one address that leads into the run is enough, whatever the others do', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add()
  const idle = await bystander(swarm, 90)
  const silent = await bystander(swarm, 91)
  silent.serve(STATE_PROTOCOL, MAX_REQUEST_BYTES, () => new Promise(() => undefined))
  const nobody = `/memory/99/p2p/${examplePeerId(99)}`
  const joiner = await swarm.add({ join: [nobody, ...idle.addresses(), ...silent.addresses(), ...founder.network.addresses()] })
  assert.equal(joiner.of('joined')[0]!.from, founder.network.id)
  await joiner.leave()
  await founder.leave()
})

test('a donor that fails is replaced by another of the same run, and of no other', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add()
  const other = await swarm.add({ flags: { seed: 9 } })
  // The first answers first and so decides which run it is.
  const half = await standIn(swarm, founder, { number: 90, refuses: ['snapshot'] })
  const wrong = await standIn(swarm, other, { number: 91, delayMs: 500 })
  const right = await standIn(swarm, founder, { number: 92, delayMs: 500 })
  await assert.rejects(swarm.add({ join: [half, wrong] }), { code: 'no_donor', message: /takes part in another run/ })
  const joiner = await swarm.add({ join: [half, wrong, right] })
  assert.deepEqual([joiner.of('joined')[0]!.from, joiner.peer.run.id], [examplePeerId(92), founder.peer.run.id])
  for (const peer of [joiner, founder, other]) await peer.leave()
})

test('the only source peer is asked again after a reset, and where it never answers the address is not blamed', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add()
  const broken = await standIn(swarm, founder, { number: 90, refuses: ['snapshot'] })
  await assert.rejects(swarm.add({ join: [broken] }), { code: 'no_donor', message: /join through another peer\.$/ })
  const joiner = await swarm.add({ join: [await standIn(swarm, founder, { number: 91, refuses: ['snapshot'], times: 2 })] })
  assert.equal(joiner.of('joined')[0]!.from, examplePeerId(91))
  for (const peer of [joiner, founder]) await peer.leave()
})

test('joiners that are gone hold no copies', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add()
  for (const number of [90, 91]) {
    const network = await bystander(swarm, number)
    await swarm.during(network.dial(founder.network.addresses()[0]!, forever))
    await swarm.during(ask(network, founder.network.id, encodeStateRequest({ kind: 'snapshot' })))
    await swarm.during(network.stop())
  }
  const beganMs = swarm.clock.now()
  const joiner = await swarm.add({ join: founder.network.addresses() })
  assert.ok(swarm.clock.now() - beganMs < 5_000)
  await joiner.leave()
  await founder.leave()
})

test('--until solved needs a threshold in a run that has none', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add({ flags: { env: 'Pendulum-v1' }, waitForPeers: 1 })
  const join = founder.network.addresses()
  await assert.rejects(swarm.add({ join, flags: { until: 'solved' } }), { code: 'usage', message: /--threshold/ })
  const joiner = await swarm.add({ join, flags: { until: 'solved', threshold: -200 } })
  await joiner.leave()
  await founder.leave()
})

test('a donor that has served others for as long as the joiner waits is given up, and named', async () => {
  const request = async () => encodeStateResponse({ kind: 'error', code: 'busy' })
  const ports = { clock: new VirtualClock(), network: { request } } as unknown as Parameters<typeof requestOffer>[0]
  await assert.rejects(requestOffer(ports, 'X', 100, new AbortController().signal, 0), { code: 'busy', message: 'Peer X serves others.' })
})

test('where the named peer cannot be reached, the run is joined through others that were there before, and that is said', async () => {
  const swarm = new VirtualSwarm()
  const network = await bystander(swarm)
  const storage = new MemoryStorage()
  const gone = await bystander(swarm, 91)
  const [address] = gone.addresses()
  await gone.stop()
  await saveAddresses(storage, 'ab'.repeat(32), [address!])
  const told: string[] = []
  const obtaining = obtainRun({
    settings: { run: { join: [address!] }, continues: false } as unknown as PeerSettings,
    ports: { clock: swarm.clock, network, storage } as unknown as PeerPorts,
    folder: 'here',
    readWeights: () => assert.fail('nothing is founded'),
    timeTask: () => assert.fail(),
    signal: forever,
    warn: (code, message) => void told.push(`${code}: ${message}`),
  })
  await assert.rejects(swarm.during(obtaining), { fault: 'network' })
  assert.equal(told.length, 1)
  assert.match(told[0]!, /^joins_elsewhere: .+\. Joining its run through others that were there before\.$/)
  await network.stop()
})

test('a peer that answers and refuses ends the join, and so does an invitation to another run than the stored one', async () => {
  const [address, other, stored] = ['/memory/7', '/memory/8', 'ab'.repeat(32)]
  const refusal = (code: string, data = {}) => new GrapevineError(code, 'network', 'Refused.', data)
  const cases = [
    ...['not_admitted', 'swarm_key', 'unwelcome', 'protocol_version', 'wrong_peer'].map((code) => ({ error: refusal(code), run: {} })),
    { error: refusal('refused', { heardBytes: 0 }), run: {} },
    { error: refusal('refused'), run: { runId: 'cd'.repeat(32) } },
  ]
  for (const { error, run } of cases) {
    const swarm = new VirtualSwarm()
    const storage = new MemoryStorage()
    await saveAddresses(storage, stored, [address, other])
    const dialled = new Set<string>()
    const dial = async (to: string) => {
      dialled.add(to)
      throw error
    }
    const obtaining = obtainRun({
      settings: { run: { join: [address], ...run }, continues: false } as unknown as PeerSettings,
      ports: { clock: swarm.clock, network: { dial }, storage, random: seededRandom(1), log: { info() {} } } as unknown as PeerPorts,
      folder: 'here',
      readWeights: () => assert.fail('no run is created'),
      timeTask: () => assert.fail('no run is created'),
      signal: forever,
      warn: (code) => assert.fail(code),
    })
    await assert.rejects(swarm.during(obtaining), (thrown: GrapevineError) => thrown.code === error.code && exitCodeOf(thrown) === 3)
    assert.deepEqual([...dialled], [address], error.code)
  }
})

test('where every checkpoint of a folder is damaged, start --continue says so and founds no other run', async () => {
  const storage = new MemoryStorage()
  await storage.write('checkpoints/00000001-0123456789abcdef.safetensors', new Uint8Array(8))
  const obtaining = obtainRun({
    settings: { run: { newRun: {} }, continues: true } as unknown as PeerSettings,
    ports: { storage } as unknown as PeerPorts,
    folder: 'here',
    readWeights: () => assert.fail('nothing is founded'),
    timeTask: () => assert.fail(),
    signal: forever,
    warn: () => undefined,
  })
  await assert.rejects(obtaining, { code: 'bad_checkpoint', message: /^No checkpoint of the run in here is whole: .* join the run again/ })
})

test('an address of this machine that leads nowhere was perhaps printed by another', async () => {
  const swarm = new VirtualSwarm()
  const unreachable = new GrapevineError('unreachable', 'network', 'Nobody answers.')
  const network = { dial: async () => Promise.reject(unreachable) }
  const obtaining = obtainRun({
    settings: { run: { join: ['/ip4/127.0.0.1/tcp/1'] }, continues: false } as unknown as PeerSettings,
    ports: { clock: swarm.clock, network, storage: new MemoryStorage() } as unknown as PeerPorts,
    folder: 'here',
    readWeights: () => assert.fail('nothing is founded'),
    timeTask: () => assert.fail(),
    signal: forever,
    warn: () => undefined,
  })
  await assert.rejects(swarm.during(obtaining), {
    fault: 'network',
    message: /This address means the machine that it is used on: if the other peer/,
  })
})

test('meeting somebody needs an address', () => {
  assert.throws(() => meet({} as Run, {} as PeerPorts, undefined), { code: 'usage', message: 'No address was given.' })
})
