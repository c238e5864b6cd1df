import assert from 'node:assert/strict'
import { test } from 'node:test'
import { finding, meanAndError, membersEach, nominees, turnSteps } from '../../src/learn/search/rule.ts'
import { nextValues, placed, spreadValues, tuned } from '../../src/learn/search/tuning.ts'
import { seededRandom } from '../../src/util/random.ts'

const HORIZON = 8_000

/** With these means after 800, 1,600, ... steps, each with a standard error of 4. */
const member = (name: string, ...means: number[]) => ({ name, scores: means.map((mean, i) => ({ steps: 800 * (i + 1), mean, error: 4 })) })

/** For a member with a standard error of 3: that of a difference is 5, so 7.5 is a clear lead. */
function names(steps: number, mean: number, others: readonly ReturnType<typeof member>[], pick = 0): string {
  return nominees({ steps, mean, error: 3 }, others, HORIZON, pick)
    .map(({ other }) => other.name)
    .join('')
}

test('a search has four members at least, and ten selections', () => {
  assert.deepEqual([1, 2, 3, 4, 9].map(membersEach), [4, 2, 2, 1, 1])
  assert.deepEqual([turnSteps(HORIZON, 4), turnSteps(HORIZON, 1)], [200, 800])
})

test('only the worse half looks at others, and only at those clearly ahead, the best first', () => {
  const others = [member('a', 20), member('b', 50), member('c', 40)]
  assert.equal(names(800, 10, others), 'bca')
  assert.equal(names(800, 32, others), 'bc')
  assert.equal(names(800, 33, others), 'b')
  assert.equal(names(800, 41, others), '')
})

test('members that found nothing all follow the one that did, also below zero', () => {
  assert.equal(names(800, -500, [member('a', -500), member('b', -500), member('c', -300)]), 'c')
  assert.equal(names(800, -500, [member('a', -500)]), '')
  assert.equal(names(800, -500, []), '')
})

test('the first choice is any of the best quarter', () => {
  const others = [70, 60, 50, 0, 0, 0, 0].map((mean, i) => member('abcdefg'[i]!, mean))
  assert.deepEqual([names(800, 0, others, 0.49), names(800, 0, others, 0.99)], ['abc', 'bac'])
})

test('a slow or late member is compared with what others scored after no more steps', () => {
  const fast = [member('a', 10, 20, 500), member('b', 10, 45, 400)]
  assert.equal(names(1_600, 50, fast), '')
  assert.equal(names(1_600, 15, fast), 'b')
  assert.equal(names(400, 0, fast), '')
  // A turn that ended 100 steps later is the same turn.
  assert.deepEqual([names(1_500, 15, fast), names(1_499, 15, fast)], ['b', ''])
})

test('a fast member gives way to a slow one that is ahead with fewer steps', () => {
  assert.equal(names(8_000, 30, [member('a', 90)]), 'a')
})

test('a check compares the same episodes, and holds a candidate to its claim', () => {
  const own = Float64Array.of(10, 100, 10, 100)
  const plus = (...gains: number[]) => own.map((value, i) => value + gains[i]!)
  assert.deepEqual(meanAndError(Float64Array.of(0, 0, 0, 4)), { mean: 1, error: 1 })
  // Gains of 2.1 and 2 with a standard error of 1.
  assert.equal(finding(own, plus(1.1, 1.1, 1.1, 5.1), null), 'better')
  assert.equal(finding(own, plus(1, 1, 1, 5), null), 'no_better')
  assert.equal(finding(own, own, null), 'no_better')
  const candidate = Float64Array.of(200, 200, 200, 204)
  assert.deepEqual([finding(own, candidate, 207), finding(own, candidate, 208)], ['better', 'overstated'])
  assert.equal(finding(own, plus(Number.NaN, 9, 9, 9), null), 'overstated')
})

test('a schedule keeps its ratio, unless its end is searched too', () => {
  const given = { learningRate: 1e-3, finalLearningRate: 1e-4, epochs: 4 }
  assert.deepEqual(tuned('ppo', given, { learningRate: 3e-3 }), { learningRate: 3e-3, finalLearningRate: 3e-4, epochs: 4 })
  assert.equal(tuned('ppo', given, { learningRate: 3e-3, finalLearningRate: 5e-3 }).finalLearningRate, 5e-3)
})

const SPACE = { learningRate: { low: 1e-6, high: 1e-3, scale: 'log' } } as const

test("one peer's first values cover the range", () => {
  for (let seed = 0; seed < 20; seed++) {
    const [low, middle, high] = spreadValues(SPACE, 3, seededRandom(seed))
      .map(({ learningRate }) => learningRate!)
      .sort((a, b) => a - b)
    assert.ok(low! <= 1e-5 && middle! >= 1e-5 && middle! <= 1e-4 && high! >= 1e-4)
  }
})

test('the first two beside the creator try the ends of the learning rate, and later ones keep their draw', () => {
  const [high, low, , , free] = [0, 1, 2, 3, 4].map(
    (place) => placed(SPACE, {}, { learningRate: 3e-5 }, place, seededRandom(place)).learningRate!,
  )
  assert.ok(high! >= 5e-4 && low! <= 2e-6 && free === 3e-5)
  assert.deepEqual(placed({}, { gamma: 0.99 }, { gamma: 0.9 }, 0, seededRandom(1)), { gamma: 0.9 })
})

test('at the ends of the learning rate the other values are the given ones, and drawn ones elsewhere', () => {
  const gammas = [0, 1, 2, 3, 4].map((place) => placed(SPACE, { gamma: 0.99 }, { gamma: 0.9 }, place, seededRandom(place)).gamma)
  assert.deepEqual(gammas, [0.99, 0.99, 0.9, 0.9, 0.9])
})

test('a copier mostly goes on in the direction of the winner, and sometimes back', () => {
  const random = seededRandom(1)
  const rates = Array.from({ length: 200 }, () => nextValues(SPACE, { learningRate: 1e-4 }, { learningRate: 1e-5 }, random).learningRate!)
  const up = rates.filter((rate) => rate > 1e-4).length
  assert.ok(up > 170 && up < 200, `${up} of 200`)
})
