/** Sums over a network in memory, with members that send bad parts or none; and the plan of an iteration. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allReduceOf } from '../../src/cooperation/group-time.ts'
import { Exchange } from '../../src/peer/group/exchange.ts'
import { DEADLINE, KEPT_MESSAGES } from '../../src/peer/group/limits.ts'
import { Mailbox, type MailboxOptions } from '../../src/peer/group/mailbox.ts'
import { nextPlan } from '../../src/peer/group/plan.ts'
import type { Part } from '../../src/ports/group.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { KEPT_CONNECTIONS } from '../../src/sim/limits.ts'
import { memoryNetwork } from '../../src/sim/network/network.ts'
import { decodeMessage, encodeMessage, type MemberStatus } from '../../src/wire/group/messages.ts'

const IDS = ['a', 'b', 'c']
const DEADLINE_MS = DEADLINE.leastMs
const LAN = { latencyMs: 0.1, msPerByte: 8e-6 }
const status = (id: string, more: Partial<MemberStatus> = {}): MemberStatus => ({
  ...{ id, serial: id.charCodeAt(0), digest: 1, steps: 100, scheduleAt: 100, iterationMs: 100, share: 1 / 3, mixes: false },
  ...{ reaches: [...IDS, 'd'], link: LAN, ...more },
})
const rolls = (statuses: MemberStatus[], newcomers: MemberStatus[] = []) => statuses.map((each) => ({ status: each, newcomers }))
const plan = nextPlan(rolls(IDS.map((id) => status(id))), null)

async function three(length: number, untrusted = '') {
  const clock = new VirtualClock()
  const hub = memoryNetwork(clock, { delayMs: 1 })
  const { signal } = new AbortController()
  const networks = IDS.map((id) => hub.join(id))
  for (const network of networks) await network.start(signal)
  await clock.during(Promise.all(networks.map((network, i) => network.dial(`/memory/${(i + 1) % 3}`, signal))), 100)
  const mailboxes = networks.map((network) => {
    const known = { run: { id: 'run', parameterCount: length, normaliserSizes: [] }, trusted: { may: (id: string) => id !== untrusted } }
    const mailbox = new Mailbox({ ...known, network, clock, signal, refuse() {} } as unknown as MailboxOptions)
    mailbox.open((id) => IDS.includes(id))
    return mailbox
  })
  const exchanges = mailboxes.map((mailbox, i) => new Exchange({ self: IDS[i]!, clock, mailbox, plan, before: null }))
  // Weights 1, 3 and 4 of 1, 2 and 3 times a pattern.
  const parts: Part[] = [1, 3, 4].map((weight, i) => ({
    weight,
    sums: Float64Array.of(10 ** i),
    values: Float32Array.from({ length }, (_, at) => (i + 1) * pattern(at)),
  }))
  const totals = (count = 3) => clock.during(Promise.all(exchanges.slice(0, count).map((each, i) => each.total(parts[i]!))), 60_000)
  return { hub, signal, clock, networks, mailboxes, exchanges, parts, totals }
}

const pattern = (at: number) => 1e-7 * (1 + (at % 7))

function assertAll(totals: Part[], [weight, sum, times]: number[], error: number) {
  for (const total of totals) assert.deepEqual(total, totals[0])
  assert.deepEqual([totals[0]!.weight, ...totals[0]!.sums], [weight, sum])
  assert.ok(totals[0]!.values.every((value, at) => Math.abs(value / pattern(at) / times! - 1) < error))
}

const ALL = [8, 111, 19 / 8]
const FIRST_TWO = [4, 11, 7 / 4]

for (const [way, length, bytesPerValue, error] of [
  ['to everybody', 5_000, 8, 1e-6],
  ['in ranges', 40_001, 16 / 3, 1e-6],
  ['in ranges of 16 bits', 70_001, 8 / 3, 1e-3],
] as const) {
  test(`${way}: all get the same bits of the weighted mean`, async () => {
    const { totals, networks } = await three(length)
    assertAll(await totals(), ALL, error)
    assert.ok(Math.abs(networks[0]!.counters().bytesOut - bytesPerValue * length) < 1_000)
  })

  test(`${way}: a part with one value that is not finite is left out by all, and counted`, async () => {
    const { totals, parts, mailboxes } = await three(length)
    parts[2]!.values[5] = Number.NaN
    assertAll(await totals(), FIRST_TWO, error)
    assert.deepEqual(
      mailboxes.map(({ refused }) => refused),
      [1, 1, 1],
    )
  })
}

test('a part of another length is left out and counted, and so are bytes that are no message', async () => {
  const { totals, parts, mailboxes } = await three(100)
  parts[2] = { ...parts[2]!, values: new Float32Array(99) }
  assertAll((await totals()).slice(0, 2), FIRST_TWO, 1e-6)
  mailboxes[2]!.send(['a', 'b'], Uint8Array.of(1, 0, 0, 0, 123))
  assertAll(await totals(2), FIRST_TWO, 1e-6)
  assert.equal(mailboxes[0]!.refused, 2)
})

test('nothing of an untrusted peer is read, and little is kept of a trusted one', async () => {
  const { totals, mailboxes, clock } = await three(100, 'c')
  assertAll((await totals()).slice(0, 2), FIRST_TWO, 1e-6)
  for (let i = 0; i < 100; i++) for (const from of [1, 2]) mailboxes[from]!.send(['a'], { kind: 'parted', tag: plan.tag })
  await clock.run(10)
  assert.deepEqual(
    ['b', 'c'].map((id) => mailboxes[0]!.of(id).messages.length),
    [KEPT_MESSAGES, 0],
  )
})

test('a member that stalls after its part reached only one other costs one deadline, and the others keep each other', async (t) => {
  const { exchanges, parts, mailboxes, clock } = await three(100)
  const send = mailboxes[2]!.send.bind(mailboxes[2])
  t.mock.method(mailboxes[2]!, 'send', (...[to, message]: Parameters<typeof send>) => to[0] === 'a' && send(to, message))
  void exchanges[2]!.total(parts[2]!)
  const twice = async (i: number) => [(await exchanges[i]!.total(parts[i]!)).weight, (await exchanges[i]!.total(parts[i]!)).weight]
  assert.deepEqual(await clock.during(Promise.all([0, 1].map(twice)), DEADLINE_MS + 10), [
    [8, 4],
    [4, 4],
  ])
})

test('a crowded member closes other connections, although those to its group have been idle longest', async () => {
  const { hub, signal, clock, networks, totals } = await three(100)
  for (let i = 0; i < KEPT_CONNECTIONS; i++) {
    const other = hub.join(`other ${i}`)
    await other.start(signal)
    await clock.during(other.dial('/memory/0', signal), 100)
  }
  assert.equal(networks[0]!.peers().length, KEPT_CONNECTIONS)
  assertAll(await totals(), ALL, 1e-6)
})

test('the link decides on float16 and reduce-scatter', () => {
  const chosen = (members: number, link: typeof LAN) => {
    const { inHalves, isScattered } = allReduceOf(members, 10_000, link)
    return [inHalves, isScattered]
  }
  // At 20 Mbit/s a copy in float16 takes 8 ms. Scattering saves 1.5 copies of four members and 13 of sixteen, for 40 ms more.
  const internet = { latencyMs: 40, msPerByte: 4e-4 }
  assert.deepEqual(chosen(4, LAN), [false, false])
  assert.deepEqual(chosen(4, internet), [true, false])
  assert.deepEqual(chosen(16, internet), [true, true])
})

test("a contribution's header comes back as it went, unless it is cut short or impossible", () => {
  const head = { kind: 'part', tag: plan.tag, exchange: 3, weight: 64, refused: 5, sums: 1, scale: 0.5 } as const
  const { bytes, body } = encodeMessage(head, 8)
  assert.deepEqual(decodeMessage(bytes), { ...head, body })
  for (let length = 0; length < body.byteOffset; length++) assert.equal(decodeMessage(bytes.subarray(0, length)), null)
  for (const bad of [{ weight: -1 }, { weight: Number.NaN }, { scale: Number.POSITIVE_INFINITY }])
    assert.equal(decodeMessage(encodeMessage({ ...head, ...bad }).bytes), null)
})

test('a header may have unknown fields, but no impossible ones', () => {
  const decoded = (more: object) => decodeMessage(encodeMessage({ kind: 'knock', status: { ...status('a'), ...more } }).bytes)
  assert.deepEqual(decoded({ later: 1 }), { kind: 'knock', status: status('a'), body: new Uint8Array(0) })
  for (const bad of [{ iterationMs: 0 }, { share: 2 }, { steps: Number.NaN }, { reaches: Array(99).fill('a') }])
    assert.equal(decoded(bad), null)
})

test("the state is that of most members, in a tie the lowest id's, or a newcomer's with more steps", () => {
  const source = (digests: number[], newcomers: MemberStatus[] = []) =>
    nextPlan(rolls(digests.map((digest, i) => status(IDS[i]!, { digest, steps: 100 + i })).reverse(), newcomers), plan).source
  assert.deepEqual([source([1, 2, 2]), source([1, 1, 2]), source([3, 2, 1])], ['b', 'a', 'a'])
  assert.deepEqual(
    [50, 500].map((steps) => source([1, 1, 1], [status('d', { digest: 9, steps })])),
    ['a', 'd'],
  )
})

test('members reach each other, and a newcomer is known to all of them', () => {
  const ids = (all: ReturnType<typeof rolls>) =>
    nextPlan(all, plan)
      .statuses.map(({ id }) => id)
      .join('')
  assert.equal(ids(rolls([status('a', { reaches: ['b'] }), status('b'), status('c')])), 'ab')
  assert.equal(ids(rolls([status('a'), status('b')], [status('d')])), 'abd')
  assert.equal(ids([...rolls([status('a')], [status('d')]), ...rolls([status('b')])]), 'ab')
})

test('shares follow the speeds, but not their noise', () => {
  const shares = (iterationMs: number) =>
    nextPlan(rolls([status('a'), status('b'), status('c', { iterationMs })]), plan).statuses.map(({ share }) => share.toFixed(3))
  assert.deepEqual(shares(300), ['0.429', '0.429', '0.143'])
  assert.deepEqual(shares(104), ['0.333', '0.333', '0.333'])
})

test('a member is late once most of the others have waited for it', async () => {
  const isLate = async (early: number, ownAfterMs: number) => {
    const { clock, exchanges, parts, signal } = await three(4)
    const awaited = exchanges[0]!.isAwaited(50)
    const totals = exchanges.map((each, i) => clock.sleep(i > 0 && i <= early ? 0 : ownAfterMs, signal).then(() => each.total(parts[i]!)))
    return (await clock.during(Promise.all([awaited, ...totals]), 60_000))[0]
  }
  assert.deepEqual([await isLate(2, 200), await isLate(2, 30), await isLate(1, 200)], [true, false, false])
})
