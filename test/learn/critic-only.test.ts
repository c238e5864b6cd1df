/** `criticOnly`: what is planned and refused, that a saved policy is the actor alone, and that fine-tuning moves parts by name. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { MAX_ROWS_OPTION } from '../../src/envs/contract/options/max-rows.ts'
import { OFFSETS } from '../../src/envs/contract/options/offsets.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { inOrderOf, probeSpaces } from '../../src/envs/rehearsal/fit/spaces.ts'
import { criticOnlyParts } from '../../src/envs/wrappers/critic-only.ts'
import { overlay } from '../../src/envs/wrappers/layer.ts'
import { noMoments } from '../../src/envs/wrappers/moments.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Novelty } from '../../src/learn/algorithms/ppo/novelty.ts'
import { inheritedWeights } from '../../src/learn/defaults/inherited.ts'
import { withPartsOf } from '../../src/learn/defaults/inherited-inputs.ts'
import { actorAlone } from '../../src/learn/networks/actor-alone.ts'
import { networkFault } from '../../src/learn/networks/fit.ts'
import { takeOver } from '../../src/learn/networks/initial-slices.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { Remembered } from '../../src/learn/networks/memory.ts'
import { hyperparameterMeant } from '../../src/learn/other-names.ts'
import type { Task } from '../../src/learn/task.ts'
import { ownPolicy } from '../../src/policies/forms/own-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { savedNormalisers } from '../../src/policies/saved-statistics.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { InitialWeights } from '../../src/ports/tensors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { make, observationAt } from '../support/privileged.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { assertClose } from './helpers.ts'

const ID = 'Toy/Privileged'
registerEnv(ID, make)

const STEPS = [0, 1, 2, 3]

function taskOf(keys: string, criticOnly: string, more: Partial<Task> = {}): Task {
  const environmentOptions = { keys, ...(keys.includes('jobs') && { [MAX_ROWS_OPTION]: 4 }), ...more.environmentOptions }
  const hyperparameters = {}
  return {
    algorithm: 'ppo',
    environment: ID,
    hyperparameters,
    criticOnly: criticOnly.split(' ').filter(Boolean),
    ...more,
    environmentOptions,
  }
}

/** Random weights, and the statistics of some steps, stand for training. */
function trained(task: Task) {
  const { network, wrappers } = planOverPreset(task)
  const [random, options] = [seededRandom('trained'), task.environmentOptions]
  const parameters = initialParameters(network, 1, 'uniform').map((value) => value + (random.uniform() - 0.5) / 10)
  const wrapped = wrapVector(makeVectorEnv(ID, 1, options), wrappers)
  const out = allocateBuffers(wrapped)
  wrapped.reset(0, out.observations)
  for (let step = 0; step < 7; step++) wrapped.step(new Float32Array(2), out)
  const environment = { id: ID, version: '1', options, ...probeSpaces(ID, options) }
  return { network, wrappers, environment, parameters, normalisers: wrapped.moments.map((moments) => moments.all()) }
}

type Run = ReturnType<typeof trained>

/** The outputs of the learner's network in the first steps of an episode without actions. */
function outputsOf({ network: spec, wrappers, environment, parameters, normalisers }: Run, name = 'mean'): number[] {
  const wrapped = wrapVector(makeVectorEnv(ID, 1, environment.options), wrappers)
  for (const [i, moments] of wrapped.moments.entries()) {
    moments.setOwn(normalisers[i]!.count > 0 ? normalisers[i]! : noMoments(moments.size))
    moments.frozen = true
  }
  const network = createWasmEngine({ deterministic: true }).build(spec, 1)
  const [arena, out, memory] = [network.allocate(), allocateBuffers(wrapped), Remembered.of(network, 1)]
  network.write(arena, parameters)
  wrapped.reset(0, out.observations)
  return STEPS.flatMap(() => {
    network.forward(arena, out.observations, 1, memory)
    wrapped.step(network.output('mean').slice(), out)
    return [...network.output(name)]
  })
}

/** The policy that is saved on a machine whose environment has the parts `keys`. */
function savedIn(run: Run, keys: string, algorithm: string) {
  const actor = actorAlone(run)
  const options = inOrderOf(actor.environment.spaces, ID, { ...run.environment.options, keys })
  assert.equal(networkFault(actor, ID, options), null)
  const origin = { algorithm, run: '', version: 0, steps: 1, returnMean: null }
  const facts = { ...policyFacts({ ...actor, ...origin, environment: { id: ID, options } }), environment: actor.environment }
  return { facts, parameters: run.parameters.slice(0, layout(facts.network).parameterCount) }
}

const SAC = { algorithm: 'sac' }

const CASES: readonly (readonly [keys: string, criticOnly: string, left: string, settings?: Partial<Task>])[] = [
  ['state joints', 'state', 'joints'],
  ['joints state flags mass', 'mass state', 'flags joints', { memory: 4 }],
  ['state flags', 'state', 'flags'],
  ['state flags', 'state', 'flags', { ...SAC, actionHistory: 2 }],
  ['robot.mass joints world.state', 'robot world.state', 'joints', { frameStack: 3 }],
  ['state cube', 'state', 'cube', { frameStack: 2 }],
  ['state camera', 'state', 'camera'],
  ['state camera', 'state', 'camera', SAC],
  ['map camera joints', 'map', 'camera joints', SAC],
  ['map joints', 'map', 'joints', { algorithm: 'a2c' }],
  ['state cars', 'state', 'cars'],
  ['cars jobs joints', 'cars jobs', 'joints'],
  ['jobs joints', 'jobs', 'joints', SAC],
  ['state jobs', 'state', 'jobs'],
  ['0.state 1.joints 2.mass', '0 2', '0.mass 1.joints'],
  [
    'state joints',
    'state',
    'joints',
    {
      environmentOptions: {
        [OFFSETS]: [
          [1, 7],
          [4, 0.5],
        ],
      },
    },
  ],
]

for (const [keys, criticOnly, left, settings = {}] of CASES)
  test(`a policy of ${keys} without ${criticOnly} acts like the learner: ${JSON.stringify(settings)}`, () => {
    const task = taskOf(keys, criticOnly, settings)
    const run = trained(task)
    const expected = outputsOf(run)
    for (const here of [keys, left]) {
      const file = savedIn(run, here, task.algorithm)
      const means = [keys, left].map((given) => {
        const policy = ownPolicy(file)
        return STEPS.flatMap((step) => [...(policy.act(observationAt(given, step) as never, { deterministic: true }) as Float32Array)])
      })
      assert.deepEqual(means[0], means[1])
      if (settings.actionHistory) assertClose(means[0]!.slice(0, 2), expected.slice(0, 2).map(Math.tanh), 1e-5, 1e-5)
      else
        assertClose(
          means[0]!,
          task.algorithm === 'sac' ? expected.map(Math.tanh) : expected.map((mean) => Math.max(-1, Math.min(1, mean))),
          1e-5,
          1e-5,
        )
      assert.throws(() => ownPolicy(file).value(observationAt(keys, 0) as never), /the actor alone/)
    }
  })

test("an outlier in the critic's part changes nothing that the actor sees", () => {
  const task = taskOf('state joints', 'state')
  const seenWith = (outlier: number) => {
    const inner = makeVectorEnv(ID, 1, task.environmentOptions)
    let steps = 0
    const disturbed = overlay(inner, {
      step(actions, out) {
        inner.step(actions, out)
        if (++steps === 130) out.observations[0] = outlier
      },
    })
    const wrapped = wrapVector(disturbed, planOverPreset(task).wrappers, [], { warn: () => undefined })
    const out = allocateBuffers(wrapped)
    wrapped.reset(0, out.observations)
    for (let step = 0; step < 150; step++) wrapped.step(new Float32Array(2), out)
    return out.observations
  }
  const [usual, disturbed] = [seenWith(0.5), seenWith(50)]
  assert.deepEqual(disturbed.slice(3), usual.slice(3))
  assert.notEqual(disturbed[0], usual[0])
})

test("the novelty bonus does not count a change of the critic's part as a first visit", () => {
  const bonusOf = (hidden: (step: number) => number) => {
    const advantages = new Float32Array(6)
    const trajectory = { steps: 6, environments: 1, discounts: new Float32Array(6).fill(1), truncated: new Uint8Array(6) }
    const observations = { width: 2, read: (step: number, row: Float32Array) => row.set([step % 3, hidden(step)]) }
    new Novelty(1, [{ kind: 'vector', from: 1, size: 1, shape: [1] }]).add(trajectory as never, observations as never, 1, advantages)
    return advantages
  }
  assert.deepEqual(
    bonusOf((step) => step),
    bonusOf(() => 0),
  )
  assert.ok(bonusOf((step) => step).some((bonus) => bonus !== 0))
})

function tensorsOf(network: NetworkSpec, parameters: Float32Array): InitialWeights['tensors'] {
  const named = layout(network).slices.map(({ name, shape, offset, length }) => [
    name,
    { shape, data: parameters.slice(offset, offset + length) },
  ])
  return Object.fromEntries(named)
}

/** The run `task` as it begins from `weights`, and the names of the tensors that it could not take. */
function tuned(weights: InitialWeights, task: Task): Run & { readonly left: readonly string[] } {
  const fitted = withPartsOf(weights, task)?.weights ?? weights
  const { network, wrappers } = planOverPreset({ ...task, source: fitted.architecture! })
  const { tensors, normalisers } = inheritedWeights(fitted, { network, wrappers }, undefined)
  const { parameters, left } = takeOver(layout(network).slices, initialParameters(network, 2), tensors)
  const environment = { ...weights.environment!, options: task.environmentOptions } as Run['environment']
  assert.deepEqual(
    criticOnlyParts(wrappers).map(({ name }) => name),
    task.criticOnly,
  )
  return { network, wrappers, environment, parameters: parameters.slice(), normalisers: normalisers as Run['normalisers'], left }
}

const TUNED: readonly (readonly [keys: string, criticOnly: string, nowKeys: string, nowCriticOnly: string, settings?: Partial<Task>])[] = [
  ['state joints', 'state', 'state joints', 'state'],
  ['state joints', 'state', 'state joints', '', { frameStack: 2 }],
  ['joints', '', 'state joints', 'state', { memory: 4 }],
  ['state flags', 'state', 'mass state flags joints', 'mass state'],
  ['map joints', 'map', 'state map joints', 'state map'],
  ['camera joints', '', 'camera state joints', 'state'],
  ['state camera', 'state', 'state camera', '', SAC],
  ['state cars', 'state', 'state cars', 'state'],
]

for (const [keys, criticOnly, nowKeys, nowCriticOnly, settings] of TUNED)
  test(`a run of ${keys} (${criticOnly}) keeps its actor and its critic in ${nowKeys} (${nowCriticOnly})`, () => {
    const run = trained(taskOf(keys, criticOnly, settings))
    const now = tuned(
      { ...run, architecture: run, tensors: tensorsOf(run.network, run.parameters) },
      taskOf(nowKeys, nowCriticOnly, settings),
    )
    assert.deepEqual(now.left, [])
    for (const name of run.network.critics ? ['mean'] : ['mean', 'value'])
      assertClose(outputsOf(now, name), outputsOf(run, name), 1e-5, 1e-5)
  })

test('a part that is taken from the actor keeps its weights in the critic, and one that is gone leaves the actor as it was', () => {
  const run = trained(taskOf('state mass joints', 'mass'))
  const weights = { ...run, architecture: run, tensors: tensorsOf(run.network, run.parameters) }
  const firstValue = (of: Run) => outputsOf(of, 'value').slice(0, 1)
  assertClose(firstValue(tuned(weights, taskOf('state mass joints', 'state mass'))), firstValue(run), 1e-5, 1e-5)
  assertClose(outputsOf(tuned(weights, taskOf('state joints', ''))), outputsOf(run), 1e-5, 1e-5)
})

for (const [keys, settings] of [
  ['state joints', { frameStack: 2 }],
  ['state flags'],
  ['state camera'],
  ['state camera', SAC],
  ['state cars'],
  ['state jobs'],
] as const)
  test(`a run from the exported actor of ${keys} acts as before, with a new critic: ${JSON.stringify(settings)}`, () => {
    const task = taskOf(keys, 'state', settings)
    const run = trained(task)
    const { facts, parameters } = savedIn(run, keys, task.algorithm)
    const weights = { tensors: tensorsOf(facts.network, parameters), normalisers: savedNormalisers(facts, 9) }
    const now = tuned({ ...weights, architecture: facts, environment: facts.environment }, task)
    assert.deepEqual(
      now.left.filter((name) => !/^(value|critics)\//.test(name)),
      [],
    )
    assertClose(outputsOf(now), outputsOf(run), 1e-5, 1e-5)
  })

test('what cannot work is refused with the reason', () => {
  const plain = planOverPreset(taskOf('state joints', '')).network
  const refusals: readonly (readonly [Task, RegExp])[] = [
    [taskOf('state robot.mass', 'stat'), /names "stat", which the observation does not have; its parts are state, robot\.mass\./],
    [taskOf('state robot.mass', 'state robot'), /names every part of the observation/],
    [{ ...taskOf('', 'state'), environment: 'Pendulum-v1', environmentOptions: {} }, /Dict or Tuple observation/],
    [taskOf('state joints', 'state', { hasOwnModel: true }), /a custom model gets the whole observation/],
    [taskOf('state joints', 'state', { network: plain }), /the given network/],
  ]
  for (const [task, reason] of refusals) assert.throws(() => planOverPreset(task), reason)
  const { network } = planOverPreset(taskOf('state joints', 'state'))
  assert.deepEqual(planOverPreset(taskOf('state joints', 'state', { network })).network, network)
})

test("other libraries' names hint at criticOnly", () => {
  for (const name of ['critic_observation', 'obs_groups', 'privileged_obs', 'value_obs_key'])
    assert.equal(hyperparameterMeant(name), 'criticOnly')
  assert.equal(hyperparameterMeant('critic_warmup_steps'), 'criticWarmupSteps')
})
