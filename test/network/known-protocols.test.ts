import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Peer, PeerData, PeerId } from '@libp2p/interface'
import { skipKnownProtocols } from '../../src/network/streams/known-protocols.ts'

test('only a repeated note of a protocol is kept from the peer store, and only for a minute', async () => {
  let [merges, nowMs] = [0, 0]
  const store = {
    async merge(_id: PeerId, { protocols = [] }: PeerData) {
      merges++
      return { protocols } as Peer
    },
  }
  skipKnownProtocols(store, { now: () => nowMs })
  const after = (id: PeerId, data: PeerData) => store.merge(id, data).then(() => merges)
  const [one, other] = [{} as PeerId, {} as PeerId]
  assert.equal(await after(one, { protocols: ['/a'] }), 1)
  assert.equal(await after(one, { protocols: ['/a'] }), 1)
  assert.equal(await after(other, { protocols: ['/a'] }), 2)
  assert.equal(await after(other, { tags: {} }), 3)
  assert.equal(await after(one, { protocols: ['/b'] }), 4)
  assert.equal(await after(one, { protocols: ['/b'], tags: {} }), 5)
  nowMs = 60_000
  assert.equal(await after(one, { protocols: ['/b'] }), 6)
})
