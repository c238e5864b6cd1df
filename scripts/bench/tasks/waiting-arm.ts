/** arm.ts as an asynchronous simulator. Each step waits for the milliseconds in the variable BENCH_STEP_MS. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Environment } from '../../../src/envs/contract/types.ts'
import { make as makeArm } from './arm.ts'

export const id = 'WaitingArm-v0'

type Step = Environment['step']

export function make(): Omit<Environment, 'step'> & { step(action: Parameters<Step>[0]): Promise<ReturnType<Step>> } {
  const arm = makeArm()
  return {
    ...arm,
    async step(action) {
      await sleep(Number(process.env.BENCH_STEP_MS ?? 0))
      return arm.step(action)
    },
  }
}
