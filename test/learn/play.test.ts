import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { playPictures } from '../../src/policies/play.ts'
import { facts, NETWORKS } from '../support/exported.ts'

const engine = createWasmEngine({ deterministic: true })

test('an environment that draws nothing has no animation', () => {
  const network = NETWORKS.MLP!
  const policy = { facts: facts(network), parameters: initialParameters(network, 1) }
  registerEnv(policy.facts.environment.id, () => ({
    observationSpace: boxSpace([4], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: new Float32Array(4), info: {} }),
    step: () => ({ observation: new Float32Array(4), reward: 0, terminated: true, truncated: false, info: {} }),
    close() {},
  }))
  const how = { deterministic: true, seed: 1, width: 8, height: 8, maxFrames: 2 }
  assert.throws(() => playPictures(policy, engine, how).next(), {
    code: 'no_picture',
    message: 'Environment Test-v0 does not render; leave out --gif.',
  })
})

test('each agent of an environment acts on what it sees itself, as its mask allows', () => {
  const network = NETWORKS.MLP!
  const policy = { facts: facts(network), parameters: initialParameters(network, 1) }
  const taken: number[][] = []
  registerEnv(policy.facts.environment.id, () => ({
    agents: 2,
    observationSpace: { kind: 'box', shape: [4], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({
      observation: [Array(4).fill(0), Array(4).fill(1)],
      info: {
        actionMask: [
          [1, 0],
          [0, 1],
        ],
      },
    }),
    step(actions: number[]) {
      taken.push(actions)
      return { observation: [Array(4).fill(0), Array(4).fill(1)], reward: 0, terminated: true, truncated: false }
    },
    render: () => ({ left: 0, right: 1, bottom: 0, top: 1, background: 0, shapes: [] }),
  }))
  const how = { deterministic: false, seed: 1, width: 2, height: 2, maxFrames: 5 }
  assert.equal([...playPictures(policy, engine, how)].length, 2)
  assert.deepEqual(taken, [[0, 1]])
})

test('an animation ends with the final state of the episode, or at its limit of frames', () => {
  const network = NETWORKS.MLP!
  const policy = { facts: facts(network), parameters: initialParameters(network, 1) }
  let steps = 0
  registerEnv(policy.facts.environment.id, () => ({
    observationSpace: boxSpace([4], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      steps = 0
      return { observation: new Float32Array(4), info: {} }
    },
    step: () => ({ observation: new Float32Array(4), reward: 0, terminated: ++steps === 3, truncated: false, info: {} }),
    render: () => ({ left: 0, right: 1, bottom: 0, top: 1, background: 0x010101 * steps, shapes: [] }),
  }))
  const shown = (maxFrames: number) =>
    Array.from(playPictures(policy, engine, { deterministic: true, seed: 1, width: 1, height: 1, maxFrames }), (pixels) => pixels[0])
  assert.deepEqual(shown(10), [0, 1, 2, 3])
  assert.deepEqual(shown(2), [0, 1])
})
