import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stepCostOf } from '../../src/envs/step-cost.ts'
import { planMachine, type Workload } from '../../src/learn/machine/plan.ts'

const MIB = 1_048_576
const waiting = { stepMs: 2.1, cpuMs: 0.04, workerBytes: 40 * MIB }
const computing = { ...waiting, cpuMs: 2.1 }
const usual = {
  cores: 2,
  memoryBytes: 8_192 * MIB,
  updateMs: 0.02,
  environments: 8,
  widenings: [1, 2, 4],
  batch: 64,
  kernelCores: 2,
  given: {},
}

const CASES: readonly (readonly [string, Partial<Workload>, workers: number, environments: number, reason: string])[] = [
  ['what is not measured', { cores: 64 }, 1, 8, 'unmeasured'],
  ['CartPole', { cores: 64, step: { ...computing, stepMs: 0.01, cpuMs: 0.01 } }, 1, 8, 'fast_steps'],
  ['computing on one core', { cores: 1, step: computing }, 1, 8, 'cores'],
  ['computing on two cores', { step: computing }, 2, 8, 'cores'],
  ['computing on five cores, of which a fifth worker would shorten no step', { cores: 5, step: computing, widenings: [1] }, 4, 8, 'cores'],
  ['computing on a large machine', { cores: 63, step: computing }, 32, 32, 'environments'],
  ['a robot whose updates take longer', { cores: 63, step: { ...computing, stepMs: 0.25, cpuMs: 0.25 }, updateMs: 0.3 }, 8, 8, 'updates'],
  ['barely slow steps', { cores: 63, step: { ...computing, stepMs: 0.1, cpuMs: 0.1 }, widenings: [1] }, 4, 8, 'fast_steps'],
  ['waiting on one core', { cores: 1, step: waiting }, 11, 32, 'cores'],
  ['waiting on two cores', { step: waiting }, 11, 32, 'memory'],
  ['waiting on a large machine, below 1 GB', { cores: 63, step: waiting }, 11, 32, 'memory'],
  ['waiting in small workers', { step: { ...waiting, workerBytes: 30 * MIB } }, 16, 16, 'memory'],
  ['waiting, where the run has to keep its environments', { step: waiting, widenings: [1] }, 8, 8, 'environments'],
  ['large workers', { step: { ...waiting, workerBytes: 2_000 * MIB } }, 4, 8, 'memory'],
  ['workers larger than all memory', { step: { ...waiting, workerBytes: 9_000 * MIB } }, 1, 8, 'memory'],
  ['a limit on the steps a second', { step: waiting, given: { maxStepsPerSecond: 100 } }, 1, 8, 'pace'],
  ['two given workers', { step: waiting, given: { workers: 2 } }, 2, 8, 'given'],
  ['more given workers than environments', { given: { workers: 20 } }, 16, 16, 'given'],
]

for (const [name, workload, ...expected] of CASES) {
  test(`the plan for ${name}`, () => {
    const { workers, environments, reason } = planMachine({ ...usual, step: null, ...workload })
    assert.deepEqual([workers, environments, reason], expected)
  })
}

test('kernel threads follow the batch and the cores, unless they are given', () => {
  const threads = (workload: Partial<Workload>) => planMachine({ ...usual, step: null, ...workload }).threads
  assert.equal(threads({ kernelCores: 16 }), 1)
  assert.equal(threads({ batch: 2_048 }), 2)
  assert.equal(threads({ batch: 2_048, kernelCores: 16 }), 8)
  assert.equal(threads({ given: { threads: 3 } }), 3)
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

test('work is handed over only where a core is free for it', () => {
  const handed = (workload: Partial<Workload>) => {
    const step = { ...computing, stepMs: 0.02, cpuMs: 0.02 }
    const plan = planMachine({ ...usual, step, inPython: true, collectsAhead: true, parameters: 10_000, ...workload })
    return (['overlaps', 'halves'] as const).filter((name) => plan[name])
  }
  assert.deepEqual(handed({}), ['overlaps', 'halves'])
  assert.deepEqual(handed({ cores: 1 }), [])
  assert.deepEqual(handed({ inPython: false }), [])
  assert.deepEqual(handed({ cores: 1, step: waiting }), ['overlaps', 'halves'])
  assert.deepEqual(handed({ step: computing }), ['overlaps'])
  assert.deepEqual(handed({ parameters: 130_000 }), ['overlaps'])
  assert.deepEqual(handed({ collectsAhead: false }), ['halves'])
})

test('fast Python steps get a second worker only if it steps beside the learner and has enough to do', () => {
  const workers = (stepMs: number, workload: Partial<Workload> = {}) =>
    planMachine({ ...usual, step: { ...computing, stepMs, cpuMs: stepMs }, inPython: true, collectsAhead: true, ...workload }).workers
  assert.deepEqual([workers(0.06), workers(0.04), workers(0.06, { cores: 64 })], [2, 1, 2])
  assert.deepEqual([workers(0.06, { cores: 1 }), workers(0.06, { collectsAhead: false }), workers(0.06, { inPython: false })], [1, 1, 1])
})
