/** A large policy acts on the kernels as it does in plain TypeScript. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { kernelPass } from '../../src/platform/node/kernel-pass.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PolicyFacts } from '../../src/ports/policy.ts'
import { seededRandom } from '../../src/util/random.ts'

function fileOf(parts: Pick<NetworkSpec, 'input' | 'torso' | 'memory'>) {
  const network: NetworkSpec = { ...parts, heads: [{ name: 'mean', layers: [], size: 3, gain: 1 }], vectors: [] }
  const facts = { network, observationShape: network.input, observe: [], action: { kind: 'box', size: 3, stages: [] } }
  return { facts: facts as unknown as PolicyFacts, parameters: initialParameters(network, 1) }
}

test('a convolution with a GRU agrees to 1e-5 over an episode, and a small network stays in TypeScript', () => {
  const torso = [
    { kind: 'conv', filters: 6, kernel: 3, stride: 2, activation: 'relu' },
    { kind: 'dense', units: 16, activation: 'tanh' },
  ] as const
  const file = fileOf({ input: [11, 9, 2], torso, memory: 8 })
  const pass = kernelPass(file)
  assert.ok(pass)
  const [quick, plain, random] = [policyOf(file, { pass }), policyOf(file), seededRandom(1)]
  for (let step = 0; step < 5; step++) {
    const image = Float32Array.from({ length: 11 * 9 * 2 }, () => random.uniform())
    const [ours, theirs] = [quick, plain].map((policy) => policy.act(image, { deterministic: true }) as Float32Array)
    assert.ok(theirs!.some((value) => Math.abs(value) > 1e-3))
    assert.ok(ours!.every((value, i) => Math.abs(value - theirs![i]!) < 1e-5))
  }
  assert.equal(kernelPass(fileOf({ input: [4], torso: torso.slice(1) })), undefined)
})
