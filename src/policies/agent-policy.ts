/**
 * Adapts a policy that agents with different spaces share to the spaces of one agent. This module is kept out of the small policy loader,
 * which every web page with a policy downloads.
 */

import { ownAction, paddedMask, paddedObservation } from '../envs/agents/roles.ts'
import { allowedFlags, maskLayout } from '../envs/module/masks.ts'
import { GrapevineError } from '../util/errors.ts'
import { requireLength } from '../util/shapes.ts'
import { batched, requireChoices, requireContinuous } from './inside.ts'
import type { Observation } from './sequences.ts'
import { type ActOptions, type LookOptions, type Policy, warnOfMask } from './trained-policy.ts'

/**
 * Returns a view of `policy` with the observations, action masks and actions of one agent. `agent` is an index in a TypeScript environment,
 * or a name in PettingZoo. If all agents have the same spaces, returns `policy` itself. Stacked frames and a GRU's state are kept in
 * `policy`, so load a policy with such state once per agent. Throws `usage` for an agent that took no part in training.
 */
export function forAgent(policy: Policy, agent: string | number): Policy {
  const { facts } = policy
  const { roles, action, observationShape } = facts
  if (roles === undefined) return policy
  const index = roles.findIndex(({ agents }) => agents.includes(String(agent)))
  const role = roles[index]
  if (role === undefined) {
    const message = `This policy has no agent "${agent}"; its agents are ${roles.flatMap(({ agents }) => agents).join(', ')}.`
    throw new GrapevineError('usage', 'local', message, { agent })
  }
  const size = role.inputs.reduce((sum, part) => sum + part.size, 0)
  const shared = action.kind === 'discrete' ? [action.n] : action.kind === 'box' ? [] : action.choices
  const layout = maskLayout({ kind: 'multiDiscrete', n: role.choices })
  const padded = (observation: Observation, options: ActOptions, warns = true) => {
    requireLength('observation', observation, size)
    const own = Float32Array.from(observation as ArrayLike<number>, (value) => value ?? Number.NaN)
    if (warns && options.actionMask === undefined && facts.spaces?.[index]?.masked) warnOfMask(policy)
    const actionMask = paddedMask(role, shared, allowedFlags(layout, options.actionMask))
    return [paddedObservation(roles, index, own, observationShape[0]!), { ...options, actionMask }] as const
  }
  const isOwn = shared.flatMap((n, k) => Array.from({ length: n }, (_, value) => value < (role.choices[k] ?? 0)))
  return {
    facts,
    reset: () => policy.reset(),
    act: (observation, options = {}) => ownAction(role, shared, policy.act(...padded(observation, options))),
    probabilities: batched((observation, options: LookOptions) => {
      requireChoices(role.choices)
      return policy.probabilities(...padded(observation, options)).filter((_, i) => isOwn[i])
    }),
    meanAndStd: batched((observation, options: LookOptions) => {
      requireContinuous(role.numbers.length)
      const { mean, std } = policy.meanAndStd(...padded(observation, options, false))
      return { mean: Float32Array.from(role.numbers, (i) => mean[i]!), std: Float32Array.from(role.numbers, (i) => std[i]!) }
    }),
    qValues: batched((observation, options: LookOptions) =>
      policy.qValues(...padded(observation, options, false)).filter((_, i) => isOwn[i]),
    ),
    value: batched((observation, options: LookOptions) => policy.value(...padded(observation, options, false))),
  }
}
