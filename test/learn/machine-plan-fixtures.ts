import * as fc from 'fast-check'
import type { Workload } from '../../src/learn/machine/plan.ts'

export const MIB = 1_048_576
export const computing = (stepMs: number) => ({ stepMs, cpuMs: stepMs, workerBytes: 40 * MIB })
const rule = { perRoot: 1.6, minibatches: 2, most: { fragment: 65_536, minibatch: 32_768 }, keepsMinibatch: false }
const general = { environments: 8, agents: 1, fragment: 256, minibatch: 1_024, traceSteps: Infinity, isRecurrent: false, rule }
export const usual: Workload = {
  ...{ cores: 16, kernelCores: 1, members: 1, memoryBytes: 65_536 * MIB, openFiles: Infinity, mostShards: 256, mostWorkersEach: Infinity },
  ...{ run: general, step: computing(0.1), updates: { epochs: 4 }, budget: { steps: 30e6 }, given: {} },
  network: { parameters: 11_000, inputs: 17, forwardMs: 0.001 },
  ...{ inPython: true, keepsEnvironments: false, wholeVectors: false, collectsAhead: false, spareThreads: Infinity, workerThreads: 2 },
}
export const KINDS = {
  general: {},
  gru: { run: { ...general, isRecurrent: true } },
  camera: {
    run: { ...general, rule: { ...rule, perRoot: 0.8, most: { fragment: 99, minibatch: 396 } } },
    network: { parameters: 1.7e6, inputs: 84_672, forwardMs: 0.9 },
  },
  preset: { run: { ...general, fragment: 128, minibatch: 64, traceSteps: 16.8, rule: null } },
  replay: { run: { ...general, environments: 1, fragment: 1, minibatch: 128, rule: null }, updates: { perStep: 1 }, mostShards: 1 },
} satisfies Record<string, Partial<Workload>>

export const between = (least: number, most: number) => fc.noBias(fc.nat(1_000)).map((at) => least * (most / least) ** (at / 1_000))
export const workloads = fc
  .record({
    kind: fc.constantFrom(...Object.values(KINDS)),
    cores: between(1, 256).map(Math.round),
    members: between(1, 16).map(Math.round),
    stepMs: between(0.001, 1_000),
    busy: fc.constantFrom(1, 0.5, 0.01),
    inPython: fc.boolean(),
    budget: fc.record({
      steps: fc.option(between(1e3, 1e10), { nil: undefined, freq: 2 }),
      seconds: fc.option(between(10, 1e5), { nil: undefined, freq: 2 }),
    }),
  })
  .map(
    ({ kind, stepMs, busy, ...rest }): Workload => ({
      ...usual,
      ...kind,
      ...rest,
      kernelCores: rest.cores,
      step: { ...computing(stepMs), cpuMs: busy * stepMs },
    }),
  )
export const RUNS = { seed: 1, numRuns: 200, endOnFailure: true }
