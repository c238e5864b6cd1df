import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { stepCostOf } from '../../src/envs/contract/step-cost.ts'
import { evaluationWorkers } from '../../src/learn/evaluate/workers.ts'
import { choose, planMachine, type Workload } from '../../src/learn/machine/plan.ts'
import { baseSizes, environmentsOf, fragmentWith, sizesAlone, sizesInGroup, steppedEnvironments } from '../../src/learn/sizes/sizes.ts'
import { settingsOfFlags } from '../support/machine.ts'
import { between, computing, KINDS, MIB, RUNS, usual, workloads } from './machine-plan-fixtures.ts'

const waiting = { ...computing(2.1), cpuMs: 0.04 }

const CASES: readonly (readonly [string, Partial<Workload>, expected: object])[] = [
  ['one core', { cores: 1 }, { shards: 1, workers: 1, rollout: 8_192, minibatch: 4_096, reason: 'cores' }],
  ['a robot', {}, { shards: 16, workers: 16, usedCores: 16, fragment: 128, minibatch: 4_096, reason: 'cores' }],
  ['a cheap module', { step: computing(0.001), inPython: false }, { shards: 16, workers: 16 }],
  ['a GRU', KINDS.gru, { shards: 16 }],
  ['a camera', KINDS.camera, { shards: 16, fragment: 99 }],
  ['a short run', { budget: { steps: 10_000 }, step: computing(0.01) }, { shards: 1, rollout: 128, reason: 'budget' }],
  ['a night on 64 cores', { cores: 64, budget: { seconds: 480 * 60 } }, { shards: 64 }],
  ['a given number of environments', { keepsEnvironments: true }, { shards: 8, environments: 8, reason: 'environments' }],
  ['a vector function', { wholeVectors: true }, { workers: 16, environments: 16 * 8 }],
  ['a vector of a given size', { wholeVectors: true, keepsEnvironments: true }, { workers: 1, environments: 8, reason: 'one_vector' }],
  ['little memory', { memoryBytes: 50 * MIB }, { shards: 1, workers: 1, reason: 'memory' }],
  [
    'large instances with fast steps',
    { cores: 2, step: { ...computing(0.001), workerBytes: 4_000 * MIB } },
    { shards: 2, environments: 16 },
  ],
  ['few threads', { spareThreads: 16 }, { shards: 2, workers: 6, reason: 'threads' }],
  ['many BLAS threads', { spareThreads: 100, workerThreads: 65 }, { workers: 1, reason: 'threads' }],
  ['no spare thread', { spareThreads: 0, kernelCores: 16 }, { shards: 1, workers: 1, threads: 1 }],
  ['few open files', { openFiles: 25 }, { shards: 1, workers: 1, reason: 'open_files' }],
  ['a slow preset on a large machine', { ...KINDS.preset, cores: 63, step: computing(5) }, { workers: 32, environments: 32, fragment: 32 }],
  ['SAC with slow steps', { ...KINDS.replay, cores: 64, step: computing(100) }, { workers: 64, environments: 64 }],
  ['SAC with fast steps', { ...KINDS.replay, step: computing(0.01) }, { workers: 1, reason: 'updates' }],
  ['waiting on two cores', { cores: 2, step: waiting }, { workers: 14, reason: 'memory' }],
  ['large workers', { step: { ...waiting, workerBytes: 16_000 * MIB } }, { workers: 4, reason: 'memory' }],
  ['a limit on the steps a second', { step: waiting, given: { maxStepsPerSecond: 100 } }, { workers: 1, environments: 8, reason: 'pace' }],
  ['two given workers', { step: waiting, given: { workers: 2 } }, { workers: 2, reason: 'given' }],
  ['more given workers than environments', { ...KINDS.preset, given: { workers: 20 } }, { workers: 16 }],
  ['kernel threads in place of shards', { mostShards: 1, kernelCores: 16, budget: { steps: 10e6 } }, { threads: 8 }],
  ['given kernel threads', { given: { threads: 4 } }, { shards: 4, threads: 4 }],
  ['a lag with a spare core', { collectsAhead: true, mostShards: 1 }, { overlaps: true }],
  ['a lag without a spare core', { collectsAhead: true }, { overlaps: undefined }],
  [
    'a lag with asynchronous instances',
    { collectsAhead: true, cores: 1, inPython: false, step: { ...waiting, waitsTogether: true } },
    { workers: 1, overlaps: true },
  ],
]

for (const [name, workload, expected] of CASES) {
  test(`the plan for ${name}`, () => {
    const plan = planMachine({ ...usual, ...workload })
    assert.deepEqual(Object.fromEntries(Object.keys(expected).map((key) => [key, plan[key as keyof typeof plan]])), expected)
  })
}

test('the budget that a plan suggests uses the cores that it promises', () => {
  const { usedCores, suggested } = planMachine({ ...usual, cores: 64, budget: { steps: 100_000 } })
  assert.ok(usedCores < 16)
  assert.deepEqual([suggested!.cores, planMachine({ ...usual, cores: 64, budget: suggested! }).usedCores], [64, 64])
})

test('no fragment is below its floor, alone or in a group, at any point of a run', () => {
  const keepsFloor = (workload: Workload, steps: number) => {
    const { run, members } = workload
    const plan = choose(workload)
    const floor = Math.min(baseSizes(run, steps).fragment, run.rule === null ? 32 : 128)
    assert.ok(sizesAlone(run, plan, steps).fragment >= floor)
    // A run with fixed sizes keeps its rollout in a group, as its released peers expect.
    if (run.rule === null) return
    const { environments, workersEach: leastEach } = plan
    const sizes = sizesInGroup(run, plan, steps, { share: 1 / members, demand: [members * environments, members * leastEach], leastEach })
    const each = environmentsOf(plan, 1)
    assert.ok(fragmentWith(sizes, each, steppedEnvironments(sizes, each, leastEach)) >= 0.625 * floor)
  }
  fc.assert(fc.property(workloads, between(1e3, 1e10), keepsFloor), RUNS)
})

test('a step costs its mean without the slowest one, and its share of the quickest reset', () => {
  const steps = [
    [500, 500],
    [2, 0.5],
    [4, 1.5],
  ] as const
  const resets = [
    [900, 900],
    [400, 0],
  ] as const
  assert.deepEqual(stepCostOf({ steps, resets, episodes: 0, workerBytes: 7 }, 100, 'linux'), { stepMs: 7, cpuMs: 1, workerBytes: 7 })
  assert.equal(stepCostOf({ steps, resets, episodes: 3, workerBytes: 7 }, 100, 'linux')?.stepMs, 403)
  const noisy = [0.02, 0.02, 0.1, 0.15, 9].map((ms) => [ms, ms] as const)
  assert.equal(stepCostOf({ steps: noisy, resets: [], episodes: 0, workerBytes: 7 }, null, 'linux')?.stepMs, 0.02)
  assert.equal(stepCostOf({ steps: [], resets, episodes: 0, workerBytes: 7 }, null, 'linux'), null)
})

test('an evaluation uses the cores that training leaves idle, within what the user and the machine allow', () => {
  const settings = { ...settingsOfFlags({ env: 'CartPole-v1' }), environment: { id: 'gym:Hopper-v5', options: {} } }
  const step = { ...computing(0.15), workerBytes: 100 * MIB }
  const workersWith = (changes: Partial<Workload>) => {
    const plan = planMachine({ ...usual, cores: 4, budget: { steps: 3_000 }, step, ...changes })
    assert.equal(plan.workers, 1)
    return evaluationWorkers({ ...settings, machine: { ...plan, summary: '' } })
  }
  assert.equal(workersWith({}), 4)
  assert.equal(workersWith({ cores: 64 }), usual.run.environments)
  assert.equal(workersWith({ memoryBytes: 350 * MIB }), 2)
  assert.equal(workersWith({ openFiles: 25 }), 1)
  assert.equal(workersWith({ spareThreads: 0 }), 1)
  assert.equal(workersWith({ given: { workers: 1 } }), 1)
  assert.equal(workersWith({ mostWorkersEach: 1 }), 1)
  assert.equal(workersWith({ step: computing(0.01) }), 1)
})

test('a member of a group steps every numbered instance, however small its share', () => {
  const stepsAll = (workload: Workload, steps: number) => {
    const plan = choose(workload)
    const sizes = sizesInGroup(workload.run, plan, steps, { share: 0.05, demand: [0, plan.environments], leastEach: 1, keepsAll: true })
    const each = environmentsOf(plan, 1)
    assert.deepEqual([sizes.shards, steppedEnvironments(sizes, each, 1)], [sizesAlone(workload.run, plan, steps).shards, each])
  }
  fc.assert(fc.property(workloads, between(1e3, 1e10), stepsAll), RUNS)
})
