/** Who is hung up on, and that nobody is left alone by it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_CONNECTIONS, MAX_EXCESS_CONNECTIONS } from '../../src/network/limits.ts'
import { INTRODUCTION_PROTOCOL } from '../../src/network/links/introductions.ts'
import {
  ENOUGH_CONNECTIONS,
  KEPT_CONNECTIONS,
  KEPT_PARTNERS,
  PARTNER_MS,
  ROOM_LOOK_MS,
  SETTLING_MS,
} from '../../src/network/links/limits.ts'
import { type Neighbour, Room, surplusOf } from '../../src/network/links/room.ts'
import { JOIN_ATTEMPTS, JOIN_RETRY_MS } from '../../src/peer/joining/limits.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { seededRandom } from '../../src/util/random.ts'
import { forever, loopbackSwarm, quiet, until } from './support.ts'

const NOW_MS = 1_000_000

function neighbours(count: number, change: (i: number) => Partial<Neighbour> = () => ({})): Neighbour[] {
  return Array.from({ length: count }, (_, i) => ({ id: `${i}`, isNeeded: false, sinceMs: 0, spokeAtMs: null, ...change(i) }))
}

test('up to twenty connections are kept, and of more those that can be done without end', () => {
  assert.deepEqual(surplusOf(neighbours(KEPT_CONNECTIONS), NOW_MS), [])
  assert.equal(surplusOf(neighbours(KEPT_CONNECTIONS + 5), NOW_MS).length, 5)
  const mesh = neighbours(30, (i) => ({ isNeeded: i < 25 }))
  assert.deepEqual(surplusOf(mesh, NOW_MS), ['25', '26', '27', '28', '29'])
})

test('the latest partners stay, and of the others who has been silent for longest goes first', () => {
  const spoke = neighbours(24, (i) => ({ spokeAtMs: NOW_MS - 1_000 * (24 - i) }))
  assert.deepEqual(surplusOf(spoke, NOW_MS), ['0', '1', '2', '3'])
  const all = neighbours(KEPT_CONNECTIONS + 20, (i) => ({ spokeAtMs: NOW_MS - 1_000 * (40 - i) }))
  const kept = new Set(surplusOf(all, NOW_MS))
  for (let i = 40 - KEPT_PARTNERS; i < 40; i++) assert.ok(!kept.has(`${i}`))
  const longAgo = neighbours(22, (i) => ({ spokeAtMs: i < 2 ? NOW_MS - PARTNER_MS : NOW_MS, isNeeded: i > 1 }))
  assert.deepEqual(surplusOf(longAgo, NOW_MS), ['0', '1'])
})

test('a newcomer has time to settle, unless we are full', () => {
  const newcomers = (count: number) => neighbours(count, (i) => ({ sinceMs: i < 10 ? 0 : NOW_MS - SETTLING_MS + 1 }))
  assert.equal(surplusOf(newcomers(MAX_CONNECTIONS - 1), NOW_MS).length, 10)
  assert.equal(surplusOf(newcomers(MAX_CONNECTIONS), NOW_MS).length, MAX_CONNECTIONS - KEPT_CONNECTIONS)
})

/** Peers that all joined by the address of peer 0, which keeps room; the others do as they are told, and take `introductionMs` for it. */
function star(others: number, introductionMs = 0) {
  const clock = new VirtualClock()
  const random = seededRandom('star')
  const links = new Map([['0', new Set<string>()]])
  const connect = (a: string, b: string) => {
    for (const [from, to] of [[a, b] as const, [b, a] as const]) links.set(from, (links.get(from) ?? new Set()).add(to))
  }
  const room = new Room()
  const join = (id: string) => {
    connect('0', id)
    room.came(links.get('0')!.size)
  }
  const introduce = async (peer: string) => {
    const strangers = [...links.get('0')!].filter((other) => other !== peer && !links.get(peer)!.has(other))
    while (links.get(peer)!.size <= ENOUGH_CONNECTIONS && strangers.length > 0)
      connect(peer, strangers.splice(Math.floor(random.uniform() * strangers.length), 1)[0]!)
    if (introductionMs > 0) await clock.sleep(introductionMs)
    return links.get(peer)!.size - 1
  }
  const hangUp = async (peer: string) => {
    links.get('0')!.delete(peer)
    links.get(peer)!.delete('0')
  }
  const stopping = new AbortController()
  const neighbours = () => new Map([...links.get('0')!].map((id) => [id, false] as const))
  void room.run({ clock, log: quiet, neighbours, introduce, hangUp }, stopping.signal)
  for (let i = 1; i <= others; i++) join(`${i}`)
  return { clock, links, join, introduce, stop: () => stopping.abort() }
}

test('64 peers that joined by one address leave room for more, and each knows others', async () => {
  const { clock, links, join, stop } = star(MAX_CONNECTIONS)
  await clock.run(0)
  join('65')
  await clock.run(ROOM_LOOK_MS)
  assert.ok(links.get('0')!.has('65'))
  await clock.run(2 * SETTLING_MS)
  assert.equal(links.get('0')!.size, KEPT_CONNECTIONS)
  for (const [id, others] of links) assert.ok(others.size >= ENOUGH_CONNECTIONS || others.has('0'), id)
  stop()
})

test('of a crowd that comes within seconds nobody is turned away more often than it knocks', async () => {
  const { clock, links, join, stop } = star(0, 1_000)
  const random = seededRandom('crowd')
  const turnedAway = new Map<string, number>()
  const knock = (id: string, left: number): void => {
    if (links.get('0')!.size < MAX_CONNECTIONS + MAX_EXCESS_CONNECTIONS) join(id)
    else {
      turnedAway.set(id, JOIN_ATTEMPTS - left + 1)
      if (left > 1) clock.after(JOIN_RETRY_MS * (0.5 + random.uniform()), () => knock(id, left - 1))
    }
  }
  const crowd = 100
  for (let i = 1; i <= crowd; i++) clock.after(2_000 * random.uniform(), () => knock(`${i}`, JOIN_ATTEMPTS))
  await clock.run(2_000 + 2 * JOIN_ATTEMPTS * JOIN_RETRY_MS)
  assert.ok(turnedAway.size > 0)
  assert.ok(Math.max(...turnedAway.values()) < JOIN_ATTEMPTS, `${Math.max(...turnedAway.values())}`)
  assert.equal(links.size, 1 + crowd)
  stop()
})

test('a peer that is told of another connects to it, and says how many it has besides the one that told', async (context) => {
  const [host, newcomer, other] = [loopbackSwarm(800), loopbackSwarm(801), loopbackSwarm(802)]
  context.after(() => Promise.all([host, newcomer, other].map((swarm) => swarm.stop())))
  await Promise.all([host, newcomer, other].map((swarm) => swarm.start(forever)))
  await newcomer.dial(host.addresses()[0]!, forever)
  await until(() => host.peers().length === 1, 'connecting')
  const told = (lines: readonly string[]) =>
    host.request(newcomer.id, INTRODUCTION_PROTOCOL, new TextEncoder().encode(lines.join('\n')), { maxResponseBytes: 1, timeoutMs: 10_000 })
  assert.deepEqual([...(await told(['nonsense', `/ip4/127.0.0.1/tcp/1/p2p/${host.id}`]))], [0])
  assert.deepEqual([...(await told(other.addresses()))], [1])
  assert.ok(newcomer.peers().some(({ id }) => id === other.id))
  // The side that was dialled finishes its handshake a moment later.
  await until(() => other.peers().some(({ id }) => id === newcomer.id), 'being met')
})

test('members of a group are kept beside a full mesh, also one that joins while it is being introduced', async () => {
  const [clock, room, stopping] = [new VirtualClock(), new Room(), new AbortController()]
  const links = new Map(Array.from({ length: 26 }, (_, i) => [`${i}`, i >= 18]))
  let members = 14
  room.protect((peer) => Number(peer) < members)
  const introduce = async () => {
    members = 15
    return ENOUGH_CONNECTIONS
  }
  const hangUp = async (peer: string) => void links.delete(peer)
  void room.run({ clock, log: quiet, neighbours: () => links, introduce, hangUp }, stopping.signal)
  await clock.run(2 * SETTLING_MS)
  stopping.abort()
  assert.deepEqual([links.size, ['15', '16', '17'].filter((peer) => links.has(peer))], [23, []])
})
