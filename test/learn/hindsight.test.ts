/** Relabelled transitions beside those computed by hand, on a track where every episode walks 0, 1, 2, 3. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EngineNetwork } from '../../src/engines/engine.ts'
import { goalLayout } from '../../src/envs/goals/layout.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Collector, experienceShape } from '../../src/learn/collect/collector.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { GoalEndings } from '../../src/learn/replay/goal-endings.ts'
import { PrioritisedReplay, replayBatch } from '../../src/learn/replay/replay.ts'
import { ReplayFeed } from '../../src/learn/replay/replay-feed.ts'
import { replayBytes } from '../../src/learn/replay/size.ts'
import { SharedReplay } from '../../src/learn/sharing/shared-replay.ts'
import { seededRandom } from '../../src/util/random.ts'

const PLACE = { kind: 'box', shape: [1], low: 0, high: 9 } as const

/** Two environments make `steps` steps into a buffer that wraps around, with 2-step returns and gamma 0.5. */
function filled(goal: number, ending: 'terminated' | 'truncated', methods: object = {}, steps = 30) {
  registerEnv('Track-v0', () => {
    const observation = { achievedGoal: 0, desiredGoal: goal }
    return {
      observationSpace: { kind: 'dict', spaces: { achievedGoal: PLACE, desiredGoal: PLACE } },
      actionSpace: { kind: 'discrete', n: 2 },
      reset: () => ({ observation: Object.assign(observation, { achievedGoal: 0 }) }),
      step() {
        const at = ++observation.achievedGoal
        return { observation, reward: at === goal ? 4 : -1, terminated: false, truncated: false, [ending]: at === 3 }
      },
      computeReward: ([achieved]: Float32Array, [desired]: Float32Array) => (achieved === desired ? 4 : -1),
      ...methods,
    }
  })
  const inner = makeVectorEnv('Track-v0', 2)
  const environment = { ...wrapVector(inner, []), keepsTerminal: true } as const
  const [returns, random, computeRewards] = [{ rows: 2, nStep: 2, gamma: 0.5 }, seededRandom(1), test.mock.fn(inner.computeRewards!)]
  const hindsight = { ...returns, random, computeRewards, layout: goalLayout(inner.observationSpace)!, scaling: null }
  const replay = new PrioritisedReplay({ capacity: 29, observationSize: 2, bytes: false, alpha: 0, hindsight })
  const experience = new Experience(experienceShape(environment, steps))
  const acting = { environment, network: { spec: {} } as EngineNetwork, random, seed: 0 }
  new Collector(acting, () => ({ act() {}, executable: (actions) => actions })).collect(null!, 0, experience)
  new ReplayFeed({ ...returns, replay, episodes: new Episodes(2, null) }).take(experience)
  return { replay, calls: computeRewards.mock }
}

/** The distinct transitions of a batch, as "place>goal: return", then "+ discount V(next place)" unless they are terminal. */
function drawn(replay: PrioritisedReplay, rows = 2_000): string[] {
  const batch = replayBatch(rows, 2)
  replay.sample(seededRandom(2), 0, batch)
  const { observations, nextObservations: next, rewards, discounts } = batch
  const texts = Array.from(rewards, (reward, i) => {
    assert.equal(next[2 * i + 1], observations[2 * i + 1])
    return `${observations[2 * i]}>${observations[2 * i + 1]}: ${reward}${discounts[i] === 0 ? '' : ` + ${discounts[i]} V(${next[2 * i]})`}`
  })
  return [...new Set(texts)].sort()
}

const ENDING_AT_GOALS = ['0>1: 4', '0>2: 1', '0>3: -1.5 + 0.25 V(2)', '1>2: 4', '1>3: 1', '2>3: 4']
const CONTINUING = [
  ...['0>1: 3.5 + 0.25 V(2)', '0>2: 1 + 0.25 V(2)', '0>3: -1.5 + 0.25 V(2)'],
  ...['1>2: 3.5 + 0.25 V(3)', '1>3: 1 + 0.25 V(3)', '2>3: 4 + 0.5 V(3)'],
]
const MISSING_9 = ['0>9: -1.5 + 0.25 V(2)', '1>9: -1.5 + 0.25 V(3)', '2>9: -1 + 0.5 V(3)']

test('goals come from later in the same episode, and returns end at them, with one call for a batch', () => {
  const { replay, calls } = filled(3, 'terminated')
  assert.deepEqual(drawn(replay), ENDING_AT_GOALS)
  assert.equal(calls.callCount(), 1)
  assert.deepEqual(drawn(replay, 100_000), ENDING_AT_GOALS)
  assert.equal(calls.callCount(), 3)
  assert.deepEqual(drawn(filled(9, 'truncated').replay), [...ENDING_AT_GOALS, ...MISSING_9].sort())
})

test('returns continue past a goal where a real episode did, or where computeTerminated says so', () => {
  assert.deepEqual(drawn(filled(2, 'truncated').replay), [...CONTINUING, '2>2: -1 + 0.5 V(3)'].sort())
  assert.deepEqual(drawn(filled(9, 'truncated', { computeTerminated: () => false }).replay), [...CONTINUING, ...MISSING_9].sort())
})

test('a failure terminates under every goal, and a success only under its own', () => {
  const computeTerminated = ([achieved]: Float32Array, [desired]: Float32Array) => achieved === 3 && desired === 3
  const passing = (goal: number) => drawn(filled(goal, 'terminated', { computeTerminated }).replay).filter((text) => text.startsWith('1>2'))
  assert.deepEqual([passing(9), passing(3)], [['1>2: 3.5'], ['1>2: 3.5 + 0.25 V(3)']])
})

test('a dense reward ends an episode only after a real one ended with a higher reward than any that continued', () => {
  const endings = new GoalEndings()
  for (const reward of [-3, -0.2]) endings.note(reward, false, false)
  endings.note(-5, true, false)
  assert.equal(endings.ends(0), false)
  endings.note(-0.1, true, false)
  assert.deepEqual([endings.ends(0), endings.ends(-0.2)], [true, false])
})

test('a reward that is no number leaves the real goal and is counted, and an exception is named', () => {
  const { replay } = filled(9, 'truncated', { computeReward: () => Number.NaN })
  assert.deepEqual(drawn(replay), MISSING_9)
  assert.ok(Math.abs(replay.hindsight!.badRewards / 2_000 - 0.8) < 0.03)
  const throwing = filled(9, 'truncated', { computeReward: () => assert.fail('no map') })
  assert.throws(() => drawn(throwing.replay), { code: 'hindsight', message: /computeReward threw "no map"/ })
})

test('shared replay sends relabelled transitions of finished episodes', () => {
  const format = { kind: 'transitions', observationSize: 2, bytes: false, actions: 2 } as const
  const { replay: own } = filled(9, 'truncated', {}, 8)
  const { rewards, observations } = new SharedReplay({ own, batch: replayBatch(4, 2), format, alpha: 0, open: 0 }).offer(100)!
  assert.deepEqual([own.pushed, own.settled(0), rewards.length], [20, 16, 12])
  assert.ok(rewards.includes(4))
  for (const [i, reward] of rewards.entries()) assert.equal(reward === 4, observations[2 * i + 1] === observations[2 * i]! + 1)
})

test('the replay buffer grows by four bytes a step', () => {
  const size = { capacity: 1_024, observationSize: 2 }
  assert.equal(replayBytes({ ...size, hindsight: true }) - replayBytes(size), 4 * 1_024)
})
