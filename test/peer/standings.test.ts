/** Who is behind whom, and what another peer's statistics add to a replica's. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RunningMoments, without } from '../../src/envs/wrappers/moments.ts'
import type { PeerStatus } from '../../src/observe/events.ts'
import { exchangesOf } from '../../src/peer/gossip/exchange-graph.ts'
import { NewSamples } from '../../src/peer/gossip/new-samples.ts'
import { withNames } from '../../src/peer/membership/names.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { Standings, standingOf } from '../../src/peer/membership/standings.ts'

const at = (learnedSteps: number, version = learnedSteps) => ({ version, learnedSteps })
const beat = (steps: number, clockMs: number, incarnation = 1) => ({ ...at(steps), incarnation, sequence: clockMs / 2_000, clockMs })

test('a peer is behind if it hardly learned while the other did, and both see it so', () => {
  for (const [mine, theirs, from, expected] of [
    [100, 1_000, null, 'ahead'],
    [950, 1_000, null, 'level'],
    [0, 30, null, 'level'],
    [950, 1_000, 950, 'ahead'],
    [400, 1_000, 100, 'level'],
    [200, 1_000, 100, 'ahead'],
  ] as const) {
    const together = from === null ? null : ([at(from), at(from)] as const)
    assert.equal(standingOf([at(mine), at(theirs)], together, 8), expected)
    assert.equal(standingOf([at(theirs), at(mine)], together, 8), expected === 'ahead' ? 'behind' : 'level')
  }
})

test('learned steps decide, and versions only beside a checkpoint that lacks them', () => {
  assert.equal(standingOf([at(12_000, 400), at(3_000, 900)], null, 8), 'behind')
  assert.equal(standingOf([at(12_000, 400), { version: 900 }], null, 8), 'ahead')
})

test('a slow peer is never behind while it is heard, and a sleeper is, although it first reads old heartbeats', () => {
  const standings = new Standings(8)
  for (let ms = 0; ms <= 10_000; ms += 2_000) standings.hear('a', at(ms / 1_000), beat(ms / 10, ms), ms, 5_000)
  assert.equal(standings.of('a')?.standing, 'level')
  for (let i = 1; i <= 25; i++) standings.hear('a', at(10), beat(1_000 + 10 * i, 10_000 + 2_000 * i), 60_000 + i, 5_000)
  assert.equal(standings.of('a')?.standing, 'ahead')
})

test('a machine whose clocks stood still finds itself behind', () => {
  const standings = new Standings(8)
  standings.hear('a', at(100), beat(100, 2_000), 2_000, 5_000)
  standings.hear('a', at(110), beat(1_000, 92_000), 4_000, 5_000)
  assert.equal(standings.of('a')?.standing, 'ahead')
})

test('the common past outlasts a restart', () => {
  const before = new Standings(8)
  before.hear('parted', at(100), beat(100, 0), 0, 5_000)
  before.hear('near', at(990), beat(990, 59_000), 59_000, 5_000)
  const after = new Standings(8, before.saved(at(1_000), 55_000))
  for (const id of ['parted', 'near']) after.hear(id, at(1_000), beat(1_500, 90_000), 0, 5_000)
  assert.deepEqual([after.of('parted')?.standing, after.of('near')?.standing], ['level', 'ahead'])
})

test('a joiner that has kept its own newer weights is ahead of the peer that it joined', () => {
  const standings = new Standings(8)
  for (const id of ['kept', 'copied']) standings.level(id, [at(100), at(100)], 0, true)
  standings.hear('kept', at(101), beat(900, 0), 500, 5_000)
  standings.hear('copied', at(200), beat(100, 0), 500, 5_000)
  assert.deepEqual([standings.of('kept')?.standing, standings.of('copied')?.standing], ['ahead', 'level'])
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
  const source = new RemotePeers().hear('source', 0)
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
