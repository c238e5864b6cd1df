/**
 * `grapevine-rl/policy` as Node resolves it. It is policy.ts, except that a large network acts on wider kernels. In a bundle their files are
 * missing, and the policy acts in plain TypeScript.
 */
import { usersPolicy } from './policies/forms/own-policy.ts'
import type { FormsChoice, Policy } from './policies/forms/types.ts'
import { readPolicy, type Source } from './read-policy.ts'

export { GrapevineError } from './util/errors.ts'

export async function loadPolicy(source: Source, choice?: FormsChoice): Promise<Policy> {
  const [file, kernels] = await Promise.all([readPolicy(source), import('./platform/node/kernel-pass.ts').catch(() => null)])
  return usersPolicy(file, choice, kernels?.kernelPass(file))
}
