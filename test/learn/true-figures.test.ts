/** The figures of an evaluation are true: its episodes are independent, and none is left out. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { episodeFindings } from '../../src/daemon/summary/episode-findings.ts'
import { certainGain } from '../../src/learn/evaluate/gain.ts'
import { nextStep } from '../../src/observe/next-step.ts'
import { scoreOf, unjudged } from '../../src/peer/evaluating/baselines.ts'
import { brokenRuleOf } from '../../src/saved/broken-rule.ts'
import { type SeededRandom, seededRandom } from '../../src/util/random.ts'
import { counts, entropy, evaluated, inRun, oneDay, paying, policyIn, seeded, type Task, weak } from '../support/known-tasks.ts'

test('a listed seed replays its episode, and neighbouring seeds of evaluations share none', () => {
  const policy = policyIn(weak)
  const [one, two] = [1, 2].map((seed) => evaluated(policy, { seed }))
  const replayed = one!.seeds.map((seed) => Math.fround(weak()(seed!)(1, 0).reward))
  assert.deepEqual(one!.returns, replayed)
  assert.equal(new Set([...one!.seeds, ...two!.seeds]).size, 200)
  assert.deepEqual(evaluated(policy, { nEnvs: 1, episodes: 3 }).seeds, [one!.seeds[0], null, null])
})

test('an instance that repeats itself is made anew for each episode, with any number of copies', () => {
  for (const nEnvs of [undefined, 1, 2, 7]) {
    const { returns, said } = evaluated(policyIn(oneDay()), { nEnvs })
    assert.deepEqual([new Set(returns).size, said], [100, ''])
  }
})

test('the rounds of a comparison do not repeat the days of their instances either', () => {
  const play = inRun(policyIn(oneDay()), 10)
  assert.equal(new Set([1, 2, 3].flatMap((seed) => [...play({ episodes: 10, seed }).returns])).size, 30)
})

test('instances that follow their seeds, or always play the same episode, are made once', () => {
  for (const task of [weak, paying(() => 1), paying((random) => random.below(2))]) {
    const policy = policyIn(task)
    evaluated(policy)
    counts.made = 0
    assert.equal(evaluated(policy).returns.length, 100)
    assert.equal(counts.made, 20)
  }
})

test('a possible real system gets no further instance, and its repeats count once', () => {
  const policy = policyIn(oneDay(), 1)
  evaluated(policy)
  counts.made = 0
  const { returns, interval, tooFewEpisodes, said } = evaluated(policy)
  assert.deepEqual([counts.made, returns.length, interval, tooFewEpisodes], [1, 1, null, true])
  assert.match(said, /99 of 100 episodes only repeated/)
})

test('episodes of a real system that begin and end alike, and differ on the way, all count', () => {
  const task: Task = () => () => (step) => ({ reward: 1, seen: entropy.uniform(), goesOn: step < 3 })
  assert.equal(evaluated(policyIn(task, 1)).returns.length, 100)
})

/** Half of the episodes earn 1. The others earn `earned`, and then diverge. */
const storms = (earned: number): Task =>
  seeded((random) => {
    const isStorm = random.uniform() < 0.5
    return (step) => (step === 1 ? { reward: isStorm ? earned : 1, goesOn: true } : { reward: 0, seen: isStorm ? Number.NaN : 0 })
  })

test('a broken episode ends the evaluation with its seed and cause, or counts with what it had earned', () => {
  const policy = policyIn(storms(-10))
  const { returns, broken, seeds, said, successRate } = evaluated(policy, { broken: brokenRuleOf('broken_episodes') })
  assert.deepEqual(
    returns,
    seeds.map((seed) => (seededRandom(seed!).uniform() < 0.5 ? -10 : 1)),
  )
  assert.deepEqual(
    broken,
    returns.flatMap((value, at) => (value < 0 ? at : [])),
  )
  assert.equal(successRate, (100 - broken.length) / 100)
  assert.match(said, new RegExp(`failed in ${broken.length} of 100 episodes`))
  const message = new RegExp(`${broken[0]! + 1} \\(seed ${seeds[broken[0]!]}\\).*NaN.*--accept broken_episodes\\.$`)
  assert.throws(() => evaluated(policy), { code: 'broken_episodes', message })
  assert.throws(() => brokenRuleOf('broken'), { code: 'usage' })
})

test('a reset that fails is not replaced by another episode in silence', () => {
  const picky = paying((random) => (random.uniform() < 0.1 ? assert.fail('no such day') : 1))
  assert.throws(() => evaluated(policyIn(picky)), { code: 'broken_episodes', message: /no such day" in reset with the seed \d+/ })
})

test("in a run's own evaluations a broken episode is no better than the worst one seen, and never a gain", () => {
  const { outcomes, mean } = inRun(policyIn(storms(5)), 10)({})
  assert.equal(mean, 1)
  const broken = outcomes.find((outcome) => outcome?.isBroken)!
  assert.equal(certainGain(broken, { value: 0, isCut: false }), 0)
})

test('a test set goes on after the entry that broke', () => {
  const set: Task = () => {
    let entries = 0
    return () => {
      const entry = entries++
      return (step) => ({ reward: step === 1 ? entry : 0, goesOn: step === 1, seen: step === 2 && entry === 3 ? Number.NaN : 0 })
    }
  }
  const { returns, broken } = evaluated(policyIn(set), { nEnvs: 1, episodes: 6, broken: 'earned' })
  assert.deepEqual([returns, broken], [[0, 1, 2, 3, 4, 5], [3]])
})

test('a greedy episode that stands still or walks in a circle is cut and marked', () => {
  for (const [cycle, reward] of [
    [1, 0],
    [1, -1],
    [2, 0],
  ] as const) {
    const policy = policyIn(() => () => (step) => ({ reward, seen: step % cycle, goesOn: true }))
    counts.stepped = 0
    const { cut, lengths, returns, said } = evaluated(policy, { episodes: 3, nEnvs: 1 })
    assert.deepEqual(cut, [0, 1, 2])
    assert.equal(new Set(lengths).size, 1)
    assert.equal(returns[0], reward * lengths[0]!)
    assert.ok(counts.stepped < 100_000, `${counts.stepped} steps`)
    assert.match(said, /3 of 3 episodes the policy was stuck.*action mask/)
  }
})

test('a process that really waits is not cut, for a fixed time or a random one', () => {
  const waits = [() => 30_000, (random: SeededRandom) => Math.ceil(-3_000 * Math.log(1 - random.uniform()))]
  for (const wait of waits) {
    const task = seeded((random) => {
      const due = wait(random)
      return (step) => ({ reward: Number(step === due), goesOn: step < due })
    })
    const { returns, cut, said } = evaluated(policyIn(task), { episodes: 6, nEnvs: 3 })
    assert.deepEqual([returns, cut, said], [Array(6).fill(1), [], ''])
  }
})

test('a loop that earns is never cut early, and under a limit of steps neither is one that costs', () => {
  const lasting: Task = () => () => (step) => ({ reward: 1, goesOn: step < 100_000 })
  assert.deepEqual(evaluated(policyIn(lasting), { episodes: 1 }).returns, [100_000])
  const play = inRun(
    policyIn(() => () => () => ({ reward: -1, goesOn: true })),
    2,
  )
  assert.deepEqual([...play({ episodes: 2, mostLength: 5_000 }).returns], [-5_000, -5_000])
})

test("a run's summary advises action masks where its short evaluations end in a loop that earns nothing", () => {
  const adviceFor = (reward: number) => {
    const { outcomes } = inRun(
      policyIn(() => () => () => ({ reward, goesOn: true })),
      2,
    )({ episodes: 2, mostLength: 1_000 })
    return nextStep({ mean: null, learned: null, findings: episodeFindings(unjudged(scoreOf(outcomes))) } as never, 'save it.')
  }
  assert.deepEqual(
    [0, -1, 1].map((reward) => /action mask/.test(adviceFor(reward))),
    [true, true, false],
  )
})
