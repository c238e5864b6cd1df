import { createEngine } from '../../src/engines/create.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { makeEnv } from '../../src/envs/registry.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import type { PolicyFile } from '../../src/ports/policy.ts'
import { evaluatePolicy, type PolicyPlay } from '../../src/saved/evaluate-policy.ts'
import { PROBLEMS } from './problems.ts'

const engine = await createEngine('wasm', { deterministic: true })
const { observationSpace, actionSpace } = makeEnv(PROBLEMS)
const network = actorCriticNetwork({ torso: [], head: [] }, observationSpace, actionSpace)

export function policyIn(options: Readonly<Record<string, unknown>>): PolicyFile {
  const untrained = { wrappers: [], normalisers: [], algorithm: 'ppo', run: '', version: 0, steps: 0, returnMean: null }
  const facts = policyFacts({ ...untrained, environment: { id: PROBLEMS, options }, network })
  return { facts, parameters: new Float32Array(layout(facts.network).parameterCount) }
}

export function played(policy: PolicyFile, how: Partial<PolicyPlay>) {
  const { returns, lengths, warnings } = evaluatePolicy(policy, engine, { episodes: 40, deterministic: true, seed: 1, ...how })
  return { returns: [...returns], lengths: [...lengths], said: warnings.map(({ message }) => message).join() }
}
