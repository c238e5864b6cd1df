/** The ledger as a value: its merge, its bound and its encoding. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { describeRun } from '../../src/observe/run-description.ts'
import { ENTRY_STATES, type Entries, type Ledger } from '../../src/ports/ledger.ts'
import { bounded } from '../../src/wire/ledger/bound.ts'
import { decodeNews, encodeNews, ledgerText, MAX_NEWS_BYTES, MAX_SPANS, readLedger } from '../../src/wire/ledger/encoding.ts'
import { ledgerOf, merged, NO_ENTRY } from '../../src/wire/ledger/merge.ts'
import { beating } from '../support/ledgers.ts'

const RUNS = { seed: 148, numRuns: 300 }

// Few values, so that ties are common.
const few = fc.nat(2)
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: null, freq: 3 })
const record = <T>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }) => fc.record(fields, { noNullPrototype: true })
const sent = { incarnation: few, clockMs: few }
const entry = record({
  ...{ steps: few, seconds: few, runSeconds: few, aloneStepsPerSecond: few },
  name: maybe(record({ incarnation: few, text: fc.constantFrom('ada', 'bo') })),
  heartbeat: maybe(record({ ...sent, state: fc.constantFrom(...ENTRY_STATES), stepsPerSecond: maybe(few), returnMean: maybe(few) })),
  report: maybe(
    record({
      ...{ ...sent, isTraining: fc.boolean(), successRate: maybe(few), savedSteps: maybe(few) },
      ...{ fastestStepsPerSecond: maybe(few), secondsLeft: maybe(few), spans: fc.array(fc.tuple(few, few), { maxLength: 2 }) },
      warnings: fc.array(record({ code: fc.constantFrom('disk_full', 'later_code'), steps: few }), { maxLength: 2 }),
    }),
  ),
})
const entries = record({
  byPeer: fc.dictionary(fc.constantFrom('a', 'b', 'c'), entry, { noNullPrototype: true }),
  summed: record({ peers: few, steps: few, mostSteps: few }),
})
const terms = record({
  incarnation: few,
  by: maybe(fc.constantFrom('a', 'b')),
  budget: maybe(record({ kind: fc.constant('total'), total: fc.constantFrom(10, 20) })),
  horizon: fc.constant(null),
  ended: maybe(fc.constantFrom('solved', 'plateau')),
})
const ledger: fc.Arbitrary<Ledger> = record({ terms: maybe(terms), trusted: entries, guests: entries })

test('the merge is commutative', () => {
  fc.assert(
    fc.property(ledger, ledger, (a, b) => assert.deepEqual(merged(a, b), merged(b, a))),
    RUNS,
  )
})

test('the merge is associative', () => {
  fc.assert(
    fc.property(ledger, ledger, ledger, (a, b, c) => assert.deepEqual(merged(merged(a, b), c), merged(a, merged(b, c)))),
    RUNS,
  )
})

test('the merge is idempotent, and no count falls', () => {
  const holds = (a: Ledger, b: Ledger) => {
    const both = merged(a, b)
    assert.deepEqual([merged(a, structuredClone(a)), merged(both, b)], [a, both])
    for (const [id, { steps, seconds }] of Object.entries(a.trusted.byPeer))
      assert.ok(both.trusted.byPeer[id]!.steps >= steps && both.trusted.byPeer[id]!.seconds >= seconds)
  }
  fc.assert(fc.property(ledger, ledger, holds), RUNS)
})

test('a ledger is read back as it was written, and is described alike in any order of merging', () => {
  const holds = (a: Ledger, b: Ledger) => {
    assert.deepEqual(readLedger(ledgerText({ ledger: a, heard: ['a'] })), { ledger: a, heard: ['a'] })
    assert.deepEqual(describeRun({ ledger: merged(a, b), heard: ['a'] }), describeRun({ ledger: merged(b, a), heard: ['a'] }))
  }
  fc.assert(fc.property(ledger, ledger, holds), RUNS)
})

test('the steps of many departed peers are summed without loss, and a running peer keeps its entry', () => {
  const { trusted } = ledgerOf('trusted', Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`p${i}`, beating(i + 1)])))
  const stepsOf = ({ byPeer, summed }: Entries) => Object.values(byPeer).reduce((sum, { steps }) => sum + steps, summed.steps)
  const kept = bounded(trusted, (id) => id === 'p0', 10)
  assert.deepEqual([stepsOf(kept), kept.summed.peers], [5_050, 94])
  assert.deepEqual(Object.keys(kept.byPeer), ['p0', 'p95', 'p96', 'p97', 'p98', 'p99'])
})

test('malformed and absurd news are refused, and the largest honest news fits', () => {
  const news = (more: object) => encodeNews({ entry: { ...NO_ENTRY, ...more }, terms: null, endsWithRun: false })
  const named = (text: string) => ({ name: { incarnation: 1, text } })
  for (const bad of [{ steps: -1 }, { steps: 1e14 }, { seconds: Number.NaN }, named('a\u001b[2J'), named('a'.repeat(200))])
    assert.equal(decodeNews(news(bad)), null, JSON.stringify(bad))
  for (const text of ['', '[]', '{"entry":[1]}']) assert.equal(decodeNews(new TextEncoder().encode(text)), null)
  const report = {
    ...{
      incarnation: 2e9,
      clockMs: 3e10,
      isTraining: true,
      successRate: 0.1234,
      savedSteps: 1e12,
      fastestStepsPerSecond: 1e6,
      secondsLeft: 1e6,
    },
    warnings: Array(8).fill({ code: 'a'.repeat(32), steps: 1e12 }),
    spans: Array(MAX_SPANS).fill([1_800_000_000.5, 1_000_000.5]),
  }
  const largest = news({ ...beating(1e12), ...named('é'.repeat(32)), report })
  assert.ok(decodeNews(largest) !== null && largest.length < MAX_NEWS_BYTES - 500, `${largest.length} bytes`)
})
