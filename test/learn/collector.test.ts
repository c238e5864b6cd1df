/** Collecting from lanes that step at their own pace, and with more environments than the manifest's. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { WrapperUse } from '../../src/envs/wrappers/wrap.ts'
import { Collector, experienceShape } from '../../src/learn/collect/collector.ts'
import { makeEnvironments } from '../../src/learn/collect/environments.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { epsilonGreedyPolicy } from '../../src/learn/collect/epsilon-greedy-policy.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { samplingPolicy } from '../../src/learn/collect/sampling-policy.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { keepsEnvironments, runSizesOf } from '../../src/learn/machine/run-sizes.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { seededRandom } from '../../src/util/random.ts'
import { machineOf } from '../support/machine.ts'
import { someParameters } from '../support/networks.ts'
import { assertClose } from './helpers.ts'
import { LaneWorld, type StepMs } from './lanes.ts'
import { toySettings } from './toy.ts'

const STEPS = 6
const hidden = { kind: 'dense', units: 8, activation: 'tanh' } as const
const head = (name: string, size: number) => ({ name, layers: [], size, gain: 1 })
const policySpec: NetworkSpec = { input: [2], torso: [hidden], heads: [head('logits', 2), head('value', 1)], vectors: [] }
const qSpec: NetworkSpec = { input: [2], torso: [hidden], heads: [head('value', 1), head('advantage', 2)], vectors: [] }

function jitter(): StepMs {
  const random = seededRandom(5)
  return () => (random.below(10) === 0 ? 100 : 1)
}

/** Five rollouts of 8 environments; in lock step where `ahead` is null. */
function collected(world: LaneWorld, spec: NetworkSpec, ahead: number | null, wrappers: readonly WrapperUse[] = []) {
  const environment = makeEnvironments(toySettings(world.id, {}, { network: spec, wrappers, deterministic: ahead === null }), 8)
  const network = createWasmEngine({ deterministic: true }).build(spec, 8)
  const parameters = network.allocate()
  network.write(parameters, someParameters(spec, 2))
  const qValues = spec.heads[0]!.name === 'value'
  const episodes = new Episodes(8, null)
  const options = { environment, network, random: seededRandom(3), seed: 0, episodes }
  const collector = new Collector(options, qValues ? (acting) => epsilonGreedyPolicy(acting, new Float64Array(8)) : samplingPolicy)
  const rollouts = Array.from({ length: 5 }, (_, version) => {
    const into = new Experience({ ...experienceShape(environment, STEPS, spec), qValues })
    collector.collect(parameters, version, into, ahead ?? 0)
    assert.equal(episodes.steps, (version + 1) * STEPS * 8)
    return into
  })
  return { rollouts, episodes, environment }
}

const SEEN = ['observations', 'lastObservations', 'terminated', 'truncated', 'finalObservations', 'memory', 'fresh'] as const
const frames = [{ id: 'frameStack', options: { frames: 2 } }]

for (const [kind, spec, wrappers, fields] of [
  ['a recurrent policy', { ...policySpec, memory: 8 }, [], SEEN],
  ['greedy actions on stacked frames', { ...qSpec, input: [4] }, frames, [...SEEN, 'actions', 'rewards']],
] as const) {
  test(`lanes collect what lock step does, however long their steps take: ${kind}`, () => {
    const expected = collected(new LaneWorld(3, jitter()), spec, null, wrappers)
    for (const ahead of [0, 3]) {
      const found = collected(new LaneWorld(3, jitter()), spec, ahead, wrappers)
      for (const [i, rollout] of found.rollouts.entries()) {
        const finals = rollout.finalRows.length
        for (const { finalObservations, finalQ, shape } of [rollout, expected.rollouts[i]!]) {
          finalObservations.fill(0, finals * shape.observationSize)
          finalQ.fill(0, finals)
        }
        for (const name of fields) assert.deepEqual(rollout[name], expected.rollouts[i]![name], `${name} of rollout ${i}`)
        assertClose(rollout.finalQ, expected.rollouts[i]!.finalQ)
        assert.deepEqual([...rollout.rewards], [...rollout.actions])
      }
      assert.equal(found.episodes.finished, expected.episodes.finished)
      // A rollout that was begun early says so.
      assert.deepEqual(found.rollouts.at(-1)!.version < 4, ahead > 0)
    }
  })
}

test('the normalisers of all lanes count into the same statistics', () => {
  const wrappers = [{ id: 'normaliseObservations', options: {} }]
  const [lanes, lockStep] = [0, null].map((ahead) => collected(new LaneWorld(4, jitter()), policySpec, ahead, wrappers).environment.moments)
  assert.equal(lanes![0]!.own().count, (5 * STEPS + 1) * 8)
  assert.ok(Math.abs(lanes![0]!.own().mean[1]! - lockStep![0]!.own().mean[1]!) < 1e-9)
})

test('wrappers that lanes cannot have, and a state to save, keep the environments in lock step', () => {
  const settings = toySettings(new LaneWorld(2, jitter()).id, {}, { network: policySpec, deterministic: false })
  assert.equal(makeEnvironments(settings, 4).split?.vectors.length, 2)
  assert.equal(makeEnvironments({ ...settings, wrappers: [{ id: 'stickyActions', options: {} }] }, 4).split, undefined)
  const saving = new LaneWorld(2, jitter())
  saving.state = Uint8Array.of(7)
  const { split, saveState } = makeEnvironments({ ...settings, environment: { id: saving.id, options: {} } }, 4)
  assert.deepEqual([split, saveState!()], [undefined, Uint8Array.of(7)])
})

const BOX = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) } as const
const QUICK = { ppo: { epochs: 1, batchSize: 1_024 }, apex: { learningStarts: 1e6 }, sac: { learningStarts: 1e6 }, impala: {} }

function settingsOf(id: keyof typeof QUICK, world: LaneWorld, changes: Partial<LearnerSettings> = {}, widening = 1): LearnerSettings {
  const hyperparameters: Record<string, HyperValue> = {
    ...preset(id, world.id, id === 'ppo' ? 'classic' : 'default').hyperparameters,
    ...QUICK[id],
  }
  const machine = machineOf({ workers: 8, environments: Number(hyperparameters.environments) * widening, widening })
  return {
    ...toySettings(world.id),
    algorithm: { id, hyperparameters, horizonSteps: 10_000 },
    network: presetNetwork(id, { torso: id === 'ppo' ? [] : [hidden], head: [] }, world.id, {}),
    deterministic: false,
    machine,
    ...changes,
  }
}

function train(learner: LearnerCore, steps: number): void {
  while (learner.steps < steps) learner.update()
}

for (const [id, changes, widening] of [
  ['ppo', {}, 1],
  ['impala', {}, 1],
  ['apex', {}, 1],
  ['sac', {}, 8],
] as const) {
  test(`${id} ${JSON.stringify(changes)}: a step that is now and then 100 times slower holds up no other lane`, async () => {
    const tookMs = async (deterministic: boolean) => {
      const world = new LaneWorld(8, jitter(), id === 'sac' ? BOX : undefined)
      const learner = await createLearner(settingsOf(id, world, { ...changes, deterministic }, widening))
      train(learner, 2_048)
      return world.nowMs
    }
    // A lane needs 11 ms a step, and the slowest of eight 57.
    const lanes = await tookMs(false)
    const lockStep = await tookMs(true)
    assert.ok(lanes < lockStep / 3, `${lanes} ms against ${lockStep} ms`)
  })
}

for (const id of ['ppo', 'apex'] as const) {
  test(`${id} resumes with another number of environments, also where rollouts have shrunk`, async () => {
    const make = (widening: number) => createLearner(settingsOf(id, new LaneWorld(8, jitter()), {}, widening))
    let saved = await make(1)
    saved.setShrink(3)
    for (const widening of [2, 4, 1]) {
      train(saved, saved.steps + 300)
      const resumed = await make(widening)
      resumed.restoreState(saved.saveState({ replay: true }))
      assert.equal(resumed.steps, saved.steps)
      saved = resumed
    }
  })
}

test('rollouts keep their size with more environments, and shrink only to stretches of 16 steps', async () => {
  const learner = await createLearner(settingsOf('ppo', new LaneWorld(8, jitter()), {}, 4))
  learner.update()
  assert.equal(learner.steps, 1_024)
  learner.setShrink(8)
  learner.update()
  assert.equal(learner.steps, 1_024 + 32 * 16)
})

test("the manifest's number of environments stays where it matters", () => {
  const world = new LaneWorld(1, jitter())
  const usual = settingsOf('ppo', world)
  const given = (values: object) => ({
    algorithm: { ...usual.algorithm, hyperparameters: { ...usual.algorithm.hyperparameters, ...values } },
  })
  const keeps = (settings: LearnerSettings) => keepsEnvironments(settings, runSizesOf(settings, 1))
  assert.ok(!keeps(usual))
  assert.ok(!keeps({ ...settingsOf('apex', world), chosen: ['rolloutLength'] }))
  assert.ok(keeps(settingsOf('impala', world)))
  for (const changes of [
    { deterministic: true },
    { chosen: ['environments'] as const },
    { chosen: ['rolloutLength'] as const },
    given({ rolloutLength: 2_048 }),
    given({ environments: 1 }),
    { network: { ...usual.network, memory: 8 } },
    { environment: { id: world.id, options: { port: '{index+5000}' } } },
  ])
    assert.ok(keeps({ ...usual, ...changes }), JSON.stringify(changes))
})
