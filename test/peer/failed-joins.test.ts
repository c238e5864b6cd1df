/** What a run's peers learn about a joiner that gives up, about guests' names, and what a guest is told. On virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchGuest } from '../../src/daemon/warnings/guest-note.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import { statusText } from '../../src/observe/terminal/status-text.ts'
import { eventLine } from '../../src/observe/terminal/terminal.ts'
import { downloadManifest } from '../../src/peer/joining/download.ts'
import { cannotJoin } from '../../src/peer/joining/program-run.ts'
import { reportFailedJoin } from '../../src/peer/joining/report.ts'
import { FAILED_JOIN_WARNINGS, MAX_FAILED_JOINS } from '../../src/peer/membership/limits.ts'
import { defaultName, withClaimedNames } from '../../src/peer/membership/names.ts'
import { peerStatus } from '../../src/peer/status.ts'
import type { Network } from '../../src/ports/network.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { JOIN_REPORT_PROTOCOL } from '../../src/wire/protocol.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const forever = new AbortController().signal
const secret = new Uint8Array(16).fill(7)
const IDLE = { waitForPeers: 9 }
const OTHER_FILES = cannotJoin('environment', '/home/anna/env.mjs differs', 'environment_files')

async function created() {
  const swarm = new VirtualSwarm()
  const creator = await swarm.add({ ...IDLE, credential: { secret, name: 'lab' } })
  /** Peer `number` connects, does `work` and disconnects. */
  const visit = async (number: number, work: (network: Network) => Promise<unknown>) => {
    const network = swarm.hub.join(examplePeerId(number))
    await network.start(forever)
    await swarm.during(network.dial(creator.network.addresses()[0]!, forever))
    await swarm.during(work(network))
    await swarm.during(network.stop())
    await swarm.clock.run(50)
  }
  const status = () => peerStatus(creator.peer, creator.ports, 0)
  const lines = () => creator.events.flatMap((event) => eventLine(event) ?? [])
  return { swarm, creator, visit, status, lines }
}

test('a joiner that gives up is named once with its reason, has not "left", and loses the reason when it takes part', async () => {
  const { swarm, creator, visit, status, lines } = await created()
  for (let i = 0; i < 3; i++) await visit(2, (network) => reportFailedJoin(network, OTHER_FILES, 'anna'))
  const reason = "its environment's files or version differ from the run's; send it the run's files"
  assert.deepEqual(lines(), [`warning: Peer "anna" (..${examplePeerId(2).slice(-8)}) could not join: ${reason}.`])
  const rows = () => status().peers.map(({ name, state, joinFailure }) => [name, state, joinFailure])
  assert.deepEqual(rows(), [['anna', 'left', { code: 'environment_files', reason }]])
  assert.match(statusText(status()).at(-1)!, / anna +no +not joined .* send it the run's files$/)

  const friend = await swarm.add({ ...IDLE, join: creator.network.addresses(), credential: { secret: null, name: 'anna' } })
  await swarm.clock.run(3_000)
  assert.deepEqual(rows(), [['anna', 'alive', undefined]])
  await friend.leave()
  await swarm.clock.run(100)
  assert.match(lines().at(-1)!, / has left$/)
  await creator.leave()
})

test('an older joiner, which sends no report, is listed without a reason; a mere connection is not listed', async () => {
  const { creator, visit, status, lines } = await created()
  await visit(50, async () => undefined)
  assert.deepEqual([lines(), status().peers], [[], []])
  await visit(51, (network) => downloadManifest({ ...creator.ports, network }, creator.network.id, forever))
  assert.deepEqual([lines().length, status().peers.map(({ joinFailure }) => joinFailure?.code)], [1, ['unexplained']])
  await creator.leave()
})

test('a report holds no message, and one to a peer that does not know reports does no harm', async () => {
  const swarm = new VirtualSwarm()
  const [joiner, reader, older] = [50, 51, 52].map((number) => swarm.hub.join(examplePeerId(number))) as [Network, Network, Network]
  for (const network of [joiner, reader, older]) await network.start(forever)
  const read: string[] = []
  reader.serve(JOIN_REPORT_PROTOCOL, 512, async (_, bytes) => Uint8Array.of(read.push(new TextDecoder().decode(bytes))))
  for (const network of [reader, older]) await swarm.during(joiner.dial(network.addresses()[0]!, forever))
  for (const error of [OTHER_FILES, new GrapevineError('no_donor', 'network', 'private'), new Error('private')])
    await swarm.during(reportFailedJoin(joiner, error, null))
  assert.deepEqual(
    read,
    ['environment_files', 'no_donor', 'failed'].map((code) => `{"code":"${code}","name":null}`),
  )
})

test('malformed reports are counted, names are printable, and many reports displace nobody and cause few warnings', async () => {
  const { swarm, creator, visit, status, lines } = await created()
  const member = await swarm.add({ ...IDLE, join: creator.network.addresses() })
  const warnings = () => creator.of('warning').filter(({ code }) => code === 'join_failed').length
  const send = (text: string) => (network: Network) =>
    network.request(creator.network.id, JOIN_REPORT_PROTOCOL, new TextEncoder().encode(text), { maxResponseBytes: 1, timeoutMs: 1_000 })
  for (const text of ['{', '{"code":"run this command","name":null}', '{"code":"run"}']) await visit(50, send(text))
  assert.deepEqual([creator.peer.counters().refused_bad_join_report, warnings()], [3, 0])
  await visit(51, send(JSON.stringify({ code: 'constructor', name: `a\n\u001b[2J${'b'.repeat(200)}` })))
  assert.match(lines().at(-1)!, /^warning: Peer "a \[2Jb{58}" \(\S+\) could not join: it stopped with the error "constructor";/)
  for (let i = 0; i < 2 * MAX_FAILED_JOINS; i++) await visit(60 + i, (network) => reportFailedJoin(network, OTHER_FILES, null))
  assert.equal(warnings(), FAILED_JOIN_WARNINGS.burst)
  assert.equal(status().peers.filter(({ joinFailure }) => joinFailure !== undefined).length, MAX_FAILED_JOINS)
  assert.equal(creator.peer.remotes.get(member.network.id)!.state, 'alive')
  for (const peer of [member, creator]) await peer.leave()
})

test("a guest's claimed name never changes or equals a trusted peer's", () => {
  const trusted = new Map([
    ['t-0001', 'lab'],
    ['t-0002', 'gpu-0004'],
  ])
  const claims = [
    ['t-0001', 'other'],
    ['g-0003', 'lab'],
    ['g-0004', 'gpu'],
    ['g-0005', 'gpu'],
    ['g-0006', 'anna'],
  ] as const
  assert.deepEqual([...withClaimedNames(trusted, claims).values()], ['lab', 'gpu-0004', 'lab-0003', 'gpu-0004-0004', 'gpu-0005', 'anna'])
})

test("a guest is told once that it is one, and keeps its machine's name to itself; trusted peers and the creator are not told", async () => {
  const { swarm, creator } = await created()
  const notes = new Map<VirtualPeer, PeerEvent[]>()
  const watch = (added: VirtualPeer) => {
    notes.set(added, [])
    watchGuest(added.peer, (event) => notes.get(added)!.push(event))
    return added
  }
  const join = async (through: VirtualPeer, own: Uint8Array | null, name: string, flags = {}) =>
    watch(await swarm.add({ ...IDLE, join: through.network.addresses(), flags, credential: { secret: own, name } }))
  watch(creator)
  const guest = await join(creator, null, defaultName('laptop', examplePeerId(2)))
  await join(creator, null, 'eager', { trust: true })
  await join(creator, secret, 'invited')
  const keyed = watch(await swarm.add({ ...IDLE, flags: { trust: true, seed: 9 }, credential: { secret, name: 'keyed' } }))
  await join(keyed, null, 'also keyed', { trust: true })
  await swarm.clock.run(10_000)
  assert.deepEqual(
    [...notes.values()].map(({ length }) => length),
    [0, 1, 1, 0, 0, 0],
  )
  assert.match(eventLine(notes.get(guest)![0]!)!, /^This peer is a guest, .* join again with the invite token/)
  assert.deepEqual([...creator.peer.membership.names().values()].sort(), ['eager', 'invited', 'lab'])
  for (const peer of notes.keys()) await peer.leave()
})
