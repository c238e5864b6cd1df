import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Heartbeat } from '../../src/wire/heartbeat.ts'
import { decodeHeartbeat, encodeHeartbeat } from '../../src/wire/heartbeat.ts'
import { MAX_ADDRESS_CHARACTERS, MAX_HEARTBEAT_ADDRESSES, MAX_HEARTBEAT_BYTES, SKETCH_BUCKETS } from '../../src/wire/limits.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { refusal, survivesDamage } from '../support/refusal.ts'

const suffix = `/p2p/${examplePeerId(1)}`

const heartbeat: Heartbeat = {
  incarnation: 1_700_000_000,
  sequence: 12,
  epoch: 34,
  version: 2 ** 40 + 5,
  steps: 987_654,
  returnMean: 475.25,
  learnedSteps: 900,
  roundSteps: 64,
  lostSteps: 3,
  clockMs: 12_000,
  // Halves, so that they survive exactly.
  sketch: Float32Array.from({ length: SKETCH_BUCKETS }, (_, i) => (i - 128) / 128),
  holding: true,
  leaving: false,
  observing: false,
  addresses: [`/ip4/192.168.1.10/tcp/4001${suffix}`, `/ip6/fe80::1/tcp/4001${suffix}`],
}

test('a heartbeat survives the round trip', () => {
  assert.deepEqual(decodeHeartbeat(encodeHeartbeat(heartbeat)), heartbeat)
  const other: Heartbeat = { ...heartbeat, returnMean: null, holding: false, leaving: true, observing: true, addresses: [] }
  assert.deepEqual(decodeHeartbeat(encodeHeartbeat(other)), other)
  assert.equal(encodeHeartbeat(other).length, 605)
})

test('any heartbeat survives the round trip, its sketch within the precision of halves', () => {
  const counter = fc.maxSafeNat()
  const any = fc.record({
    incarnation: counter,
    sequence: counter,
    epoch: counter,
    version: counter,
    steps: counter,
    returnMean: fc.option(fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0)),
    learnedSteps: fc.maxSafeNat(),
    roundSteps: fc.nat(),
    lostSteps: fc.maxSafeNat(),
    clockMs: fc.maxSafeNat(),
    sketch: fc.float32Array({ minLength: SKETCH_BUCKETS, maxLength: SKETCH_BUCKETS, noNaN: true, noDefaultInfinity: true }),
    holding: fc.boolean(),
    leaving: fc.boolean(),
    observing: fc.boolean(),
    addresses: fc.array(fc.stringMatching(/^[!-~]{1,20}$/), { maxLength: MAX_HEARTBEAT_ADDRESSES }),
  })
  const property = fc.property(any, (sent) => {
    const bytes = encodeHeartbeat(sent)
    assert.ok(bytes.length <= MAX_HEARTBEAT_BYTES)
    const { sketch, ...received } = decodeHeartbeat(bytes)
    const { sketch: exact, ...rest } = sent
    assert.deepEqual(received, rest)
    const largest = exact.reduce((max, value) => Math.max(max, Math.abs(value)), 0)
    sketch.forEach((value, i) => {
      assert.ok(Math.abs(value - exact[i]!) <= Math.abs(exact[i]!) * 2 ** -10 + largest * 2 ** -24 + 1e-44)
    })
  })
  fc.assert(property, { numRuns: 100, seed: 5 })
})

test('ten addresses fit; what does not fit is left out from the end', () => {
  const many = Array.from({ length: 40 }, (_, i) => `/ip4/192.168.100.${100 + i}/tcp/40001${suffix}`)
  const bytes = encodeHeartbeat({ ...heartbeat, addresses: many })
  assert.ok(bytes.length <= MAX_HEARTBEAT_BYTES)
  const { addresses } = decodeHeartbeat(bytes)
  assert.ok(addresses.length >= 10, String(addresses.length))
  assert.deepEqual(addresses, many.slice(0, addresses.length))
  const long = [`/dns/${'x'.repeat(MAX_ADDRESS_CHARACTERS)}`, 'with space', '/ip4/1.2.3.4/tcp/5']
  assert.deepEqual(decodeHeartbeat(encodeHeartbeat({ ...heartbeat, addresses: long })).addresses, ['/ip4/1.2.3.4/tcp/5'])
  const twins = ['/ip4/1.2.3.4/tcp/5', '/ip4/1.2.3.4/tcp/5']
  assert.deepEqual(decodeHeartbeat(encodeHeartbeat({ ...heartbeat, addresses: twins })).addresses, twins)
})

test('a replica that is not finite still has a heartbeat', () => {
  assert.ok(
    decodeHeartbeat(encodeHeartbeat({ ...heartbeat, sketch: new Float32Array(SKETCH_BUCKETS).fill(Number.NaN) })).sketch.every(
      (value) => value === 0,
    ),
  )
})

test('another major version, a long message and impossible values are refused', () => {
  const bytes = encodeHeartbeat(heartbeat)
  const changed = (offset: number, ...values: number[]) => {
    const copy = bytes.slice()
    copy.set(values, offset)
    return copy
  }
  const { code, message } = refusal(() => decodeHeartbeat(changed(4, 3)))
  assert.deepEqual([code, message], ['protocol_version', 'A heartbeat speaks protocol 3.1, we speak 2.1.'])
  const cases = [
    new Uint8Array(MAX_HEARTBEAT_BYTES + 1),
    changed(0, 0x48),
    changed(6, 16),
    changed(7, MAX_HEARTBEAT_ADDRESSES + 1),
    changed(14, 0x20), // incarnation 2^53
    changed(80, 0, 0, 0, 0, 0, 0, 0xf0, 0x7f), // mean return infinite
    changed(88, 0, 0, 0xc0, 0x7f), // scale NaN
    changed(88, 0, 0, 0x80, 0xbf), // scale -1
    changed(92, 0x01, 0x3c), // sketch value over 1
    changed(92, 0x00, 0x7e), // sketch value NaN
    Buffer.concat([bytes, Uint8Array.of(0)]),
  ]
  for (const [i, forgery] of cases.entries()) assert.equal(refusal(() => decodeHeartbeat(forgery)).code, 'bad_beacon', `case ${i}`)
})

test('any damage gives a heartbeat or a typed error', () => {
  survivesDamage(encodeHeartbeat(heartbeat), decodeHeartbeat)
})

test('however many Docker networks a machine has, its relays and its own network are told', () => {
  const relayed = ['R', 'S'].map((relay) => `/ip4/203.0.113.9/tcp/4001/p2p/${relay.repeat(52)}/p2p-circuit${suffix}`)
  const local = `/ip4/192.168.178.23/tcp/40123${suffix}`
  const docker = Array.from({ length: 14 }, (_, i) => `/ip4/172.${17 + i}.0.1/tcp/40123${suffix}`)
  const addresses = [`/ip4/127.0.0.1/tcp/40123${suffix}`, local, ...docker, ...relayed]
  const told = decodeHeartbeat(encodeHeartbeat({ ...heartbeat, addresses })).addresses
  assert.deepEqual(told.slice(0, 3), [...relayed, local])
})
