/** Learners and peers on the engine webgpu. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { createGpuEngine } from '../../src/engines/webgpu/webgpu.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { TestDaemon } from '../support/daemon.ts'
import { WITH_WEBGPU } from '../support/gpu.ts'

const DEADLINE_MS = 180_000
const SIDE = 18

/** The action must name the half of the image that has a bright square. Chance returns 0.5. */
function halves(onStep: () => void): Environment {
  let [random, half] = [seededRandom(0), 0]
  const look = () => {
    half = random.below(2)
    const [top, left] = [random.below(SIDE - 5), 9 * half + random.below(5)]
    const isBright = (y: number, x: number) => y >= top && y < top + 5 && x >= left && x < left + 5
    return {
      observation: Float32Array.from({ length: SIDE * SIDE }, (_, i) => (isBright(Math.floor(i / SIDE), i % SIDE) ? 220 : 30)),
      info: {},
    }
  }
  return {
    observationSpace: { kind: 'box', shape: [SIDE, SIDE, 1], low: 0, high: 255 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }: { seed?: number } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      return look()
    },
    step(action: number) {
      onStep()
      return { reward: Number(action === half), terminated: true, truncated: false, ...look() }
    },
  } as unknown as Environment
}

function parametersOf(learner: LearnerCore): Float32Array {
  const parameters = new Float32Array(learner.description.parameterCount)
  learner.snapshot({ parameters, target: null })
  return parameters
}

test('PPO learns from a camera on the device, resumes on the CPU, and outlives its device', WITH_WEBGPU, async () => {
  let onStep = () => {}
  registerEnv('Halves', { make: () => halves(() => onStep()) })
  const set = ['environments=16', 'rolloutLength=8', 'batchSize=64', 'epochs=2', 'frameStack=1', 'learningRate=0.003']
  const flags = { env: 'Halves', algo: 'ppo', seed: 1, set, until: 'steps=3000' }
  const peer = await withSurvey(resolveSettings({ command: 'start', addresses: [], file: null, randomSeed: 0, flags }))
  assert.ok('newRun' in peer.run)
  const planned = learnerSettings(planRun(peer.run.newRun, seededRandom(1), 'test'), peer, 'test', false)
  // A software adapter would take a second for each update of the default network.
  const torso = [{ kind: 'conv', filters: 8, kernel: 6, stride: 4, activation: 'relu' }] as const
  const settings = {
    ...planned,
    network: { ...planned.network, torso, heads: planned.network.heads.map((head) => ({ ...head, layers: [] })) },
  }
  const engine = await createGpuEngine({ deterministic: false, gpu: { index: 0, cpuRows: 16 } })
  const learner = await createLearner(settings, engine)
  const trainTo = (trained: LearnerCore, steps: number) => {
    while (trained.steps < steps) trained.update()
    const progress = trained.progress(false, null)
    assert.ok(progress.returnMean! > 0.8, `a return of ${progress.returnMean} after ${steps} steps`)
    return progress
  }
  const { updates, deviceFailure } = trainTo(learner, 1_280)
  assert.equal(deviceFailure, undefined)
  assert.ok(engine.waits >= updates && updates > 0)

  const resumed = await createLearner(settings)
  resumed.restoreState(learner.saveState({ replay: false }))
  assert.deepEqual(parametersOf(resumed), parametersOf(learner))
  trainTo(resumed, 1_408)
  resumed.dispose()

  onStep = () => engine.dispose()
  const before = parametersOf(learner)
  const after = trainTo(learner, 1_664)
  assert.match(after.deviceFailure!, /^the device was lost/)
  assert.ok(after.updates > updates)
  assert.notDeepEqual(parametersOf(learner), before)
  learner.dispose()
})

test(
  'peers on the engines wasm and webgpu train one run, and a checkpoint of the CPU resumes on the device',
  WITH_WEBGPU,
  async (context) => {
    const spawn = (args: string[], dataDir?: string) =>
      TestDaemon.spawn(context, [...args, '--no-http'], { stepsPerSecond: 200, ...(dataDir && { dataDir }) })
    const creator = spawn(['start', '--algo', 'a2c', '--seed', '1', '--cooperation', 'gossip'])
    const [address] = (await creator.event('listening', DEADLINE_MS)).addresses
    const daemons = [creator, spawn(['join', address!, '--engine', 'webgpu'])]
    assert.match(
      (await daemons[1]!.event('listening', DEADLINE_MS)).machine!.summary,
      /; updates run on .+, \S+ times as fast as on the CPU;/,
    )
    const statuses = await Promise.all(daemons.map((daemon) => daemon.status(DEADLINE_MS, ({ updates }) => updates > 0)))
    assert.match(statuses.map(({ engine }) => engine).join(), /^wasm[^,]*,webgpu$/)
    for (const [i, daemon] of daemons.entries()) await daemon.event('mix', DEADLINE_MS, (mix) => mix.with === statuses[1 - i]!.peer)
    for (const daemon of daemons) {
      assert.equal(await daemon.terminate(), 0)
      assert.ok(!daemon.all('warning').some(({ code }) => code === 'gpu_lost'))
    }
    const resumed = spawn(['start', '--resume', '--engine', 'webgpu'], creator.dataDir)
    const { updates: atStart } = await resumed.status(DEADLINE_MS, ({ engine }) => engine === 'webgpu')
    assert.ok(atStart >= statuses[0]!.updates)
    await resumed.status(DEADLINE_MS, ({ updates }) => updates > atStart)
    assert.equal(await resumed.terminate(), 0)
  },
)

test('a GPU that is asked for and missing is refused, with what to install', { skip: process.platform !== 'linux' }, async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--no-http', '--device', 'cuda'], { env: { VK_DRIVER_FILES: '/nowhere.json' } })
  const { code, message } = await daemon.event('error', DEADLINE_MS)
  assert.equal(code, 'engine_unavailable')
  assert.match(message, /^A GPU was asked for, but WebGPU finds no adapter\. Install the Vulkan loader .* --device cpu\.$/)
  assert.notEqual((await daemon.ended).code, 0)
  assert.ok(!daemon.log.some((line) => line.includes('vkCreateInstance')))
})
