/** Whether a peer takes a GPU, and which one. The trials' results are given. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { choose } from '../../src/engines/webgpu/adapter.ts'
import { taskOf } from '../../src/launch/task.ts'
import { planMachine } from '../../src/learn/machine/plan.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { chooseGpu } from '../../src/platform/node/learner/gpu-choice.ts'
import type { Trial, TrialJob } from '../../src/platform/node/learner/gpu-trial.ts'
import { situationOf } from '../../src/platform/node/learner/workload.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { scratchFolder } from '../support/scratch.ts'

const WIDE = { env: 'Pendulum-v1', algo: 'sac', set: ['layers=512,512,512'], until: 'steps=100000' }
const CARD = { name: 'Card', isSoftware: false, count: 2, twins: 0, mostBytes: 2 ** 31 }

const timed = (gpuMs: number, adapter = CARD): Trial => ({
  adapter,
  times: { cpu: { updateMs: 30, actingMs: [0.1, 0.4] }, gpu: { updateMs: gpuMs, actingMs: [0.2, 0.2] } },
})

const sources = (flags: Record<string, unknown>, variables = {}) =>
  ({ command: 'start', addresses: [], flags, file: null, randomSeed: 1, cores: 4, variables }) as const

async function chosen(flags: Record<string, unknown>, trial: Trial, { hasGpu = true, variables = {} as NodeJS.ProcessEnv } = {}) {
  const peer = resolveSettings(sources(flags, variables))
  assert.ok('newRun' in peer.run)
  const settings = learnerSettings(planRun(peer.run.newRun, seededRandom(1), ''), peer, '', false)
  const [situation, jobs] = [await situationOf(settings, peer.cores), [] as TrialJob[]]
  const tryGpu = async (job: TrialJob) => (jobs.push(job) && job.work === null ? { adapter: CARD } : trial)
  const changes = await chooseGpu(settings, situation, undefined, { variables, mayHaveGpu: () => hasGpu, tryGpu })
  return { ...changes, jobs, settings, plan: planMachine({ ...situation, ...changes }) }
}

test('a GPU is taken from a gain of 1.5 on, and the start says so', async () => {
  const [fast, slow] = [await chosen(WIDE, timed(2)), await chosen(WIDE, timed(25))]
  assert.deepEqual([fast.gpuUse?.index, fast.gpuText], [0, 'updates run on Card, 15 times as fast as on the CPU'])
  assert.deepEqual(
    [slow.gpuUse, slow.gpuText],
    [undefined, 'updates stay on the CPU, because on Card they are only 1.2 times as fast as on the CPU'],
  )
  assert.equal(fast.settings.engine, 'wasm', 'evaluations follow this setting')
  assert.ok((await chosen({ ...WIDE, device: 'cuda' }, timed(60))).gpuUse)
})

test('the gain is over all the shards that the CPU would use, and a learner on a GPU has one', async () => {
  const ppo = {
    ...WIDE,
    algo: 'ppo',
    preset: 'default',
    until: 'steps=100000000',
    set: ['layers=512,512,512', 'batchSize=2048', 'rolloutLength=1024'],
  }
  const [fast, slow] = [await chosen(ppo, timed(1)), await chosen(ppo, timed(15))]
  assert.deepEqual([fast.plan.shards, slow.gpuUse], [1, undefined])
  assert.ok(slow.plan.shards > 1)
})

test('nothing is tried without a GPU, for a small network or a short run, or where the settings need the CPU', async () => {
  const untried = [
    await chosen(WIDE, timed(1), { hasGpu: false }),
    await chosen(WIDE, timed(1), { variables: { CUDA_VISIBLE_DEVICES: '' } }),
    await chosen({ until: 'steps=10000000' }, timed(0.01)),
  ]
  for (const more of [{ until: 'steps=100' }, { device: 'cpu' }, { engine: 'wasm' }, { deterministic: true }])
    untried.push(await chosen({ ...WIDE, ...more }, timed(1)))
  for (const { jobs, gpuUse, gpuText } of untried) assert.deepEqual([jobs, gpuUse, gpuText], [[], undefined, undefined])
})

test('a software adapter is taken only with --engine webgpu, and a missing one is no news unless a GPU was asked for', async () => {
  const [software, none] = [timed(1, { ...CARD, name: 'llvmpipe', isSoftware: true }), { failure: 'WebGPU finds no adapter' }]
  for (const trial of [software, none]) {
    const { gpuUse, gpuText } = await chosen(WIDE, trial)
    assert.deepEqual([gpuUse, gpuText], [undefined, undefined])
    await assert.rejects(chosen({ ...WIDE, device: 'cuda' }, trial), { code: 'engine_unavailable', message: /Install .* --device cpu/ })
  }
  assert.ok((await chosen({ engine: 'webgpu' }, software)).gpuUse)
  await assert.rejects(chosen({ engine: 'webgpu' }, none), { code: 'engine_unavailable' })
})

test('a network that has no kernels, or does not fit, stays on the CPU and says why', async () => {
  const recurrent = await chosen({ algo: 'ppo', set: ['memory=32'], engine: 'webgpu' }, timed(1))
  assert.deepEqual([recurrent.gpuUse, recurrent.gpuText], [undefined, 'updates stay on the CPU, because a GRU has no GPU kernels'])
  const large = await chosen(WIDE, { adapter: CARD, failure: 'the weights take 3 GiB' })
  assert.deepEqual(
    [large.gpuUse, large.gpuText],
    [undefined, 'updates stay on the CPU, because Card cannot make them: the weights take 3 GiB'],
  )
})

test('the peers of a machine take the visible GPUs in turn, unless one is named', async () => {
  const indexOf = async (flags: object, variables: NodeJS.ProcessEnv = {}) =>
    (await chosen({ ...WIDE, ...flags }, timed(1), { variables })).gpuUse?.index
  assert.equal(await indexOf({ 'local-peers': 4, 'local-rank': 3 }), 3)
  assert.equal(await indexOf({}, { LOCAL_WORLD_SIZE: '4', LOCAL_RANK: '3', CUDA_VISIBLE_DEVICES: '2,5' }), 5)
  assert.equal(await indexOf({ device: 'cuda:1', 'local-peers': 2, 'local-rank': 0 }), 1)
  await assert.rejects(indexOf({ device: 'cuda:2' }), /GPU 2 was asked for, but this machine has only 2/)
  await assert.rejects(indexOf({ device: 'cuda:1' }, { CUDA_VISIBLE_DEVICES: '3' }), /CUDA_VISIBLE_DEVICES hides it/)

  const names = ['NVIDIA A', 'NVIDIA B', 'NVIDIA A', 'Intel(R) Graphics', 'llvmpipe (LLVM 20, 256 bits)']
  const listing = (all: string[]) => all.map((name) => ` * backend: 'vulkan', name: '${name}'`).join('\n')
  assert.deepEqual(
    [0, 1, 2, 3].map((index) => choose(listing(names), index)).map(({ name, twins }) => `${name} ${twins}`),
    ['NVIDIA A 0', 'NVIDIA B 0', 'NVIDIA A 1', 'NVIDIA A 0'],
  )
  assert.equal(choose(listing(names.slice(3).reverse()), 1).name, 'Intel(R) Graphics')
})

test('contradictions are refused', () => {
  for (const [flags, message] of [
    [{ device: 'tpu' }, /auto, cpu, gpu, cuda, cuda:N or mps/],
    [{ device: 'cpu', engine: 'webgpu' }, /contradicts/],
    [{ device: 'cuda', engine: 'tfjs' }, /contradicts/],
    [{ device: 'mps', deterministic: true }, /--deterministic needs the CPU/],
    [{ engine: 'webgpu', deterministic: true }, /--deterministic needs the CPU/],
  ] as const)
    assert.throws(() => resolveSettings(sources(flags)), message)
})

test('neither a host nor a saved dry run takes the default engine for a chosen one', async () => {
  for (const engine of [undefined, 'wasm']) {
    const flags = engine ? { engine } : {}
    const launched = (await taskOf(resolveSettings(sources({ ...flags, hosts: 'localhost:1' })), scratchFolder())).flags(undefined, false)
    const printed = JSON.parse(dryRun(resolveSettings(sources(flags)), sources(flags), true))
    assert.deepEqual([Object(launched).engine, Object(settingsIn(printed)).engine], [engine, engine])
  }
})
