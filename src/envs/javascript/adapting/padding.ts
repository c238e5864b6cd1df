/**
 * Builds one observation space and one action space for agents whose own spaces differ. Agents with the same spaces share a role. The
 * Python bridge's agents/padding.py does the same for PettingZoo.
 *
 * - Observations: parts with the same name share inputs, zero-padded to the longest. Images must also match in shape. The agent's role is
 * appended, one-hot.
 * - Discrete actions: the n-th components of all roles share one component of the largest size. Action masks restrict each agent to the
 * values that it has.
 * - Continuous actions: dimensions with equal bounds share a column, so none is rescaled. An agent ignores the other columns.
 */
import type { Role } from '../../../ports/policy.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { hasSequence } from '../../contract/options/max-rows.ts'
import type { OwnSpaces } from '../../contract/options/order.ts'
import { axesOf, spansOf } from '../../contract/spans.ts'
import type { BoxSpace, ObservationPart, Space } from '../../contract/types.ts'
import { joined } from '../../contract/values.ts'
import { type ActionForm, actionForm, spaceOf } from './acting.ts'
import { noteDeclaration } from './declarations.ts'
import { type ObservationForm, observationForm } from './observing.ts'
import { ownAction, paddedMask, paddedObservation } from './roles.ts'

/** Converts one agent's observations to shared rows, and shared action rows to its own actions. All agents get the same spaces. */
export interface AgentForm {
  /** Converts the agent's observations. `acted` converts its actions and action masks. */
  readonly seen: ObservationForm
  readonly acted: Omit<ActionForm, 'layout'>
}

export interface AgentForms {
  readonly each: readonly AgentForm[]
  /** True if some agents lack discrete actions that others have. Masks are then needed even if the environment gives none. */
  readonly needsMasks: boolean
}

/**
 * Builds each agent's conversions, for an environment that declares either one space for all `agents` or a list with one space per agent.
 * Throws the error `space` for an invalid declaration.
 */
export function agentForms(own: OwnSpaces, agents: number, maxRows?: number): AgentForms {
  const forms = sharedForms(own, agents, maxRows)
  const { seen, acted } = forms.each[0]!
  noteDeclaration(seen.space, own.observationSpace)
  noteDeclaration(acted.space, own.actionSpace)
  return forms
}

function sharedForms({ observationSpace, actionSpace, offsets }: OwnSpaces, agents: number, maxRows: number | undefined): AgentForms {
  const seen = formOfEach('observationSpace', observationSpace, agents, (declared) => observationForm(declared, maxRows, offsets))
  const acted = formOfEach('actionSpace', actionSpace, agents, actionForm)
  const own = seen.map((form, i) => ({ seen: form, acted: acted[i]! }))
  if (!Array.isArray(observationSpace) && !Array.isArray(actionSpace)) return { each: own, needsMasks: false }
  const keys = own.map((form) =>
    JSON.stringify([form.seen.space, form.acted.space], (key, value) =>
      key === 'axes' || key === 'channelsFirst' ? undefined : textOf(value),
    ),
  )
  const kinds = [...new Set(keys)]
  if (kinds.length === 1) return { each: own, needsMasks: false }
  if (seen.some(({ space }) => hasSequence(space))) {
    const message =
      'Agents whose spaces differ cannot observe a sequence; give all of them the same spaces, or use a box with a fixed number of rows.'
    throw new GrapevineError('space', 'local', message)
  }

  const firsts = kinds.map((key) => own[keys.indexOf(key)]!)
  const observations = paddedObservations(firsts.map((form) => form.seen.space))
  const actions = paddedActions(firsts.map((form) => form.acted.space))
  const roles = kinds.map(
    (kind, r): Role => ({
      agents: [...keys.keys()].filter((agent) => keys[agent] === kind).map(String),
      inputs: observations.inputs[r]!,
      choices: countsOf(firsts[r]!.acted.space),
      numbers: actions.numbers[r]!,
    }),
  )
  const space = { ...observations.space, roles }
  const shared = countsOf(actions.space)
  const each = own.map(({ seen, acted }, agent): AgentForm => {
    const r = kinds.indexOf(keys[agent]!)
    return {
      seen: { space, row: (observation) => paddedObservation(roles, r, seen.row(observation), space.low.length) },
      acted: {
        space: actions.space,
        native: (action) => acted.native(ownAction(roles[r]!, shared, action)),
        mask: (given, over) => paddedMask(roles[r]!, shared, acted.mask(given, over)),
      },
    }
  })
  return { each, needsMasks: roles.some(({ choices }) => String(choices) !== String(shared)) }
}

function formOfEach<Form>(name: string, declared: unknown, agents: number, formOf: (declared: unknown) => Form): readonly Form[] {
  if (!Array.isArray(declared)) return Array(agents).fill(formOf(declared))
  if (declared.length === agents) return declared.map(formOf)
  const message = `${name} is a list of ${declared.length} spaces, and the environment has agents: ${agents}; give one space for all, or one for each.`
  throw new GrapevineError('space', 'local', message)
}

/** Writes bounds as text, because JSON cannot represent infinity. */
function textOf(value: unknown): unknown {
  return value instanceof Float32Array ? value.join() : value
}

function countsOf(space: Space): readonly number[] {
  return space.kind === 'discrete' ? [space.n] : space.kind === 'box' ? [] : space.choices
}

interface BoundedPart extends ObservationPart {
  readonly low: Float32Array
  readonly high: Float32Array
}

/** Returns the shared observation space and, in `inputs`, the positions of each role's parts within that space. */
function paddedObservations(spaces: readonly BoxSpace[]): { readonly space: BoxSpace; readonly inputs: readonly Role['inputs'][] } {
  const own = spaces.map(boundedParts)
  const keyOf = ({ name, kind, shape }: ObservationPart) => JSON.stringify(kind === 'picture' ? [name, shape] : name)
  const slots = Map.groupBy(own.flat(), keyOf)
  const role = { name: 'role', kind: 'vector', shape: [own.length] } as const
  const parts = [
    ...[...slots.values()].map((alike) => widest(alike, own.length)),
    { ...role, low: new Float32Array(own.length), high: new Float32Array(own.length).fill(1) },
  ]
  const low = joined(parts.map((part) => part.low))
  const high = joined(parts.map((part) => part.high))
  const space: BoxSpace = {
    kind: 'box',
    shape: [low.length],
    low,
    high,
    parts: parts.map(({ low: _, high: __, ...part }) => part),
  }
  const spans = spansOf(space)
  const keys = [...slots.keys()]
  return { space, inputs: own.map((each) => each.map((part) => ({ from: spans[keys.indexOf(keyOf(part))]!.from, size: part.low.length }))) }
}

function boundedParts(space: BoxSpace): readonly BoundedPart[] {
  return spansOf(space).map(({ kind, from, size, shape }, i) => ({
    name: space.parts?.[i]?.name ?? 'observation',
    kind,
    shape: kind === 'picture' ? shape : [size],
    ...(kind === 'vector' && axesOf(space, i).length > 1 && { axes: axesOf(space, i) }),
    ...(space.parts?.[i]?.channelsFirst && { channelsFirst: true }),
    low: space.low.subarray(from, from + size),
    high: space.high.subarray(from, from + size),
  }))
}

/** The longest of `parts`, with bounds widened to cover the values of all parts and the zero padding. */
function widest(parts: readonly BoundedPart[], roles: number): BoundedPart {
  const longest = parts.reduce((most, part) => (part.low.length > most.low.length ? part : most))
  const bounds = (side: 'low' | 'high', outer: (...values: number[]) => number) =>
    longest[side].map((_, i) => outer(...Array.from({ length: roles }, (_, r) => parts[r]?.[side][i] ?? 0)))
  return { ...longest, low: bounds('low', Math.min), high: bounds('high', Math.max) }
}

/** Returns the shared action space and, in `numbers`, the columns of each role's continuous actions. */
function paddedActions(spaces: readonly Space[]): { readonly space: Space; readonly numbers: readonly Role['numbers'][] } {
  const counts: number[] = []
  const columns: { readonly low: number; readonly high: number }[] = []
  const numbers = spaces.map((space) => {
    for (const [k, n] of countsOf(space).entries()) counts[k] = Math.max(counts[k] ?? 1, n)
    if (space.kind === 'discrete') return []
    const taken: number[] = []
    for (const [i, low] of space.low.entries()) {
      const high = space.high[i]!
      const free = columns.findIndex((column, at) => column.low === low && column.high === high && !taken.includes(at))
      taken.push(free < 0 ? columns.push({ low, high }) - 1 : free)
    }
    return taken
  })
  const side = (name: 'low' | 'high') => Float32Array.from(columns, (column) => column[name])
  return { space: spaceOf(counts, [{ shape: [columns.length], low: side('low'), high: side('high') }]), numbers }
}
