/** Policy files for environments that are only their spaces, with a linear network whose results can be computed by hand. */
import { layout } from '../../src/engines/layout/layout.ts'
import { MAX_ROWS_OPTION } from '../../src/envs/contract/options/max-rows.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PolicyFile } from '../../src/ports/policy.ts'
import { sealTensors } from '../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../src/store/policy-file.ts'
import { head } from './exported.ts'

/**
 * The value is the sum of (i + 1) times input i. Each discrete component prefers its last value, and continuous action i has the mean
 * (i + 1) / 4.
 */
export function fileOf(id: string, options: Readonly<Record<string, unknown>> = {}): PolicyFile {
  const vector = makeVectorEnv(id, 1, options)
  vector.close()
  const { observationSpace, actionSpace } = vector
  const choices = actionSpace.kind === 'discrete' ? [actionSpace.n] : actionSpace.kind === 'box' ? [] : actionSpace.choices
  const sizes = { logits: choices.reduce((a, b) => a + b, 0), mean: actionSpace.kind === 'discrete' ? 0 : actionSpace.low.length, value: 1 }
  const heads = Object.entries(sizes).flatMap(([name, size]) => (size === 0 ? [] : head(name, size)))
  const vectors = sizes.mean === 0 ? [] : [{ name: 'logStd', size: sizes.mean, initial: 0 }]
  const network: NetworkSpec = { input: observationSpace.shape, torso: [], heads, vectors }
  const { slices, parameterCount } = layout(network)
  const parameters = new Float32Array(parameterCount)
  const steps: Readonly<Record<string, number>> = { 'value/kernel': 1, 'logits/bias': 1, 'mean/bias': 0.25 }
  for (const { name, offset, length } of slices) for (let i = 0; i < length; i++) parameters[offset + i] = (i + 1) * (steps[name] ?? 0)
  const origin = { wrappers: [], algorithm: 'ppo', normalisers: [], run: '', version: 0, steps: 0, returnMean: null }
  return { facts: policyFacts({ environment: { id, options }, network, ...origin }), parameters }
}

/** `fileOf` for a JavaScript environment with the members `own`. */
export function fileOfSpaces(own: object, maxRows?: number): PolicyFile {
  const unused = () => {
    throw new Error('This environment is never played.')
  }
  registerEnv('Spaces-v0', { masked: false, players: 1, make: () => ({ ...own, reset: unused, step: unused }) as never })
  return fileOf('Spaces-v0', maxRows === undefined ? {} : { [MAX_ROWS_OPTION]: maxRows })
}

export function bytesOf(file: PolicyFile): Uint8Array {
  return sealTensors(policyTensors(file, layout(file.facts.network).slices))
}
