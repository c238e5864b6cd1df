import assert from 'node:assert/strict'
import { test } from 'node:test'
import { byReach } from '../../src/util/addresses/address-reach.ts'

const RELAYED = '/ip4/203.0.113.9/tcp/4001/p2p/R/p2p-circuit'

test('addresses come by reach: public, relay, own network, spare ones, bridges, this machine; equals keep their order', () => {
  const sorted = [
    '/dns4/example.org/tcp/1',
    '/ip4/203.0.113.5/tcp/1',
    '/ip6/2001:db8:1::1/tcp/1',
    RELAYED,
    '/ip4/192.168.1.5/tcp/1',
    '/ip4/100.64.0.7/tcp/1',
    '/ip6/fd00::1/tcp/1',
    '/ip6/2001:db8:1::2/tcp/1',
    '/ip4/172.17.0.1/tcp/1',
    '/ip4/127.0.0.1/tcp/1',
    '/ip6/::1/tcp/1',
  ]
  const bridges = new Set(['172.17.0.1'])
  assert.deepEqual(byReach(sorted, bridges), sorted)
  const mixed = [9, 8, 3, 0, 4, 1, 2, 10, 5, 6, 7].map((i) => sorted[i]!)
  assert.deepEqual(byReach(mixed, bridges), sorted)
})

test('whoever does not know the bridges of another machine leaves them where it put them', () => {
  const told = ['/ip4/192.168.1.5/tcp/1', '/ip4/172.17.0.1/tcp/1', '/ip4/127.0.0.1/tcp/1']
  assert.deepEqual(byReach(told), told)
})
