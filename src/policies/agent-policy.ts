/**
 * Adapts a policy that agents with different spaces share to the spaces of one agent. This module is kept out of the small policy loader,
 * which every web page with a policy downloads.
 */

import { allowedFlags, maskLayout } from '../envs/javascript/adapting/masks.ts'
import { ownAction, paddedMask, paddedObservation } from '../envs/javascript/adapting/roles.ts'
import type { DeclaredSpaces, Role } from '../ports/policy.ts'
import { usageError } from '../util/errors.ts'
import { flatSizes, inOwnForms } from './forms/own-policy.ts'
import type { ActOptions, Policy } from './forms/types.ts'
import { batched, requireChoices, requireContinuous } from './inside.ts'
import { choicesIn } from './observing.ts'
import { type FlatPolicy, requireFlat, warnOfMask } from './trained-policy.ts'

/**
 * Returns a view of `policy` with the observations, action masks and actions of one agent. `agent` is an index in a TypeScript environment,
 * or a name in PettingZoo. If all agents have the same spaces, returns `policy` itself. Stacked frames and a GRU's state are kept in
 * `policy`, so load a policy with such state once per agent. Throws `usage` for an agent that took no part in training.
 */
export function forAgent<Observation, Action>(policy: Policy<Observation, Action>, agent: string | number): Policy<Observation, Action>
export function forAgent(policy: Policy, agent: string | number): Policy
export function forAgent(policy: Policy, agent: string | number): Policy<unknown, unknown> {
  const { roles, spaces, declaredSpaces } = policy.facts
  // Agents may share the flat spaces and still declare different ones, for example with another `start`.
  const groups = roles ?? declaredSpaces ?? []
  if (groups[0]?.agents === undefined) return policy
  const hasAgent = ({ agents }: Pick<DeclaredSpaces, 'agents'>) => agents?.includes(String(agent))
  const index = groups.findIndex(hasAgent)
  if (index < 0) {
    const message = `This policy has no agent "${agent}"; its agents are ${groups.flatMap(({ agents }) => agents).join(', ')}.`
    throw usageError(message, { agent })
  }
  const own = declaredSpaces?.find(hasAgent) ?? spaces?.[index]
  if (roles === undefined) return inOwnForms(policy, own, flatSizes(policy.facts))
  const { inputs, choices, numbers } = roles[index]!
  const width = inputs.reduce((sum, part) => sum + part.size, 0)
  return inOwnForms(forRole(policy, roles, index, width), own, { width, choices, continuous: numbers.length })
}

/** The policy with the flat observations, masks and actions of role `index`, whose observations have `size` numbers. */
function forRole(policy: FlatPolicy, roles: readonly Role[], index: number, size: number): FlatPolicy {
  const { facts } = policy
  const { action, observationShape } = facts
  const role = roles[index]!
  const shared = choicesIn(action)
  const layout = maskLayout({ kind: 'multiDiscrete', n: role.choices })
  const padded = (observation: ArrayLike<number>, options: ActOptions, warns = true) => {
    requireFlat(facts, observation, size)
    const own = Float32Array.from(observation, (value) => value ?? Number.NaN)
    if (warns && options.actionMask === undefined && facts.spaces?.[index]?.masked) warnOfMask(policy)
    const actionMask = paddedMask(role, shared, allowedFlags(layout, options.actionMask))
    return [paddedObservation(roles, index, own, observationShape[0]!), { ...options, actionMask }] as const
  }
  const isOwn = shared.flatMap((n, k) => Array.from({ length: n }, (_, value) => value < (role.choices[k] ?? 0)))
  return {
    facts,
    reset: () => policy.reset(),
    act: (observation, options = {}) => ownAction(role, shared, policy.act(...padded(observation, options))),
    probabilities: batched((observation: ArrayLike<number>, options) => {
      requireChoices(role.choices)
      return policy.probabilities(...padded(observation, options)).filter((_, i) => isOwn[i])
    }),
    meanAndStd: batched((observation: ArrayLike<number>, options) => {
      requireContinuous(role.numbers.length)
      const { mean, std } = policy.meanAndStd(...padded(observation, options, false))
      return { mean: Float32Array.from(role.numbers, (i) => mean[i]!), std: Float32Array.from(role.numbers, (i) => std[i]!) }
    }),
    qValues: batched((observation: ArrayLike<number>, options) =>
      policy.qValues(...padded(observation, options, false)).filter((_, i) => isOwn[i]),
    ),
    value: batched((observation: ArrayLike<number>, options) => policy.value(...padded(observation, options, false))),
  }
}
