import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Scaler } from '../../src/peer/gossip/snapshots/scaler.ts'
import type { RateRule } from '../../src/wire/manifest.ts'

const rule: RateRule = { rule: 'sqrt', from: 1, cap: 3 }

const PLAIN = { rule: 'snapshots' as const, group: false, strategy: 'broadcast', period: 4, codec: 'f32', partner: 'all', robust: 'clip' }
const SCALED = { ...PLAIN, rate: rule, shrink: 8 }

type Manifest = ConstructorParameters<typeof Scaler>[0]['manifest']

/** The rate factor, the shrink factor and the period after a round with each of these numbers of peers. */
function scaled(manifest: Manifest, peers: readonly number[], { together = true, collectsAlone = false } = {}): number[][] {
  let [rateFactor, shrink, present] = [1, 1, 1]
  const scaler = new Scaler({
    manifest,
    learner: {
      async setRateFactor(factor) {
        rateFactor = factor
      },
      async setShrink(times) {
        shrink = times
      },
    },
    consensus: { together, period: 4 },
    rounds: () => 0,
    isThere: (id) => Number(id) < present - 1,
    collectsAlone: () => collectsAlone,
  })
  return peers.map((count) => {
    present = count
    void scaler.mixed(Array.from({ length: count - 1 }, (_, i) => String(i)))
    return [rateFactor, shrink, scaler.period]
  })
}

/** Enough rounds of four peers for the rate factor to settle. */
const FOUR = [4, 4, 4, 4]

test('a manifest without rules scales nothing', () => {
  assert.deepEqual(scaled({ averaging: PLAIN }, FOUR).at(-1), [1, 1, 4])
})

test('rate and rollouts follow the peers that were mixed, while their replicas agree', () => {
  assert.deepEqual(scaled({ averaging: SCALED }, FOUR).at(-1), [2, 4, 4])
  assert.deepEqual(scaled({ averaging: SCALED, experience: { share: 0.2 } }, FOUR).at(-1), [2, 4, 4])
  assert.deepEqual(scaled({ averaging: SCALED }, FOUR, { together: false }).at(-1), [1, 1, 4])
})

test('rollouts shrink by powers of two, up to the cap', () => {
  assert.deepEqual(
    scaled({ averaging: SCALED }, [1, 2, 3, 4, 5, 8, 16, 17, 100]).map(([, shrink]) => shrink),
    [1, 2, 2, 4, 4, 8, 8, 8, 8],
  )
})

test('peers that share their replay for now learn as one and average ten times as seldom', () => {
  const of = (collectsAlone: boolean) => scaled({ averaging: SCALED, experience: { share: 1, auto: true } }, FOUR, { collectsAlone }).at(-1)
  assert.deepEqual(of(false), [1, 1, 40])
  assert.deepEqual(of(true), [2, 4, 4])
})

/** The rate factor after each of these numbers of peers. */
function after(peers: readonly number[], chosen: RateRule | null = rule): number[] {
  return scaled({ averaging: { ...PLAIN, rate: chosen ?? undefined } }, peers).map(([factor]) => factor!)
}

test('the rate factor rises by a quarter at a time to the root of the peers, and stays', () => {
  const factors = after(Array(5).fill(4))
  assert.deepEqual(factors, [1.25, 1.5625, 1.953125, 2, 2])
})

test('falls at once', () => {
  const factors = after([...Array(20).fill(9), 4, 1, 9])
  assert.deepEqual(factors.slice(19), [3, 2, 1, 1.25])
})

test('never passes the cap, and begins to rise beyond `from` peers', () => {
  assert.equal(after(Array(30).fill(1_000)).at(-1), 3)
  assert.equal(after(Array(30).fill(4), { ...rule, from: 4 }).at(-1), 1)
  assert.equal(after(Array(30).fill(16), { ...rule, from: 4 }).at(-1), 2)
})

test('a crowd of a thousand that is there every other round moves it by a quarter', () => {
  const factors = after(Array.from({ length: 50 }, (_, i) => (i % 2 === 0 ? 1_000 : 1)))
  assert.equal(Math.max(...factors), 1.25)
})

test('is 1 without a rule and alone', () => {
  assert.deepEqual(after([8, 8, 8], null), [1, 1, 1])
  assert.deepEqual(after([1, 1, 1]), [1, 1, 1])
})
