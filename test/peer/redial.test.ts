/** Finding back to others, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DIAL_TIMEOUT_MS, LOST_LATELY_MS, REDIAL_LAST_MS, TARGET_CONNECTIONS } from '../../src/peer/membership/limits.ts'
import { Redialler } from '../../src/peer/membership/redial.ts'
import type { Network } from '../../src/ports/network.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { seededRandom } from '../../src/util/random.ts'

/** Addresses end in the identity of their peer; `there` are those that answer, others say nothing. */
function setting(known: readonly string[], there: readonly string[]) {
  const clock = new VirtualClock()
  const answering = new Set(there)
  const connected = new Set<string>()
  const dials: { readonly atMs: number; readonly address: string }[] = []
  const network = {
    id: 'self',
    peers: () => [...connected].map((id) => ({ id, addresses: [] })),
    dial: async (address: string, signal: AbortSignal) => {
      dials.push({ atMs: clock.now(), address })
      if (!answering.has(address)) await clock.sleep(1e9, signal)
      const id = address.split('/p2p/')[1]!
      connected.add(id)
      return id
    },
  } as unknown as Network
  const stopping = new AbortController()
  const log = { debug() {}, info() {}, warn() {}, error() {} }
  const options = { network, clock, random: seededRandom('redial'), log, signal: stopping.signal, addresses: () => known }
  void new Redialler(options).run()
  return { clock, answering, connected, dials, stop: () => stopping.abort() }
}

const address = (machine: number, peer: string) => `/ip4/192.0.2.${machine}/tcp/1/p2p/${peer}`

test('peers that are gone do not keep us from one that is there, nor do its own old addresses', async () => {
  const gone = Array.from({ length: 12 }, (_, i) => address(i, `gone${i}`))
  const moved = [address(100, 'there'), address(101, 'there'), address(102, 'there')]
  const { clock, connected, stop } = setting([...gone, ...moved], [moved[2]!])
  await clock.run(2_000)
  assert.deepEqual([...connected], ['there'])
  stop()
})

test('a peer that was lost a moment ago is dialled all the time; one that stays away, less and less often', async () => {
  const { clock, answering, connected, dials, stop } = setting([address(1, 'a')], [address(1, 'a')])
  await clock.run(2_000)
  assert.deepEqual([...connected], ['a'])
  answering.clear()
  connected.clear()
  const lostAtMs = clock.now()
  await clock.run(LOST_LATELY_MS)
  const times = [lostAtMs, ...dials.map(({ atMs }) => atMs).filter((atMs) => atMs > lostAtMs)]
  const pauses = times.slice(1).map((atMs, i) => atMs - times[i]!)
  assert.ok(Math.max(...pauses) <= DIAL_TIMEOUT_MS + 3_000, `${Math.max(...pauses)}`)
  answering.add(address(1, 'a'))
  await clock.run(DIAL_TIMEOUT_MS + 3_000)
  assert.deepEqual([...connected], ['a'])
  answering.clear()
  connected.clear()
  await clock.run(LOST_LATELY_MS + 600_000)
  dials.length = 0
  await clock.run(10 * REDIAL_LAST_MS)
  assert.ok(dials.length >= 5 && dials.length <= 15, `${dials.length}`)
  stop()
})

test('with enough connections nobody is dialled', async () => {
  const known = Array.from({ length: 30 }, (_, i) => address(i, `p${i}`))
  const { clock, connected, dials, stop } = setting(known, known)
  await clock.run(10_000)
  assert.ok(connected.size >= TARGET_CONNECTIONS && connected.size <= 2 * TARGET_CONNECTIONS, `${connected.size}`)
  dials.length = 0
  await clock.run(60_000)
  assert.deepEqual(dials, [])
  stop()
})
