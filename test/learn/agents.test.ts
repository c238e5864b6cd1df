/** Learning and evaluation with agents that enter and leave, for every algorithm. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { overlay } from '../../src/envs/wrappers/layer.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { Explainer } from '../../src/policies/explain.ts'
import { Player } from '../../src/policies/player.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeExperienceResponse } from '../../src/wire/experience.ts'
import { exampleOffer } from '../support/experience.ts'
import { shifts } from '../support/shifts.ts'
import { parametersOf, toySettings } from './toy.ts'

const SPANS = [
  [0, 4],
  [2, 10],
  [5, 7],
] as const
/** The mean of 4, 8 and 2 steps. */
const RETURN = 14 / 3
const BOX = { kind: 'box', shape: [1], low: -1, high: 1 } as const
const SPACES = {
  Discrete: { kind: 'discrete', n: 4 },
  Box: BOX,
  Tuple: { kind: 'tuple', spaces: [{ kind: 'discrete', n: 2 }, BOX] },
} as const

/** With `junk` wherever the contract says that nobody looks. */
function littered(inner: VectorEnvironment, junk: number): VectorEnvironment {
  const { present } = inner.team!
  const litter = (observations: Float32Array) => {
    for (const [row, flag] of present.entries()) if (flag === 0) observations.fill(junk, 2 * row, 2 * row + 2)
  }
  return overlay(inner, {
    reset(seed, observations) {
      inner.reset(seed, observations)
      litter(observations)
    },
    step(actions, out) {
      inner.step(actions, out)
      litter(out.observations)
    },
  })
}

for (const [name, actionSpace] of Object.entries(SPACES)) {
  const make = () => shifts({ spans: SPANS, actionSpace })
  registerEnv(`Test/${name}-v0`, make)
  const makeVector = (count: number, { junk = 0 }) => littered(makeVectorEnv(`Test/${name}-v0`, count), junk as number)
  registerEnv(`Test/Littered${name}-v0`, { make, makeVector })
}

const SMALL: Readonly<Record<string, Readonly<Record<string, HyperValue>>>> = {
  ppo: { rolloutLength: 16, batchSize: 32, epochs: 2, normaliseAdvantages: 'always', entropyCoefficient: 0.1 },
  a2c: { normaliseAdvantages: true, entropyCoefficient: 0.1 },
  a3c: { workers: 2 },
  impala: { rolloutLength: 8, normaliseAdvantages: true },
  apex: { learningStarts: 50, batchSize: 8, replayCapacity: 1_000 },
  sac: { learningStarts: 200, batchSize: 8, replayCapacity: 1_000 },
}

function settingsOf(algorithm: string, id: string, changes: Partial<LearnerSettings> = {}): LearnerSettings {
  const { hyperparameters, network: plan } = preset(algorithm, id)
  return {
    ...toySettings(id, {}, { network: presetNetwork(algorithm, { ...plan, ...PLAN }, id, {}), ...changes }),
    algorithm: { id: algorithm, hyperparameters: { ...hyperparameters, environments: 2, ...SMALL[algorithm] }, horizonSteps: 10_000 },
  }
}
const PLAN = { torso: [], head: [{ kind: 'dense', units: 8, activation: 'tanh' }] } as const

for (const [algorithm, space, variant] of [
  ['ppo', 'Discrete'],
  ['ppo', 'Tuple'],
  ['ppo', 'Discrete', 'a recurrent layer'],
  ['a2c', 'Box'],
  ['a3c', 'Discrete'],
  ['impala', 'Discrete'],
  ['impala', 'Discrete', 'a recurrent layer'],
  ['impala', 'Discrete', 'shared experience'],
  ['apex', 'Discrete'],
  ['sac', 'Box'],
] as const) {
  test(`${algorithm} with ${variant ?? `${space} actions`} learns nothing from absent agents, and reports the mean return`, async () => {
    const id = `Test/Littered${space}-v0`
    const trained = async (junk: number) => {
      const base = settingsOf(algorithm, id, { environment: { id, options: { junk } } })
      const settings = {
        ...base,
        ...(variant === 'a recurrent layer' ? { network: { ...base.network, memory: 4 } } : {}),
        ...(variant === 'shared experience' ? { experienceShare: 0.2 } : {}),
      }
      const learner = await createLearner(settings)
      const other = variant === 'shared experience' ? await createLearner({ ...settings, actorSeed: 9 }) : null
      const before = parametersOf(learner)
      while (learner.steps < 400) {
        learner.update()
        other?.update()
        const offered = other?.offerExperience(1)
        if (!offered) continue
        const format = learner.description.experience!
        const answer = decodeExperienceResponse(exampleOffer(format, offered), format)
        assert.ok(answer.kind === 'experience' && learner.takeExperience('other', answer.experience))
      }
      const { returnMean, lengthMean, actors } = learner.progress(false, null)
      assert.deepEqual([Math.fround(returnMean!), lengthMean, actors], [Math.fround(RETURN), 10, null])
      const after = parametersOf(learner)
      assert.notDeepEqual(after, before)
      learner.dispose()
      other?.dispose()
      return after
    }
    assert.deepEqual(await trained(0), await trained(7))
  })
}

registerEnv('Test/Duel-v0', () => {
  const duel = shifts({
    spans: [
      [0, 10],
      [0, 10],
    ],
  })
  return { ...duel, step: (actions: never) => ({ ...duel.step(actions), reward: [1, -1] }) }
})

for (const [id, expected] of [
  ['Test/Duel-v0', 0],
  ['Test/Discrete-v0', RETURN],
] as const) {
  test(`every episode of an evaluation, an explanation and a played game of ${id} returns the mean over its agents`, async () => {
    const settings = settingsOf('ppo', id)
    const { network } = settings
    const engine = await createEngine('wasm', { deterministic: true })
    const replica = { parameters: initialParameters(network, 1), normalisers: [] }
    const vector = (count: number) => wrapVector(makeVectorEnv(id, count), [])
    for (const [environments, episodes] of [
      [1, 1],
      [3, 7],
      [4, 2],
    ] as const) {
      const { returns, lengths } = new Evaluator(vector(environments), network, engine).evaluate(replica, {
        episodes,
        deterministic: true,
        seed: 1,
      })
      assert.deepEqual([[...returns], [...lengths]], [Array(episodes).fill(expected), Array(episodes).fill(10)])
    }
    const explaining = new Explainer(settings, engine, 1).explain(replica, { episodes: 1, deterministic: true, seed: 1 })
    let next = explaining.next()
    while (next.done !== true) next = explaining.next()
    assert.deepEqual(
      next.value.map(({ mean }) => mean),
      [expected, expected],
    )
    const player = new Player(vector(1), network, engine, seededRandom(1))
    player.load(replica, 0)
    const frames = Array.from({ length: 11 }, () => player.step())
    assert.deepEqual([frames[9]!.episode, frames[9]!.episodeReturn, frames[10]!.episode], [0, expected && 13 / 3, 1])
  })
}

/** The first agent gets 0.2 for each of 20 steps, or 1 once for an action above 0, which terminates it. The second only waits. */
registerEnv('Test/Leaves-v0', () => {
  let [t, left] = [0, false]
  const observation = [
    [1, 0],
    [0, 1],
  ]
  return {
    agents: 2,
    observationSpace: { kind: 'box', shape: [2], low: 0, high: 1 },
    actionSpace: BOX,
    reset() {
      ;[t, left] = [0, false]
      return { observation }
    },
    step([action]: readonly Float32Array[]) {
      left ||= action![0]! > 0
      return { observation, reward: [left ? 1 : 0.2, 0], terminated: [left, false], truncated: ++t === 20 }
    },
  }
})

test('an agent that terminates early is not bootstrapped past its end, so SAC learns to stay', async () => {
  const base = settingsOf('sac', 'Test/Leaves-v0')
  const hyperparameters = { ...base.algorithm.hyperparameters, batchSize: 32, gamma: 0.95, learningRate: 0.003, finalLearningRate: 0.003 }
  const learner = await createLearner({ ...base, algorithm: { ...base.algorithm, hyperparameters } })
  while (learner.steps < 4_000) learner.update()
  const evaluator = new Evaluator(
    wrapVector(makeVectorEnv('Test/Leaves-v0', 1), []),
    base.network,
    await createEngine('wasm', { deterministic: true }),
  )
  const { mean } = evaluator.evaluate({ parameters: parametersOf(learner), normalisers: [] }, { episodes: 1, deterministic: true, seed: 1 })
  learner.dispose()
  assert.equal(Math.fround(mean), 2)
})
