/** Relabelled transitions beside those computed by hand, on a track where every episode walks 0, 1, 2, 3. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EngineNetwork } from '../../src/engines/engine.ts'
import { goalLayout } from '../../src/envs/contract/goals.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Collector, experienceShape } from '../../src/learn/collect/collector.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { GoalEndings } from '../../src/learn/replay/goal-endings.ts'
import { PrioritisedReplay, replayBatch } from '../../src/learn/replay/replay.ts'
import { ReplayFeed } from '../../src/learn/replay/replay-feed.ts'
import { replayBytes } from '../../src/learn/replay/size.ts'
import { StepInfos } from '../../src/learn/replay/step-infos.ts'
import { SharedReplay } from '../../src/learn/sharing/shared-replay.ts'
import { restoreFields, type StateFields, saveFields } from '../../src/learn/state.ts'
import { upgradeState } from '../../src/store/upgrade-checkpoint.ts'
import { seededRandom } from '../../src/util/random.ts'

const PLACE = { kind: 'box', shape: [1], low: 0, high: 9 } as const

/** Two environments make `steps` steps into a buffer that wraps around, with 2-step returns and gamma 0.5. */
function filled(goal: number, ending: 'terminated' | 'truncated', methods: object = {}, steps = 30, extra = (_at: number) => 0) {
  registerEnv('Track-v0', () => {
    const observation = { achievedGoal: 0, desiredGoal: goal }
    return {
      observationSpace: { kind: 'dict', spaces: { achievedGoal: PLACE, desiredGoal: PLACE } },
      actionSpace: { kind: 'discrete', n: 2 },
      reset: () => ({ observation: Object.assign(observation, { achievedGoal: 0 }) }),
      step() {
        const at = ++observation.achievedGoal
        return {
          observation,
          reward: (at === goal ? 4 : -1) + extra(at),
          info: { extra: extra(at) },
          terminated: false,
          truncated: false,
          [ending]: at === 3,
        }
      },
      computeReward: ([achieved]: Float32Array, [desired]: Float32Array) => (achieved === desired ? 4 : -1),
      ...methods,
    }
  })
  const inner = makeVectorEnv('Track-v0', 2)
  const environment = { ...wrapVector(inner, []), goalInfo: (row: number) => inner.goalInfo!(row), keepsTerminal: true } as const
  const [returns, random, computeRewards] = [
    { rows: 2, nStep: 2, gamma: 0.5 },
    seededRandom(1),
    test.mock.fn(makeEnv('Track-v0').computeRewards!),
  ]
  const hindsight = { ...returns, random, connect: () => computeRewards, layout: goalLayout(inner.observationSpace)!, scaling: null }
  const replay = new PrioritisedReplay({ capacity: 29, space: { shape: [2] }, alpha: 0, hindsight })
  const experience = new Experience(experienceShape(environment, steps))
  const acting = { environment, network: { spec: {} } as EngineNetwork, random, seed: 0 }
  new Collector(acting, () => ({ act() {}, executable: (actions) => actions })).collect(null!, 0, experience)
  const feed = () => new ReplayFeed({ ...returns, replay, episodes: new Episodes(2, null) }).take(experience)
  feed()
  computeRewards.mock.resetCalls()
  return { replay, feed, calls: computeRewards.mock }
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
  const { replay } = filled(9, 'truncated', { computeReward: (_: never, [desired]: Float32Array) => (desired === 9 ? -1 : Number.NaN) })
  assert.deepEqual(drawn(replay), MISSING_9)
  assert.ok(Math.abs(replay.hindsight!.badRewards / 2_000 - 0.8) < 0.03)
  assert.throws(() => filled(9, 'truncated', { computeReward: () => assert.fail('no map') }), {
    code: 'hindsight',
    message: /computeReward threw "no map"/,
  })
})

const toll = (at: number) => (at === 1 ? -20 : 0)
const WITH_TOLL = ['0>1: -16', '0>2: -19', '0>3: -21.5 + 0.25 V(2)', '1>2: 4', '1>3: 1', '2>3: 4']

test('a penalty that computeReward lacks is kept under every goal, with a warning', () => {
  const { replay } = filled(3, 'terminated', {}, 30, toll)
  assert.deepEqual(drawn(replay), WITH_TOLL)
  assert.equal(filled(3, 'terminated').replay.hindsight!.realSteps.warning, undefined)
  const often = filled(3, 'terminated', {}, 30, () => -20).replay.hindsight!.realSteps.warning
  assert.deepEqual(often, { stopped: false, reason: 'step gave a reward of -16 where compute_reward gives 4' })
})

test("computeReward gets each step's own info, also from a restored buffer", () => {
  const computeReward = ([achieved]: Float32Array, [desired]: Float32Array, { extra }: { extra: number }) =>
    (achieved === desired ? 4 : -1) + extra
  const methods = { computeReward, computeTerminated: ([achieved]: Float32Array, [desired]: Float32Array) => achieved === desired }
  const { replay } = filled(3, 'terminated', methods, 30, toll)
  assert.deepEqual(drawn(replay), WITH_TOLL)
  const other = filled(3, 'terminated', methods).replay
  restoreFields(
    saveFields((fields) => replay.state(fields)),
    (fields) => other.state(fields),
  )
  assert.deepEqual(drawn(other), WITH_TOLL)
})

test('a buffer of 0.3.0 opens, and its steps keep their real goals and rewards', () => {
  const { replay } = filled(9, 'truncated')
  const describe = (fields: StateFields) => replay.state(fields.under('algorithm/replay'))
  const { 'algorithm/replay/differences': differences, 'algorithm/replay/waiting': waiting, ...stored } = saveFields(describe)
  assert.ok(differences && waiting)
  restoreFields(upgradeState(stored, 1), describe)
  assert.deepEqual(drawn(replay), MISSING_9)
})

test('a bonus for the goal that computeReward lacks stops the relabelling', () => {
  const { replay, feed } = filled(3, 'terminated', {}, 30, (at) => (at === 3 ? 10 : 0))
  feed()
  feed()
  assert.match(replay.hindsight!.realSteps.warning!.reason, /reward of 14 where compute_reward gives 4, and such differences depend/)
  assert.deepEqual(drawn(replay), ['0>3: -1.5 + 0.25 V(2)', '1>3: 6', '2>3: 14'])
})

test('an info that the ring has overwritten is reported as lost', () => {
  const infos = new StepInfos(2)
  for (const slot of [0, 1, 1]) infos.set(slot, new Uint8Array(1_500).fill(slot + 1))
  assert.deepEqual([infos.get(0), infos.get(1)], [null, new Uint8Array(1_500).fill(2)])
})

test('shared replay sends relabelled transitions of finished episodes', () => {
  const format = { kind: 'transitions', observationSize: 2, actions: 2 } as const
  const { replay: own } = filled(9, 'truncated', {}, 8)
  const { rewards, observations } = new SharedReplay({
    own,
    batch: replayBatch(4, 2),
    format,
    space: { shape: [2] },
    nStep: 1,
    alpha: 0,
    open: 0,
  }).offer(100)!
  assert.deepEqual([own.pushed, own.settled(0), rewards.length], [20, 16, 12])
  assert.ok(rewards.includes(4))
  for (const [i, reward] of rewards.entries()) assert.equal(reward === 4, observations[2 * i + 1] === observations[2 * i]! + 1)
})

test('the replay buffer grows by eight bytes a step', () => {
  const size = { capacity: 1_024, observationBytes: 8 }
  assert.equal(replayBytes({ ...size, hindsight: true }) - replayBytes(size), 8 * 1_024)
})
