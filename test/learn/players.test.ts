/** Several policies and rules on the same episodes: the table of `eval`, and the comparison in a summary. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { instanceSeed, seedsFrom } from '../../src/envs/contract/seeds.ts'
import { controllerOf, registerRule } from '../../src/envs/javascript/wrappers/ruled.ts'
import { makeEnv, registerEnv } from '../../src/envs/registry.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { withText } from '../../src/observe/evaluation-text.ts'
import { resultLine } from '../../src/observe/summary-text.ts'
import { Contest } from '../../src/peer/evaluating/contest.ts'
import type { Player } from '../../src/peer/evaluating/referee.ts'
import { comparedWithRule } from '../../src/peer/evaluating/rule.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import type { Baseline } from '../../src/ports/evaluator.ts'
import { type Entrant, evaluatePlayers } from '../../src/saved/evaluate-players.ts'
import { assertClose } from './helpers.ts'

const LINE = { kind: 'box', shape: [1], low: -10, high: 10 } as const

/** The seeds of the first episodes of an evaluation with the seed 1. */
const SEEDS = [0, 1, 2, 3].map((episode) => instanceSeed(seedsFrom(1) + episode))

/** Two steps, each of which pays the action times the day, plus `base`. The days of SEEDS are 1 to 4. */
registerEnv('Toy/Day', ({ base = 0 }) => {
  let [day, steps] = [0, 0]
  return {
    observationSpace: { kind: 'dict', spaces: { day: LINE } },
    actionSpace: LINE,
    reset({ seed } = {}) {
      ;[day, steps] = [SEEDS.indexOf(seed!) + 1 || -1, 0]
      return { observation: { day: [day] } }
    },
    step: ([action]: Float32Array) => ({
      observation: { day: [day] },
      reward: action! * day + Number(base),
      terminated: ++steps === 2,
      truncated: false,
      info: { is_success: day > 1, last: steps },
    }),
  }
})

/** A policy whose greedy action is 0. */
function idle(name: string, options = {}, instances = 8, id = 'Toy/Day'): Entrant {
  const { observationSpace, actionSpace } = makeEnv(id)
  const network = actorCriticNetwork({ torso: [], head: [] }, observationSpace, actionSpace)
  const untrained = { wrappers: [], normalisers: [], algorithm: 'ppo', run: '', version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ ...untrained, environment: { id, options }, network, instances })
  return { name, isStored: true, policy: { facts, parameters: new Float32Array(layout(network).parameterCount) } }
}

function rule(name: string, given: unknown, file = `${name}.ts`): Entrant {
  registerRule(file, () => controllerOf(file, given))
  return { name, rule: file }
}

const USUAL = [{ shown: {}, choice: {} }]
const tableOf = (entrants: Entrant[], situations: Parameters<typeof evaluatePlayers>[1] = USUAL, episodes = 4) =>
  evaluatePlayers(entrants, situations, { episodes, seed: 1, broken: 'fails', isGreedy: () => true, warn: () => undefined }).then(withText)

test('each row has the return, the metrics and the paired difference, in each situation', async () => {
  const situations = [0, 100].map((base) => ({ shown: { base }, choice: { options: { base } } }))
  const { rows, text } = await tableOf([rule('one', () => 1), idle('a', {}, 1), rule('back', () => [-99])], situations)
  const [ofOne, ofPolicy, ofBack] = [
    [2, 4, 6, 8],
    [0, 0, 0, 0],
    [-20, -40, -60, -80],
  ]
  const expected = [0, 200].flatMap((base) => [ofOne, ofPolicy, ofBack].map((returns) => returns.map((value) => value + base)))
  assert.deepEqual(
    rows.map(({ returns }) => returns),
    expected,
  )
  const { mean, low, high, verdict } = rows[4]!.difference!
  // The differences -2, -4, -6 and -8 have the standard error sqrt(5 / 3), and Student's t is 3.182 for three degrees of freedom.
  assertClose([mean, low!, high!], [-5, -5 - 3.182 * Math.sqrt(5 / 3), -5 + 3.182 * Math.sqrt(5 / 3)])
  assert.deepEqual([verdict, rows[3]!.difference, rows[4]!.successRate, rows[4]!.info], ['worse', null, 0.75, { last: 2 }])
  assert.match(text, /^base +player +return +success +last +last \(sum\) +minus one +verdict\n0 +one +5\.00 ± 1\.29 +75% +2\.00 +3\.00\n/)
  assert.match(text, /\n100 +a +200\.0 ± 0\.0 +75% +2\.00 +3\.00 +-5\.00 \[-9\.11, -0\.892\] +worse\n/)
  assert.deepEqual(rows[4]!.infoSums, { last: 3 })
  assert.match(text, /in an episode's last step/)
})

test("a rule sees the environment's own observation, and is reset before each episode", async () => {
  class Counting {
    steps = 99
    reset() {
      this.steps = 0
    }
    act({ day }: { day: number[] }) {
      return ++this.steps / day[0]!
    }
  }
  const { rows } = await tableOf([idle('a'), rule('class', Counting), rule('object', new Counting())])
  for (const { returns, difference } of rows.slice(1)) assertClose([...returns, difference!.low!], [3, 3, 3, 3, 3])
})

test('a rule plays a built-in environment, and gets its action mask', async () => {
  const lean = (observation: Float32Array) => Number(observation[2]! + observation[3]! > 0)
  const { rows } = await tableOf([idle('a', {}, 8, 'CartPole-v1'), rule('lean', lean)])
  const returns = rows[1]!.seeds.map((seed) => {
    const pole = makeEnv('CartPole-v1')
    let { observation } = pole.reset({ seed: seed! })
    for (let steps = 1; ; steps++) {
      const result = pole.step(lean(observation))
      if (result.terminated || result.truncated) return steps
      observation = result.observation
    }
  })
  assert.deepEqual(rows[1]!.returns, returns)
  const seen = { observation: [0], info: { actionMask: [0, 0, 1] } }
  const step = (action: number) => ({ ...seen, reward: action, terminated: true, truncated: false })
  registerEnv('Toy/OneDoor', () => ({ observationSpace: LINE, actionSpace: { kind: 'discrete', n: 3 }, reset: () => seen, step }))
  const open = rule('open', (_: unknown, { actionMask }: { actionMask: number[] }) => actionMask.indexOf(1))
  assert.equal((await tableOf([open, idle('a', {}, 8, 'Toy/OneDoor')])).rows[0]!.mean, 2)
})

test('what cannot be compared is refused with its cause', async () => {
  const throwing = () => assert.fail('no luck')
  for (const [entrants, code, message] of [
    [[idle('a'), rule('bad', throwing)], 'rule', /^The rule bad threw "no luck"\.$/],
    [[idle('a'), rule('nan', () => Number.NaN)], 'rule', /^The rule nan chose NaN, which is no action/],
    [[idle('a'), rule('two', () => [1, 2])], 'rule', /chose \[1,2\]/],
    [[idle('a'), rule('late', async () => 1)], 'rule', /returned a promise/],
    [[idle('a'), rule('none', {})], 'rule', /must be a function/],
    [[idle('a'), rule('pid', () => 1, 'pid.py')], 'rule', /write it in TypeScript\.$/],
    [[idle('a', {}, 8, 'ConnectFour-v0'), rule('first', () => 0)], 'rule', /opponents/],
    [[rule('one', () => 1)], 'usage', /name at least one policy/],
    [[idle('a'), idle('a')], 'usage', /Two players are called a/],
    [[idle('a', { base: 1 }), idle('b', { base: 2 })], 'usage', /different values of base; .*env\.base=VALUE/],
  ] as const)
    await assert.rejects(tableOf([...entrants]), { code, message })
  const chosen = [{ shown: {}, choice: { options: { base: 3 } } }]
  const { rows } = await tableOf([idle('a', { base: 1 }), idle('b', { base: 2 })], chosen)
  assert.deepEqual(
    rows.map(({ mean }) => mean),
    [6, 6],
  )
})

test('a summary says first whether the policy beats the rule, by their difference in the same episodes', async () => {
  const own = { replica: { parameters: new Float32Array(0), normalisers: [] } }
  const firstSentence = async (lead: (episode: number) => number) => {
    // The episodes differ far more than the players do.
    const play = async (player: unknown, _round: number, episodes: number) =>
      Array.from({ length: episodes }, (_, k) => ({ value: 100 * (k % 2) + (player === own ? lead(k) : 0), isCut: false }))
    const baseline = await comparedWithRule(
      new Contest<Player | Baseline>(play, 20, { now: () => 0 }),
      own,
      'pid',
      ({ episodes }) => episodes < 80,
    )
    const figures = { source: 'evaluation', mean: 50, std: 50, episodes: 20, randomMean: 0, constantMean: 0, learned: true, baseline }
    return resultLine(figures as never, {}).split(' The policy has learned')[0]
  }
  assert.equal(
    await firstSentence(() => 0.5),
    'The policy beats the rule pid: on the same 20 episodes the rule returns 50.0, and the policy 0.500 ± 0.0 more.',
  )
  assert.match((await firstSentence(() => -0.5))!, /^The policy is worse than the rule pid: .* 0\.500 ± 0\.0 less\.$/)
  assert.match((await firstSentence(() => -0.001))!, /^The policy is level with the rule pid/)
  assert.match(
    (await firstSentence((k) => (k % 4 < 2 ? 1 : -1)))!,
    /^The policy does not clearly beat the rule pid: on the same 80 episodes/,
  )
})
