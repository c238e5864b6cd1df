/**
 * Entry point of the process that times a network on a GPU and on the CPU. It reads a `TrialJob` from its standard input, and prints a
 * `Trial`. It is a process, so that a broken driver can neither crash the peer nor write to its terminal.
 */
import { writeSync } from 'node:fs'
import { json } from 'node:stream/consumers'
import { createWasmEngine } from '../../../engines/wasm/wasm.ts'
import { createGpuEngine } from '../../../engines/webgpu/webgpu.ts'
import { GrapevineError, messageOf } from '../../../util/errors.ts'
import type { Trial, TrialJob } from '../learner/gpu-trial.ts'
import { timeActing, timeUpdate } from '../threads/network-times.ts'

async function trial({ index, takesSoftware, work }: TrialJob): Promise<Trial> {
  const gpu = await createGpuEngine({ deterministic: false, gpu: { index, cpuRows: 0 } })
  const { adapter } = gpu
  if (work === null || (adapter.isSoftware && !takesSoftware)) return { adapter }
  const { network, minibatch, environments, holdsFrames } = work
  const [onGpu, onCpu] = [gpu, createWasmEngine({ deterministic: false })].map((engine) => ({
    updateMs: timeUpdate(engine, network, minibatch, holdsFrames),
    actingMs: timeActing(engine, network, [1, environments]) as [number, number],
  }))
  return gpu.deviceFailure ? { adapter, failure: gpu.deviceFailure } : { adapter, times: { gpu: onGpu!, cpu: onCpu! } }
}

const result = await trial((await json(process.stdin)) as TrialJob).catch((error: unknown) => ({
  failure: error instanceof GrapevineError && typeof error.data.reason === 'string' ? error.data.reason : messageOf(error),
}))
writeSync(process.stdout.fd, JSON.stringify(result))
// Some drivers hang when they are unloaded.
process.kill(process.pid, 'SIGKILL')
