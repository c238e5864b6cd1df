import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { groups } from '../../src/average/partners/groups.ts'
import {
  isMutual,
  matching,
  nextShift,
  PAIR_RULES,
  type PairRule,
  partnerBy,
  randomPartner,
  ringNeighbours,
} from '../../src/average/partners.ts'
import { seededRandom } from '../../src/util/random.ts'

const names = (n: number) => Array.from({ length: n }, (_, i) => `peer-${String(i).padStart(3, '0')}`)
const random = seededRandom('partners')
/** Of the distances to the mean. */
const squares = (values: readonly number[]) => {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  return values.reduce((sum, value) => sum + (value - mean) ** 2, 0)
}
const partners = (rule: PairRule, n: number, epoch: number) =>
  names(n).map((self, _, view) => {
    const partner = partnerBy(rule, { self, view, run: 'a run', epoch, random })
    return partner === null ? null : view.indexOf(partner)
  })

describe('partner rules', () => {
  test('ring: even edges, then odd ones', () => {
    assert.deepEqual(partners('ring', 6, 0), [1, 0, 3, 2, 5, 4])
    assert.deepEqual(partners('ring', 6, 1), [5, 2, 1, 4, 3, 0])
    assert.deepEqual(partners('ring', 5, 0), [1, 0, 3, 2, null])
    assert.deepEqual(partners('ring', 5, 1), [null, 2, 1, 4, 3])
    assert.deepEqual(partners('ring', 2, 1), [1, 0])
  })

  test('exponential: one bit of the rank after the other; who has no partner so draws one', () => {
    assert.deepEqual(partners('exponential', 8, 0), [1, 0, 3, 2, 5, 4, 7, 6])
    assert.deepEqual(partners('exponential', 8, 1), [2, 3, 0, 1, 6, 7, 4, 5])
    assert.deepEqual(partners('exponential', 8, 2), [4, 5, 6, 7, 0, 1, 2, 3])
    assert.deepEqual(partners('exponential', 8, 3), partners('exponential', 8, 0))
    const six = partners('exponential', 6, 1)
    assert.deepEqual(six.slice(0, 4), [2, 3, 0, 1])
    for (const [i, partner] of six.entries()) assert.ok(partner !== null && partner !== i && partner < 6)
  })

  test('groups: eight peers that meet each other in three rounds, then others; what is left over is in smaller groups', () => {
    const sizes = (n: number) => groups(names(n), 'a run', 1).map(({ length }) => length)
    assert.deepEqual([sizes(24), sizes(21), sizes(6), sizes(1)], [[8, 8, 8], [8, 8, 1, 4], [2, 4], [1]])
    const all = groups(names(64), 'a run', 1)
    assert.deepEqual(all.flat().sort(), names(64))
    assert.deepEqual([groups(names(64), 'a run', 2), groups(names(64), 'a run', 3)], [all, all])
    assert.notDeepEqual(groups(names(64), 'a run', 4), all)
    // The third has no group, and asks one of the others.
    const three = partners('groups', 3, 1)
    assert.ok(!three.includes(null))
    assert.equal(three.filter((partner, i) => three[partner!] === i).length, 2)
    // Two peers average in every round, not in the first of three only.
    assert.deepEqual(
      [1, 2, 3].map((epoch) => partners('groups', 2, epoch)),
      [
        [1, 0],
        [1, 0],
        [1, 0],
      ],
    )
  })

  test('groups: what three rounds leave of the squared distance to the mean is (groups - 1) / (peers - 1)', () => {
    const [draws, coordinates] = [50, 100]
    for (const [n, law] of [
      [8, 0],
      [20, 2 / 19],
      [30, 4 / 29],
    ] as const) {
      let left = 0
      for (let draw = 1; draw <= draws; draw++) {
        const chosen = [1, 2, 3].map((round) => partners('groups', n, 3 * draw + round))
        for (let i = 0; i < coordinates; i++) {
          const start = Array.from({ length: n }, () => random.uniform())
          const end = chosen.reduce<readonly number[]>(
            (values, pairs) => values.map((value, peer) => (value + values[pairs[peer] ?? peer]!) / 2),
            start,
          )
          left += squares(end) / squares(start) / (draws * coordinates)
        }
      }
      // A single coordinate varies by as much as the law is, so a tenth is seven standard errors.
      assert.ok(Math.abs(left - law) <= 0.1 * law + 1e-12, `${n} peers: ${left}, not ${law}`)
    }
  })

  test('groups: of 200 peers that each miss 2 others, most name each other, and with matching a third', () => {
    const all = names(200)
    const views = new Map(
      all.map((self, i) => [self, all.filter((_, j) => j === i || (j !== (i * 7 + 3) % 200 && j !== (i * 11 + 5) % 200))]),
    )
    const agreed = (rule: PairRule) => {
      const chosen = new Map(all.map((self) => [self, partnerBy(rule, { self, view: views.get(self)!, run: 'a run', epoch: 2, random })]))
      return all.filter((self) => chosen.get(chosen.get(self) ?? '') === self).length
    }
    assert.ok(agreed('groups') > 160, `${agreed('groups')} of 200`)
    assert.ok(agreed('matching') < 80, `${agreed('matching')} of 200`)
  })

  test('matching: perfect for even numbers, one alone for odd ones, another each epoch, the same for everyone', () => {
    for (const n of [2, 3, 8, 17]) {
      const pairs = matching(names(n), 'a run', 4)
      assert.equal(pairs.length, Math.floor(n / 2))
      assert.equal(new Set(pairs.flat()).size, 2 * pairs.length)
    }
    assert.deepEqual(matching(names(8), 'a run', 4), matching(names(8), 'a run', 4))
    assert.notDeepEqual(matching(names(8), 'a run', 4), matching(names(8), 'a run', 5))
    assert.notDeepEqual(matching(names(8), 'a run', 4), matching(names(8), 'another run', 4))
  })

  test('matching is uniform: over 3,000 epochs peer 0 meets each of 7 others about as often', () => {
    const met = new Array<number>(8).fill(0)
    for (let epoch = 0; epoch < 3_000; epoch++) met[partners('matching', 8, epoch)[0]!]!++
    // 3000/7 = 428.6 with a standard deviation of 19.2: five of them.
    for (const count of met.slice(1)) assert.ok(Math.abs(count - 428.6) < 96, `${met}`)
  })

  test('random is uniform among the others', () => {
    const met = new Array<number>(5).fill(0)
    const view = names(5)
    for (let i = 0; i < 4_000; i++) met[view.indexOf(randomPartner(view, view[2]!, random)!)]!++
    assert.equal(met[2], 0)
    // 1000 with a standard deviation of 27.4: five of them.
    for (const i of [0, 1, 3, 4]) assert.ok(Math.abs(met[i]! - 1_000) < 137, `${met}`)
  })

  test('every rule, any number, any epoch: partners are others, and mutual where the rule is everyone’s', () => {
    fc.assert(
      fc.property(fc.constantFrom(...PAIR_RULES), fc.integer({ min: 1, max: 40 }), fc.nat(), (rule, n, epoch) => {
        const chosen = partners(rule, n, epoch)
        for (const [i, partner] of chosen.entries()) {
          if (partner === null) continue
          assert.ok(partner !== i && partner >= 0 && partner < n)
          if (isMutual(rule, { self: names(n)[i]!, view: names(n), run: 'a run', epoch, random })) assert.equal(chosen[partner], i)
        }
      }),
      { seed: 1 },
    )
  })

  test('ring neighbours of broadcast', () => {
    assert.deepEqual(ringNeighbours(['a', 'b', 'c', 'd'], 'a'), ['d', 'b'])
    assert.deepEqual(ringNeighbours(['a', 'b'], 'b'), ['a'])
    assert.deepEqual(ringNeighbours(['a'], 'a'), [])
  })

  test('the shift of an epoch follows the median by one each round', () => {
    assert.equal(nextShift(5, []), 5)
    assert.equal(nextShift(0, [0, 0, 7]), 0)
    assert.equal(nextShift(0, [9, 9, 2]), 1)
    assert.equal(nextShift(3, [1, 2, 9]), 2)
    // Who has just come goes all the way where it is far, and there only.
    assert.equal(nextShift(0, [900, 901, 5], true), 900)
    assert.equal(nextShift(900, [3, 2, 2], true), 2)
    assert.equal(nextShift(0, [8, 8, 8], true), 1)
  })
})
