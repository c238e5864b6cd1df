/** Who is behind whom, and what another peer's statistics add to a replica's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RunningMoments, without } from '../../src/envs/wrappers/moments.ts'
import type { PeerStatus } from '../../src/observe/events.ts'
import { exchangesOf } from '../../src/peer/averaging/exchange-graph.ts'
import { NewSamples } from '../../src/peer/averaging/new-samples.ts'
import { Standings, standingOf } from '../../src/peer/joining/standings.ts'
import { Authors } from '../../src/peer/membership/authors.ts'
import { withNames } from '../../src/peer/membership/names.ts'
import { countingSleep } from '../../src/util/sleep-time.ts'

test('a peer is behind if it hardly learned while the other did, and both see it so', () => {
  for (const [mine, theirs, from, expected] of [
    [100, 1_000, null, 'ahead'],
    [950, 1_000, null, 'level'],
    [0, 30, null, 'level'],
    [950, 1_000, 950, 'ahead'],
    [400, 1_000, 100, 'level'],
    [200, 1_000, 100, 'ahead'],
  ] as const) {
    const together = from === null ? null : { mine: from, theirs: from }
    assert.equal(standingOf({ mine, theirs }, together, 8), expected)
    assert.equal(standingOf({ mine: theirs, theirs: mine }, together, 8), expected === 'ahead' ? 'behind' : 'level')
  }
})

test('a slow peer is never behind while it is heard, and a sleeper is, although it first reads old messages', () => {
  const standings = new Standings(8, () => 5_000)
  for (let second = 0; second <= 10; second++) standings.hear('a', { mine: second, theirs: 100 * second }, 1_000 * second, false)
  assert.equal(standings.of('a'), 'level')
  for (let i = 1; i <= 50; i++) standings.hear('a', { mine: 10, theirs: 1_000 + 10 * i }, 60_000 + i, false)
  assert.equal(standings.of('a'), 'ahead')
})

test('a joiner that has kept its own newer weights is ahead of the peer that it joined', () => {
  const standings = new Standings(8, () => 5_000)
  for (const id of ['kept', 'copied']) standings.serve(id, 100, 0)
  standings.hear('kept', { mine: 101, theirs: 900 }, 500, false)
  standings.hear('copied', { mine: 200, theirs: 100 }, 500, false)
  assert.deepEqual([standings.of('kept'), standings.of('copied')], ['ahead', 'level'])
})

test("a sleep counts as silence, although the machine's monotonic clock stood still", () => {
  const time = { ms: 0, seconds: 1_000 }
  const now = countingSleep({ now: () => time.ms, unixSeconds: () => time.seconds })
  const at = (ms: number, seconds: number) => {
    Object.assign(time, { ms, seconds })
    return now()
  }
  assert.deepEqual([at(10, 1_001), at(1_010, 1_062), at(2_010, 500)], [10, 61_010, 62_010])
})

function momentsOf(...values: number[]) {
  const moments = new RunningMoments(1)
  moments.add(Float64Array.from(values), values.length)
  return moments
}
const rounded = ({ count, mean, m2 }: ReturnType<RunningMoments['all']>) => [count, mean[0]!.toFixed(6), m2[0]!.toFixed(6)]

test('inherited statistics stay, and each later sample of another peer counts once', () => {
  assert.deepEqual(rounded(without(momentsOf(1, 2, 3, 10).own(), momentsOf(10).own())), [3, '2.000000', '2.000000'])
  const joiner = momentsOf(7)
  // The source inherited 100 and 200, and has itself seen 1 and 2.
  joiner.adopt(momentsOf(100, 200, 1, 2).own(), false)
  const samples = new NewSamples({ slices: [] })
  samples.begin({ normalisers: [joiner.all()], ownNormalisers: [joiner.own()] })
  const source = new Authors().hear('source', 0)
  // Before its last report, the source has lost its own samples.
  for (const seen of [[1, 2], [1, 2, 3, 4, 5, 6], [9]]) joiner.setReported(samples.of(source, [momentsOf(...seen).own()]))
  assert.deepEqual(rounded(joiner.all()), rounded(momentsOf(100, 200, 1, 2, 3, 4, 5, 6, 7, 9).own()))
})

test("a peer that catches up has exactly its source's statistics, whether or not those hold its own samples", () => {
  for (const own of [
    [1, 2],
    [-500, 500],
    [1, 2, 3, 4, 5],
  ]) {
    const moments = momentsOf(...own)
    moments.adopt(momentsOf(1, 2, 30, 40).own(), true)
    assert.deepEqual(rounded(moments.all()), rounded(momentsOf(1, 2, 30, 40).own()))
  }
})

test('a warning names a peer, and keeps its id in an address', () => {
  assert.equal(withNames('Peer A1 at /p2p/A1, and peer B2.', new Map([['A1', 'desk']])), 'Peer desk at /p2p/A1, and peer B2.')
})

test("the graph has the other peers' exchanges too, and none of a silent peer", () => {
  const peers = [...'bcde'].map((id) => ({ id, state: id === 'e' ? 'silent' : 'alive', mixes: id === 'c' ? 0 : 1 }))
  const status = { peer: 'a', strategy: 'broadcast', peers } as unknown as PeerStatus
  const lines = (rule: string) => exchangesOf(status, rule).map(({ a, b }) => a + b)
  assert.deepEqual(lines('ring'), ['ab', 'ad', 'bc', 'cd'])
  assert.deepEqual(lines('all'), ['ab', 'ad', 'bc', 'bd', 'cd'])
})
