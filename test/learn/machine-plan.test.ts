import assert from 'node:assert/strict'
import { test } from 'node:test'
import { planMachine, type Workload } from '../../src/learn/machine/plan.ts'

const MIB = 1_048_576
const waiting = { stepMs: 2.1, cpuMs: 0.04, workerBytes: 40 * MIB }
const computing = { ...waiting, cpuMs: 2.1 }
const usual = { cores: 2, memoryBytes: 8_192 * MIB, updateMs: 0.02, environments: 8, widenings: [1, 2, 4], given: { threads: 1 } }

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
  ['waiting on two cores', { step: waiting }, 16, 16, 'memory'],
  ['waiting on a large machine, below 1 GB', { cores: 63, step: waiting }, 16, 16, 'memory'],
  ['waiting, where the run has to keep its environments', { step: waiting, widenings: [1] }, 8, 8, 'environments'],
  ['large workers', { step: { ...waiting, workerBytes: 2_000 * MIB } }, 4, 8, 'memory'],
  ['workers larger than all memory', { step: { ...waiting, workerBytes: 9_000 * MIB } }, 1, 8, 'memory'],
  ['two given workers', { step: waiting, given: { workers: 2, threads: 1 } }, 2, 8, 'given'],
  ['more given workers than environments', { given: { workers: 20, threads: 1 } }, 16, 16, 'given'],
]

for (const [name, workload, ...expected] of CASES) {
  test(`the plan for ${name}`, () => {
    const { workers, environments, reason } = planMachine({ ...usual, step: null, ...workload })
    assert.deepEqual([workers, environments, reason], expected)
  })
}
