/** Peers of a run with partners in groups tell each other whom they did not reach. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerContext } from '../../src/peer/membership/context.ts'
import { EXCUSED_MS, HEARTBEAT_BURST, TOTAL_HEARTBEAT_RATE } from '../../src/peer/membership/limits.ts'
import { Missing } from '../../src/peer/membership/missing.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import type { Heartbeat } from '../../src/wire/heartbeat.ts'
import { decodeMissing, encodeMissing } from '../../src/wire/missing.ts'
import { examplePeerId } from '../support/peer-ids.ts'

const [me, lost, one, two, stranger] = [1, 2, 3, 4, 5].map(examplePeerId) as [string, string, string, string, string]

/** Knows `lost`, in its incarnation 7, and the witnesses `one` and `two`. */
function watcher() {
  const remotes = new RemotePeers()
  const published: Uint8Array[] = []
  const refused: string[] = []
  const state = { nowMs: 0, accused: 0 }
  for (const id of [lost, one, two]) {
    const heartbeat = { incarnation: 7, addresses: ['/memory/1'] } as unknown as Heartbeat
    remotes.change(remotes.hear(id, 0), { state: 'alive', heartbeat })
  }
  const context = {
    remotes,
    clock: { now: () => state.nowMs },
    network: { id: me, publish: async (_topic: string, bytes: Uint8Array) => published.push(bytes) },
    run: { id: 'a run' },
    incarnation: 3,
    refuse: (_peer: string, code: string) => refused.push(code),
  } as unknown as PeerContext
  const missing = new Missing({
    ...context,
    onMissing: (remote) => remotes.change(remote, { state: 'silent' }),
    onAccused: () => state.accused++,
  })
  const says = (witness: string, id = lost, incarnation = 7) => missing.receive(witness, encodeMissing({ id, incarnation }))
  return { remotes, missing, published, refused, state, says, stateOfLost: () => remotes.get(lost)!.state }
}

test('a peer that two did not reach is silent; one witness, however often it says so, and strangers are not enough', () => {
  const { says, stateOfLost } = watcher()
  assert.deepEqual([says(one), says(one), says(stranger), stateOfLost()], ['accept', 'ignore', 'ignore', 'alive'])
  assert.deepEqual([says(two, lost, 6), stateOfLost()], ['ignore', 'alive'], 'of an earlier life')
  assert.deepEqual([says(two), stateOfLost()], ['accept', 'silent'])
})

test('what this peer found itself counts, and all are told once', async () => {
  const { missing, published, says, stateOfLost } = watcher()
  await missing.tell(lost)
  await missing.tell(lost)
  assert.deepEqual(published.map(decodeMissing), [{ id: lost, incarnation: 7 }])
  assert.equal(stateOfLost(), 'alive')
  says(one)
  assert.equal(stateOfLost(), 'silent')
})

test('a peer that speaks again is excused for a while, in this life', () => {
  const { remotes, missing, says, state, stateOfLost } = watcher()
  const speak = (incarnation: number) => {
    const remote = remotes.get(lost)!
    remotes.change(remote, { state: 'alive', heartbeat: { ...remote.heartbeat!, incarnation } })
    missing.heard(remote)
  }
  says(one)
  speak(7)
  assert.deepEqual([says(one), says(two), stateOfLost()], ['ignore', 'ignore', 'alive'])
  state.nowMs = EXCUSED_MS
  assert.deepEqual([says(one), says(two), stateOfLost()], ['accept', 'accept', 'silent'])
  speak(8)
  assert.deepEqual([says(one, lost, 8), says(two, lost, 8), stateOfLost()], ['accept', 'accept', 'silent'])
})

test('a peer that hears this of itself answers; what is damaged or comes too often is refused', () => {
  const { missing, says, state, refused } = watcher()
  assert.deepEqual([says(one, me, 2), state.accused, says(one, me, 3), state.accused], ['ignore', 0, 'ignore', 1])
  const damaged = encodeMissing({ id: lost, incarnation: 7 })
  damaged[14] = 1
  assert.deepEqual([missing.receive(one, damaged), refused], ['reject', ['bad_beacon']])
  for (let i = 3; i < HEARTBEAT_BURST; i++) assert.notEqual(says(one), 'excess')
  assert.deepEqual([says(one), refused.at(-1)], ['excess', 'rate_limited'])
  const crowd = Array.from({ length: TOTAL_HEARTBEAT_RATE.burst / HEARTBEAT_BURST }, (_, i) => examplePeerId(100 + i))
  for (const id of crowd) for (let i = 0; i < HEARTBEAT_BURST; i++) says(id)
  assert.deepEqual([says(stranger), refused.at(-1)], ['ignore', 'rate_limited_total'])
})
