/** Properties of the machine's plan over many machines and environments. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { choose, type Workload } from '../../src/learn/machine/plan.ts'
import { between, RUNS, workloads } from '../learn/machine-plan-fixtures.ts'

test('a tenth more in the cost of a step changes the predicted speed by about as much', () => {
  const hasNoCliff = (workload: Workload) => {
    const { step, budget } = workload
    const ratio = choose({ ...workload, step: { ...step, stepMs: 1.1 * step.stepMs, cpuMs: 1.1 * step.cpuMs } }).ms / choose(workload).ms
    // A timed run that is slower also makes fewer steps, which can use fewer environments.
    const [least, most] = budget.seconds === undefined ? [1, 1.1] : [0.95, 1.3]
    assert.ok(ratio > least - 1e-9 && ratio < most + 1e-9, `${ratio}`)
  }
  fc.assert(fc.property(workloads, hasNoCliff), RUNS)
})

test('more cores never give a slower plan', () => {
  const isNoSlower = (workload: Workload, times: number) => {
    const cores = Math.min(256, Math.ceil(times * workload.cores))
    const ratio = choose({ ...workload, cores, kernelCores: cores }).ms / choose(workload).ms
    assert.ok(ratio <= 1, `${ratio}`)
  }
  fc.assert(fc.property(workloads, between(1.01, 4), isNoSlower), RUNS)
})
