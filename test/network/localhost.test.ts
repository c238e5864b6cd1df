/** Which addresses are this machine, and that no name leads from there to another. */
import assert from 'node:assert/strict'
import dns from 'node:dns'
import { test } from 'node:test'
import { lookUpLoopback } from '../../src/network/streams/loopback-lookup.ts'
import { isLoopback } from '../../src/util/addresses/address.ts'
import { forever, loopbackSwarm } from './support.ts'

test('every spelling of loopback is loopback, and no name that only resembles one', () => {
  const here = 'ip4/127.8.0.1 ip6/::1 ip6/0:0:0:0:0:0:0:1 ip6/::ffff:127.0.0.1 dns/localhost dns4/LocalHost dns6/localhost.'
  const elsewhere =
    'ip4/192.0.2.127 ip6/::11 ip6/1::1 ip6/::ffff:192.0.2.1 dns/127.0.0.1.test dns/localhost.test dns/a.localhost dnsaddr/localhost'
  const all = `${here} ${elsewhere}`.split(' ')
  assert.equal(all.filter((host) => isLoopback(`/${host}/tcp/1`)).join(' '), here)
})

test('a resolver cannot lead localhost to another machine', async (context) => {
  const answers = [{ address: '192.0.2.1', family: 4 }]
  context.mock.method(dns, 'lookup', (_: string, __: object, answer: (...found: unknown[]) => void) => answer(null, answers))
  const found = (all: boolean) => new Promise((resolve) => lookUpLoopback('localhost', { all }, (_, address) => resolve(address)))
  assert.equal(await found(false), '127.0.0.1')
  answers.push({ address: '::1', family: 6 })
  assert.deepEqual(await found(true), [{ address: '::1', family: 6 }])
})

test('a dial of localhost does not depend on the resolver', async (context) => {
  const [one, other] = [loopbackSwarm(1), loopbackSwarm(2)]
  context.after(() => Promise.all([one.stop(), other.stop()]))
  await Promise.all([one.start(forever), other.start(forever)])
  context.mock.method(dns, 'lookup', (_: string, __: object, answer: (error: Error) => void) => setImmediate(answer, new Error('unknown')))
  await one.dial(other.addresses()[0]!.replace('/ip4/127.0.0.1/', '/dns4/LOCALHOST/'), forever)
  assert.ok(isLoopback(one.peers()[0]!.observed!))
})
