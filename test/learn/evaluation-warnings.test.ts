/** A saved policy's results never mislead silently: repeated episodes, cut episodes, missing masks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Repeats } from '../../src/envs/rehearsal/repeats.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { playedHere } from '../../src/saved/played-environment.ts'
import { played, policyIn } from './evaluation-warnings-fixtures.ts'

test('copies that walk through the same problems are reported, however few episodes each plays', () => {
  for (const [episodes, nEnvs] of [
    [40, 8],
    [10, 8],
  ] as const) {
    const { said, returns } = played(policyIn({}), { episodes, nEnvs })
    assert.match(said, new RegExp(`${nEnvs - 1} of ${nEnvs} copies .* --n-envs 1`))
    assert.equal(returns.length, episodes)
  }
})

test('unless several copies are given and give different episodes, such problems are played in order', () => {
  assert.deepEqual(played(policyIn({}), { episodes: 4, nEnvs: 4 }).returns, [0, 1, 2, 3])
  for (const options of [{}, { shown: true, steps: 30 }, { noise: 'seeded' }]) {
    const [usual, inOrder] = [{}, { nEnvs: 1 }].map((how) => played(policyIn(options), { deterministic: false, ...how }))
    assert.deepEqual(usual, { ...inOrder, said: '' })
  }
})

test('seeded noise does not hide the order, and unseeded noise is not taken for one', () => {
  assert.match(played(policyIn({ noise: 'seeded' }), { nEnvs: 20 }).said, /19 of 20 copies/)
  assert.equal(played(policyIn({ noise: 'unseeded', drawn: true }), {}).said, '')
})

test('copies that repeat each other in pairs are reported', () => {
  const repeats = new Repeats(4)
  for (let episode = 0; episode < 5; episode++) for (let copy = 0; copy < 4; copy++) repeats.add(copy, String(2 * episode + (copy % 2)))
  assert.equal(repeats.copies, 2)
})

test('one copy plays the problems in order', () => {
  const { returns, said } = played(policyIn({}), { nEnvs: 1 })
  assert.deepEqual([returns, said], [[...Array(40).keys()], ''])
})

test('episodes that agree by chance, or are all the same, are no repeats', () => {
  for (const problems of [1, 2, 3, 40]) {
    const policy = policyIn({ problems, drawn: true, shown: true })
    for (let episodes = 2; episodes <= 100; episodes += 7)
      for (const nEnvs of [2, 8, 20]) assert.equal(played(policy, { episodes, nEnvs, seed: 100 * episodes }).said, '')
  }
})

test("the training's time limit is reported where it cuts the episodes of another environment", () => {
  const policy = policyIn({ steps: 9, maxEpisodeSteps: 5 })
  const said = (options: Record<string, number>) => played(playedHere(policy, { options }, true).played, { episodes: 1 }).said
  assert.match(said({ steps: 20 }), /cut at the time limit of training, 5 steps/)
  assert.match(said({ steps: 20, maxEpisodeSteps: 5 }), /cut at the time limit of training/)
  assert.deepEqual([said({}), said({ steps: 3 }), said({ maxEpisodeSteps: 6 })], ['', '', ''])
})

test('act warns once of a missing mask, and refuses the null that JSON makes of NaN', (context) => {
  const { mock } = context.mock.method(console, 'warn', () => undefined)
  const file = policyIn({})
  const policy = policyOf({ ...file, facts: { ...file.facts, masked: true } })
  policyOf(file).act([0])
  policy.act([0], { actionMask: [1, 0] })
  assert.equal(mock.callCount(), 0)
  policy.act([0])
  policy.act([0])
  assert.equal(mock.callCount(), 1)
  assert.throws(() => policy.act(JSON.parse('[null]')), { code: 'observation' })
})

test('progress is reported within episodes too', () => {
  const seen: string[] = []
  played(policyIn({ steps: 2 }), { episodes: 2, nEnvs: 1, progress: (now) => seen.push(`${now.played}/${now.episodes} ${now.steps}`) })
  assert.deepEqual(seen, ['0/2 1', '1/2 2', '1/2 3', '2/2 4'])
})
