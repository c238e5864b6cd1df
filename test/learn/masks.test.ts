/**
 * Action masks from end to end. The environments here throw when they are given what they do not allow, so that every forbidden action, in evaluation and
 * play, fails a test. Learners make an environment that threw anew, and count it.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import type { VectorEnvironment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Collector, experienceShape } from '../../src/learn/collect/collector.ts'
import { epsilonGreedyPolicy } from '../../src/learn/collect/epsilon-greedy-policy.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { samplingPolicy } from '../../src/learn/collect/sampling-policy.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { forbid } from '../../src/learn/maths/masks.ts'
import { doubleQTargets } from '../../src/learn/maths/q-losses.ts'
import { actorCriticNetwork, duelingNetwork } from '../../src/learn/networks/networks.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { PrioritisedReplay, replayBatch } from '../../src/learn/replay/replay.ts'
import { Player } from '../../src/policies/player.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeExperienceResponse } from '../../src/wire/experience.ts'
import { exampleOffer } from '../support/experience.ts'
import { someParameters } from '../support/networks.ts'
import * as ticTacToe from '../support/tic-tac-toe.ts'
import { assertClose } from './helpers.ts'
import { assertNoThrow } from './masks-fixtures.ts'
import { parametersOf, toySettings } from './toy.ts'

for (const algorithm of ['a2c', 'a3c', 'impala']) {
  test(`${algorithm} learns under masks, and no loss of it is broken`, async () => {
    const network = presetNetwork(algorithm, preset(algorithm, ticTacToe.id).network, ticTacToe.id, {})
    const settings = toySettings(ticTacToe.id, {}, { network })
    const learner = await createLearner({ ...settings, algorithm: { ...settings.algorithm, id: algorithm } })
    const before = parametersOf(learner)
    while (learner.steps < 2_000) learner.update()
    assertNoThrow(learner)
    const { statistics } = learner.progress(false, null)
    assert.equal(statistics['train/skipped_updates'], 0)
    // Nine choices at most.
    assert.ok(-statistics['train/entropy_loss']! > 0 && -statistics['train/entropy_loss']! < Math.log(9))
    assert.notDeepEqual(parametersOf(learner), before)
    learner.dispose()
  })
}

for (const algorithm of ['apex', 'impala']) {
  test(`${algorithm}: what two peers share carries masks over the wire, and both learn from it`, async () => {
    const { hyperparameters, network: plan } = preset(algorithm, ticTacToe.id)
    const network = presetNetwork(algorithm, plan, ticTacToe.id, {})
    const own = { ...hyperparameters, ...(algorithm === 'apex' ? { learningStarts: 100 } : { rolloutLength: 8 }) }
    const settings = (actorSeed: number) => ({
      ...toySettings(ticTacToe.id, {}, { network, experienceShare: 0.2, actorSeed }),
      algorithm: { id: algorithm, hyperparameters: own, horizonSteps: 10_000 },
    })
    const [one, two] = [await createLearner(settings(1)), await createLearner(settings(2))]
    const format = one.description.experience!
    assert.equal(format.masked, true)
    let taken = 0
    for (let i = 0; i < 60; i++) {
      for (const [learner, other] of [
        [one, two],
        [two, one],
      ] as const) {
        for (let k = 0; k < 5; k++) learner.update()
        const offered = learner.offerExperience(20)
        if (offered === null) continue
        const answer = decodeExperienceResponse(exampleOffer(format, offered), format)
        assert.ok(answer.kind === 'experience' && other.takeExperience('other', answer.experience))
        taken++
      }
    }
    assert.ok(taken > 60)
    for (const learner of [one, two]) {
      assertNoThrow(learner)
      const { statistics } = learner.progress(false, null)
      assert.ok((statistics['replay/foreign_share'] ?? statistics['train/foreign_rollouts'])! > 0)
      assert.equal(statistics['train/skipped_updates'], 0)
      learner.dispose()
    }
  })
}

const OBSERVED = { kind: 'box', shape: [2], low: Float32Array.of(-9, -9), high: Float32Array.of(9, 9) } as const
const THREE = { kind: 'discrete', n: 3 } as const
/** What is allowed at each age, in turn. */
const ALLOWED = [
  [1, 1, 0],
  [0, 1, 1],
  [1, 0, 1],
  [0, 0, 1],
]

/** Rows that are cut off after two steps, and of which each is a step ahead of the one before. */
function wheel(count: number): VectorEnvironment {
  const ages = new Int32Array(count)
  const steps = new Int32Array(count)
  const actionMasks = { observations: new Uint8Array(3 * count), finalObservations: new Uint8Array(3 * count) }
  const show = (row: number, observations: Float32Array, masks: Uint8Array) => {
    observations.set([ages[row]! % 4, steps[row]!], 2 * row)
    masks.set(ALLOWED[ages[row]! % 4]!, 3 * row)
  }
  return {
    ...{ count, observationSpace: OBSERVED, actionSpace: THREE, actionMasks },
    reset(_, observations) {
      for (let row = 0; row < count; row++) {
        ages[row] = row
        show(row, observations, actionMasks.observations)
      }
    },
    step(actions, out) {
      for (let row = 0; row < count; row++) {
        assert.equal(actionMasks.observations[3 * row + actions[row]!], 1, 'a forbidden action was taken')
        ages[row]!++
        out.truncated[row] = ++steps[row]! % 2 === 0 ? 1 : 0
        if (out.truncated[row] === 1) {
          show(row, out.finalObservations, actionMasks.finalObservations)
          ages[row]!++
        }
        show(row, out.observations, actionMasks.observations)
      }
    },
    close() {},
  }
}

test('rollouts carry the masks of what was seen, and of final observations; explorers draw evenly from what is allowed', async () => {
  const environment = wrapVector(wheel(4), [])
  const spec = duelingNetwork({ torso: [], head: [] }, OBSERVED, THREE)
  const network = (await createEngine('wasm', { deterministic: true })).build(spec, 4)
  const parameters = network.allocate()
  network.write(parameters, someParameters(spec, 5))
  const epsilons = Float64Array.of(1, 1, 0, 0)
  const collector = new Collector({ environment, network, random: seededRandom(1), seed: 0 }, (options) =>
    epsilonGreedyPolicy(options, epsilons),
  )
  const experience = new Experience({ ...experienceShape(environment, 600), qValues: true })
  collector.collect(parameters, 0, experience)

  /** Q values of one observation, by the network alone. */
  const valuesOf = (observation: Float32Array) => {
    network.forward(parameters, observation, 1)
    const advantages = [...network.output('advantage')]
    const base = network.output('value')[0]! - advantages.reduce((sum, each) => sum + each) / 3
    return advantages.map((each) => base + each)
  }
  const { observations, actions, masks, finalObservations, finalMasks, finalQ, truncated } = experience
  const taken = [0, 0, 0]
  const best = (observation: Float32Array, mask: ArrayLike<number>) =>
    Math.max(...valuesOf(observation).filter((_, action) => mask[action] === 1))
  for (let row = 0; row < actions.length; row++) {
    const mask = masks!.subarray(3 * row, 3 * row + 3)
    assert.deepEqual([...mask], ALLOWED[observations[2 * row]!])
    assert.equal(mask[actions[row]!], 1)
    if (row % 4 < 2 && observations[2 * row] === 1) taken[actions[row]!]!++
    if (row < 40 && row % 4 >= 2) {
      const observation = observations.slice(2 * row, 2 * row + 2)
      assertClose([valuesOf(observation)[actions[row]!]!], [best(observation, mask)])
    }
  }
  assert.equal(taken[0], 0)
  assert.ok(Math.abs(taken[1]! / (taken[1]! + taken[2]!) - 0.5) < 0.1, `${taken}`)

  const finals = truncated.reduce((sum, flag) => sum + flag, 0)
  assert.equal(finals, 4 * 300)
  for (let i = 0; i < 40; i++) {
    const observation = finalObservations.slice(2 * i, 2 * i + 2)
    const mask = finalMasks!.subarray(3 * i, 3 * i + 3)
    assert.deepEqual([...mask], ALLOWED[observation[0]!])
    assertClose([finalQ[i]!], [best(observation, mask)])
  }
  network.dispose()
})

test('an actor of IMPALA scores its actions among those that were allowed', async () => {
  const environment = wrapVector(wheel(4), [])
  const spec = actorCriticNetwork({ torso: [], head: [] }, OBSERVED, THREE)
  const network = (await createEngine('wasm', { deterministic: true })).build(spec, 4)
  // All logits are 0.
  const parameters = network.allocate()
  const experience = new Experience(experienceShape(environment, 50))
  new Collector({ environment, network, random: seededRandom(2), seed: 0 }, samplingPolicy).collect(parameters, 0, experience)
  const { masks, logProbs } = experience
  const allowed = Array.from(logProbs, (_, row) => masks!.subarray(3 * row, 3 * row + 3).reduce((sum, flag) => sum + flag, 0))
  assert.deepEqual([...new Set(allowed)].sort(), [1, 2])
  assertClose(
    logProbs,
    allowed.map((count) => -Math.log(count)),
  )
  network.dispose()
})

test("double-Q targets take the best action that is allowed in the next observation, through the memory's slots", () => {
  const memory = new PrioritisedReplay({ capacity: 8, space: { shape: [1] }, alpha: 1, maskSize: 3 })
  const masks = Uint8Array.of(1, 1, 1, 0, 1, 1, 0, 0, 1)
  const slots = [0, 1, 2].map((row) => memory.push(Float32Array.of(10, 11, 12), row, masks))
  memory.transition(slots[0]!, 2, 1, 0.5, slots[1]!, 1)
  const batch = replayBatch(1, 1, 3)
  memory.sample(seededRandom(1), 0, batch)
  assert.deepEqual([batch.nextObservations[0], ...batch.nextMasks!], [11, 0, 1, 1])

  // Action 0 would be the best, and is forbidden there; of the others the network prefers 2, which the target values at 30.
  const selectors = Float32Array.of(9, 1, 2)
  forbid(selectors, batch.nextMasks!)
  const targets = new Float32Array(1)
  doubleQTargets(batch.rewards, batch.discounts, selectors, Float32Array.of(10, 20, 30), targets)
  assert.equal(targets[0], 1 + 0.5 * 30)
})

test('who watches a policy sees what is forbidden: probability 0, or no value at all', async () => {
  for (const build of [actorCriticNetwork, duelingNetwork]) {
    const environment = wrapVector(makeVectorEnv(ticTacToe.id, 1), [])
    const network = build({ torso: [], head: [] }, environment.observationSpace, environment.actionSpace)
    const player = new Player(environment, network, await createEngine('wasm', { deterministic: true }), seededRandom(1))
    player.load({ parameters: someParameters(network, 3), normalisers: [] }, 1)
    for (let i = 0; i < 50; i++) {
      const { probabilities, actionValues, action, step } = player.step()
      const shown = probabilities ?? actionValues!
      // Each has made as many moves as there were steps.
      assert.equal(shown.filter((each) => each === 0 || each === null).length, 2 * step)
      assert.ok(shown[action as number])
      if (probabilities !== null) assertClose([probabilities.reduce((sum, each) => sum + each)], [1])
    }
    player.dispose()
  }
})
