/** A rollout that keeps each frame once gives the same bits as one that keeps floats. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { LaggingActor } from '../../src/learn/collect/lagging-actor.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { seededRandom } from '../../src/util/random.ts'

const [ENVIRONMENTS, LENGTH] = [3, 7]
const WRAPPERS = [
  { id: 'scalePictures', options: {} },
  { id: 'frameStack', options: { frames: 4 } },
]

registerEnv('Flicker-v0', () => {
  let [random, step] = [seededRandom(0), 0]
  const look = () => ({ observation: { camera: Uint8Array.from({ length: 81 }, () => random.below(256)), step: [step] }, info: {} })
  return {
    observationSpace: {
      kind: 'dict',
      spaces: { camera: { kind: 'box', shape: [9, 9], low: 0, high: 255 }, step: { kind: 'box', shape: [1], low: 0, high: 5 } },
    },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed }: { seed?: number } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      step = 0
      return look()
    },
    step: (action: number) => ({ truncated: ++step === 5, terminated: action === 1 && step === 3, reward: action, ...look() }),
  } as unknown as Environment
})

/** What four rollouts hold, of which the third ends after four steps. */
function collected(readsRows: boolean, lags: boolean) {
  const engine = createWasmEngine({ deterministic: true })
  const environment = wrapVector(makeVectorEnv('Flicker-v0', ENVIRONMENTS, {}), WRAPPERS)
  const spec = actorCriticNetwork({ torso: [], head: [] }, environment.observationSpace, environment.actionSpace)
  const network = engine.build(spec, 2 * ENVIRONMENTS)
  const parameters = network.allocate()
  network.write(parameters, initialParameters(spec, 1, 'orthogonal', 1))
  const acting = { environment, network, random: seededRandom(1), seed: 1, episodes: new Episodes(ENVIRONMENTS, null) }
  const actor = lags ? new LaggingActor(engine, acting, { isParallel: false, needsMore: () => true }) : null
  const policy = createPolicyHead(network, environment.actionSpace)
  const whole = new Rollout({ ...acting, policy, actor, length: LENGTH, gamma: 0.9, ...(readsRows && { readsRows }) })
  actor?.expect(LENGTH, LENGTH)
  assert.equal(whole.observations.length === 0, readsRows)
  return [LENGTH, LENGTH, 4, LENGTH].map((length) => {
    const { seen, rows, lastObservations, trajectory } = whole.collectUntil(parameters, (made) => made === length)
    assert.equal(rows, length * ENVIRONMENTS)
    const all = (of: typeof seen) => of.range(0, rows, { inputs: new Float32Array(rows * seen.width) }).slice()
    return [all(seen), all(seen.copy()), lastObservations.slice(), trajectory.values.slice(), trajectory.nextValues.slice()]
  })
}

for (const lags of [false, true])
  test(`stored frames give the observations and values of floats, ${lags ? 'with' : 'without'} a policy lag`, () => {
    assert.deepEqual(collected(true, lags), collected(false, lags))
  })
