import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Measurements, scaling } from '../../src/peer/averaging/scaling.ts'
import type { RateRule } from '../../src/wire/manifest.ts'

const rule: RateRule = { rule: 'sqrt', from: 1, cap: 3 }

const PLAIN = { strategy: 'broadcast', period: 4, codec: 'f32', partner: 'all', robust: 'clip' }
const SCALED = { ...PLAIN, rate: rule, shrink: 8, stretch: 8, outer: { learningRate: 1.5, momentum: 0.5 } }
const STEADY: Measurements = { replicasAgree: true, collectsAlone: false, period: 4, rateFactor: 3 }
const WHOLE = { shrink: 1 }
const PEERS = { present: 12, mixed: 4 }

test('a manifest without rules scales nothing', () => {
  assert.deepEqual(scaling({ averaging: PLAIN }, PEERS, STEADY), { ...WHOLE, rateFactor: 1, period: 4, stretch: 1, stepFactor: 1 })
})

test('rate and rollouts follow the peers that were mixed, rounds those that are there', () => {
  // sqrt(4 / 1) = 2, and 12 / 8 = 1.5.
  const expected = { ...WHOLE, rateFactor: 2, shrink: 4, period: 4, stretch: 1.5, stepFactor: 1.5 }
  assert.deepEqual(scaling({ averaging: SCALED }, PEERS, STEADY), expected)
  assert.deepEqual(scaling({ averaging: SCALED, experience: { share: 0.2 } }, PEERS, STEADY), expected)
  assert.deepEqual(scaling({ averaging: SCALED }, { present: 5, mixed: 4 }, STEADY), { ...expected, stretch: 1 })
  assert.deepEqual(scaling({ averaging: SCALED }, PEERS, { ...STEADY, replicasAgree: false }), { ...expected, ...WHOLE, rateFactor: 1 })
})

test('rollouts shrink by powers of two, up to the cap', () => {
  assert.deepEqual(
    [1, 2, 3, 4, 5, 8, 16, 17, 100].map((mixed) => scaling({ averaging: SCALED }, { present: mixed, mixed }, STEADY).shrink),
    [1, 2, 2, 4, 4, 8, 8, 8, 8],
  )
})

test('peers that share their replay for now learn as one and average ten times as seldom; on-policy peers never share', () => {
  const of = (auto: true | undefined, collectsAlone: boolean, id = 'sac') => {
    const algorithm = { id, horizonSteps: 1, hyperparameters: {} }
    const { rateFactor, shrink, period } = scaling({ averaging: SCALED, algorithm, experience: { share: 1, auto } }, PEERS, {
      ...STEADY,
      collectsAlone,
    })
    return [rateFactor, shrink, period]
  }
  assert.deepEqual(of(true, false), [1, 1, 40])
  assert.deepEqual(of(true, true), [2, 4, 4])
  assert.deepEqual(of(true, false, 'ppo'), [2, 4, 4])
})

/** The rate factor after each of these numbers of peers. */
function after(peers: readonly number[], chosen: RateRule | null = rule): number[] {
  let factor = 1
  return peers.map((count) => {
    factor = scaling(
      { averaging: { ...PLAIN, rate: chosen ?? undefined } },
      { present: count, mixed: count },
      { ...STEADY, rateFactor: factor },
    ).rateFactor
    return factor
  })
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
