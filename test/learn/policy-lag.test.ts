/** Collecting during the update: the lag is exactly one, and nothing that is learned or saved depends on when workers answer. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { samplesOf, weighSamples } from '../../src/learn/algorithms/ppo/samples.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { LaggingActor } from '../../src/learn/collect/lagging-actor.ts'
import { SizedRollouts } from '../../src/learn/collect/sized-rollouts.ts'
import type { Tempo } from '../../src/learn/collect/tempo.ts'
import { defaultLag, requireLagFits } from '../../src/learn/defaults/policy-lag.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { presetNetwork } from '../../src/learn/presets.ts'
import { sizesAlone } from '../../src/learn/sizes/sizes.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { seededRandom } from '../../src/util/random.ts'
import { machineOf } from '../support/machine.ts'
import { someParameters } from '../support/networks.ts'
import { assertClose } from './helpers.ts'
import { toySettings } from './toy.ts'

const hidden = { kind: 'dense', units: 8, activation: 'tanh' } as const
const SPEC = presetNetwork('ppo', { torso: [], head: [hidden] }, 'CartPole-v1', {})
const RECURRENT = { ...SPEC, torso: [hidden], memory: 8 }
const MACHINE = machineOf({ environments: 4 })
const RUN = { environments: 4, agents: 1, fragment: 16, minibatch: 16, traceSteps: 20, isRecurrent: false, rule: null }
const shrunk = (times: number) => sizesAlone(RUN, MACHINE, 0, times)
const WRAPPERS = [
  { id: 'normaliseValues', options: { popArt: true } },
  { id: 'normaliseObservations', options: {} },
]

let registered = 0

/** A built-in environment with short episodes, as if a worker stepped it that has answered at this share of all looks. */
function inWorker(answered: number, name = 'CartPole-v1') {
  const worker = { id: `gym:Worker/${registered++}-v0`, steps: 0 }
  const random = seededRandom(7)
  registerEnv(worker.id, {
    make: () => assert.fail(),
    makeVector(count) {
      const { saveState: _, restoreState: __, ...inner } = wrapVector(makeVectorEnv(name, count, { maxEpisodeSteps: 11 }), [])
      return {
        ...inner,
        begin() {},
        hasAnswer: () => random.uniform() < answered,
        step(actions, out) {
          worker.steps += count
          inner.step(actions, out)
        },
      }
    },
  })
  return worker
}

function learnerOf(id: string, environment: string, changes: Partial<LearnerSettings> = {}, tempo?: Tempo, policyLag = 1) {
  const hyperparameters = { environments: 4, rolloutLength: 16, policyLag, ...(id === 'ppo' && { batchSize: 32, epochs: 2 }) }
  const algorithm = { id, hyperparameters, horizonSteps: 10_000 }
  return createLearner(
    toySettings(environment, {}, { algorithm, network: SPEC, wrappers: WRAPPERS.slice(id === 'ppo' ? 0 : 1), ...changes }),
    undefined,
    undefined,
    tempo && { begin() {}, stepped() {}, end() {}, tempo },
  )
}

function after(learner: LearnerCore, iterations: number) {
  for (let i = 0; i < iterations; i++) learner.update()
  return learner.saveState({ replay: false })
}

/** Rollouts of 4 x 16 steps, and three sets of weights. */
function rolloutsOf(spec: NetworkSpec, lags: boolean, answered = 1) {
  const engine = createWasmEngine({ deterministic: true })
  const network = engine.build(spec, 22)
  const environment = makeVectorEnv(inWorker(answered).id, 4)
  const wrapped = { ...wrapVector(environment, []), hasAnswer: environment.hasAnswer! }
  const acting = { environment: wrapped, network, random: seededRandom(1), seed: 1, episodes: new Episodes(4, null) }
  const actor = lags ? new LaggingActor(engine, acting, { isParallel: true, needsMore: () => true }) : null
  const options = { ...acting, actor, policy: createPolicyHead(network, environment.actionSpace), length: 16, gamma: 0.9, scores: true }
  const weights = [1, 2, 3].map((seed) => {
    const arena = network.allocate()
    network.write(arena, someParameters(spec, seed))
    return arena
  })
  return { network, weights, sized: new SizedRollouts(options, 4, { least: 4, make: () => assert.fail() }) }
}

test('a rollout has the actions of the previous weights, and the values and importance weights of the newest', () => {
  const lagging = rolloutsOf(SPEC, true)
  const plain = rolloutsOf(SPEC, false)
  const rollout = lagging.sized.next(shrunk(1))
  const expected = plain.sized.next(shrunk(1))
  for (const [newest, acting] of [0, 0, 1].entries()) {
    rollout.collect(lagging.weights[newest]!)
    expected.collect(plain.weights[acting]!)
    for (const name of ['observations', 'actions', 'logProbs'] as const) assert.deepEqual(rollout[name], expected[name])
  }
  const at = samplesOf(rollout, 16, { normaliseAdvantages: 'never', adaptiveLambda: false }, seededRandom(1), lagging.network)
  weighSamples(at)
  for (const [row, action] of rollout.actions.entries()) {
    const [then, now] = plain.weights.slice(1).map((parameters) => {
      plain.network.forward(parameters, rollout.observations.subarray(4 * row, 4 * row + 4), 1)
      const logits = plain.network.output('logits')
      return 1 / (1 + Math.exp(logits[1 - action]! - logits[action]!))
    })
    const { values, logProbs, weights } = at.samples
    assertClose([values[row]!, logProbs[row]!, weights![row]!], [plain.network.output('value')[0]!, Math.log(now!), now! / then!])
  }
})

for (const [kind, spec] of Object.entries({ 'a dense network': SPEC, 'a GRU': RECURRENT })) {
  test(`with unchanged weights of ${kind}, a lag changes no value, also of final observations and in shorter rollouts`, () => {
    const lagging = rolloutsOf(spec, true, 0)
    const plain = rolloutsOf(spec, false)
    for (const times of [1, 2, 4, 1]) {
      const rollout = lagging.sized.next(shrunk(times))
      const expected = plain.sized.next(shrunk(times))
      rollout.collect(lagging.weights[0]!)
      expected.collect(plain.weights[0]!)
      assert.ok(times > 1 || expected.trajectory.truncated.includes(1))
      assert.deepEqual(rollout.observations, expected.observations)
      assertClose(rollout.trajectory.nextValues, expected.trajectory.nextValues)
      assertClose(rollout.currentLogProbs!, expected.logProbs!)
    }
  })

  for (const id of ['ppo', 'a2c']) {
    test(`${id} with ${kind} saves the same bits whether its workers step after, partly during or wholly during the update`, async () => {
      const inTurns = inWorker(1)
      const expected = after(await learnerOf(id, inTurns.id, { network: spec }), 5)
      assert.equal(inTurns.steps, 5 * 64)
      for (const worker of [inWorker(0.02), inWorker(1)]) {
        const learner = await learnerOf(id, worker.id, { network: spec, machine: { ...MACHINE, overlaps: true } })
        assert.deepEqual(after(learner, 5), expected)
        assert.equal(learner.steps, 5 * 64)
      }
    })
  }
}

test('workers collect one rollout ahead, but none after the last', async () => {
  const worker = inWorker(1)
  const learner = await learnerOf('ppo', worker.id, { machine: { ...MACHINE, overlaps: true }, untilSteps: 128 })
  learner.update()
  assert.deepEqual([learner.steps, worker.steps, learner.exhausted], [64, 128, false])
  learner.update()
  assert.deepEqual([learner.steps, worker.steps, learner.updates, learner.exhausted], [128, 128, 8, true])
})

test('a rollout that should shrink keeps the steps that were collected ahead', async () => {
  const worker = inWorker(1)
  const learner = await learnerOf('ppo', worker.id, { machine: { ...MACHINE, overlaps: true } })
  learner.update()
  learner.setShrink(2)
  after(learner, 2)
  assert.deepEqual([learner.steps, worker.steps], [64 + 64 + 32, 64 + 64 + 32 + 32])
})

test('a run with a lag resumes exactly, also after its step limit', async () => {
  const resumed = await learnerOf('ppo', 'CartPole-v1')
  resumed.restoreState(after(await learnerOf('ppo', 'CartPole-v1', { untilSteps: 192 }), 3))
  assert.deepEqual(after(resumed, 3), after(await learnerOf('ppo', 'CartPole-v1'), 6))
})

for (const [id, name] of Object.entries({ sac: 'Pendulum-v1', apex: 'CartPole-v1' })) {
  test(`${id} collects its next rollout between updates, and keeps its updates per step`, async () => {
    const worker = inWorker(1, name)
    const hyperparameters = {
      environments: 4,
      rolloutLength: 2,
      batchSize: 8,
      learningStarts: 32,
      updatesPerStep: 0.5,
      replayCapacity: 999,
    }
    const network = presetNetwork(id, { torso: [hidden], head: [] }, name, {})
    const own = { algorithm: { id, hyperparameters, horizonSteps: 999 }, network, wrappers: [] }
    const learner = await learnerOf(id, worker.id, { ...own, machine: { ...MACHINE, overlaps: true } })
    while (learner.updates < 40) learner.update()
    assert.deepEqual([learner.steps, worker.steps], [24 + 80, 24 + 80 + 8])
  })
}

test('the lag is the default where workers step the environments on several machines, and is refused where it cannot hold', () => {
  const cooperation = { share: 'auto', deterministic: false, spansMachines: true }
  const python = { environment: 'gym:Hopper-v5', cooperation }
  const slow = { environment: 'CartPole-v1', survey: { stepMs: 2 }, cooperation }
  const refused = [
    { ...python, search: {} },
    { ...python, environment: 'program:agent' },
  ]
  const without = [
    ...refused,
    { ...slow, survey: { stepMs: 0.01 } },
    { ...slow, cooperation: { ...cooperation, deterministic: true } },
    { ...python, cooperation: { ...cooperation, spansMachines: false } },
  ]
  assert.deepEqual([defaultLag(python, false), defaultLag(slow, false), defaultLag(python, true)], [1, 1, 0])
  for (const task of without) assert.equal(defaultLag(task, false), 0)
  for (const task of refused) assert.throws(() => requireLagFits(task, 1), { code: 'usage', message: /leave --set policyLag=1 out/ })
})

const unpaced = () => ({ isDue: () => true, awaitDue() {}, isLate: (): boolean => false })

for (const lag of [0, 1]) {
  for (const id of ['ppo', 'a2c']) {
    test(`a member that is late gives what it has, but at least a quarter: ${id} with a lag of ${lag}`, async () => {
      const worker = inWorker(0)
      const tempo = unpaced()
      const learner = await learnerOf(id, worker.id, {}, tempo, lag)
      const stepsOf = (lateFrom: number) => {
        const before = learner.steps
        const madeBefore = worker.steps
        const updates = learner.updates
        tempo.isLate = () => worker.steps - madeBefore >= lateFrom
        let answer = learner.member!.answer({ kind: 'begin', rank: 0, share: 1, scheduleAt: 0 })!
        while ('part' in answer) answer = learner.member!.answer({ kind: 'continue', total: answer.part })!
        assert.equal(learner.updates - updates, id === 'ppo' ? 4 : 1)
        return learner.steps - before
      }
      learner.update()
      assert.deepEqual([Infinity, 36, 0, Infinity].map(stepsOf), [64, 36, 16, 64])
      assert.equal(worker.steps, learner.steps)
    })
  }

  test(`PPO that a group calls gives up its own iteration at the next step, with a lag of ${lag}`, async () => {
    const worker = inWorker(0)
    const tempo = unpaced()
    const learner = await learnerOf('ppo', worker.id, {}, tempo, lag)
    tempo.isLate = () => worker.steps >= 8
    learner.update()
    assert.deepEqual([learner.steps, learner.updates], [8, 0])
    tempo.isLate = () => false
    learner.update()
    assert.deepEqual([learner.steps, learner.updates], [72, 4])
  })

  test(`a paced learner waits between its steps, and collects nothing ahead of its pace, with a lag of ${lag}`, async () => {
    const worker = inWorker(1)
    const waitedAt: number[] = []
    const tempo = { ...unpaced(), isDue: () => false, awaitDue: () => void waitedAt.push(worker.steps) }
    const learner = await learnerOf('ppo', worker.id, { machine: { ...MACHINE, overlaps: true } }, tempo, lag)
    learner.update()
    assert.deepEqual(
      [...waitedAt, worker.steps],
      Array.from({ length: 16 }, (_, i) => 4 * (i + 1)),
    )
  })

  for (const [kind, spec] of Object.entries({ 'a dense network': SPEC, 'a GRU': RECURRENT })) {
    test(`a rollout of ${kind} that is cut equals one that was planned so short, with a lag of ${lag}`, () => {
      const cut = rolloutsOf(spec, lag === 1, 0)
      const planned = rolloutsOf(spec, false)
      const sized = (fragment: number) => sizesAlone({ ...RUN, fragment }, MACHINE, 0)
      // 96 steps are collected in pieces of 32.
      for (const [whole, made] of [
        [96, 5],
        [96, 45],
        [96, 96],
        [50, 1],
        [50, 23],
        [50, 50],
      ] as const) {
        const rollout = cut.sized.next(sized(whole)).collectUntil(cut.weights[0]!, (steps) => steps >= made)
        const expected = planned.sized.next(sized(made)).collectUntil(planned.weights[0]!)
        for (const name of ['observations', 'actions', 'memory'] as const) assert.deepEqual(rollout[name], expected[name])
        for (const name of ['rewards', 'discounts', 'values', 'nextValues'] as const)
          assertClose(rollout.trajectory[name], expected.trajectory[name])
      }
    })
  }
}
