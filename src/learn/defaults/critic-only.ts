/** Plans the setting `criticOnly`, which names the parts of an observation that only the critics read (asymmetric actor-critic). */

import { withoutTrials } from '../../envs/contract/options/trials.ts'
import { isNameOf, openVectors, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../../envs/contract/types.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { describedVector } from '../../envs/rehearsal/fit/described.ts'
import { actorSpans, criticOnlyParts } from '../../envs/wrappers/critic-only.ts'
import { brightnesses } from '../../envs/wrappers/pictures.ts'
import { type WrapperUse, wrapVector } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { InitialWeights } from '../../ports/tensors.ts'
import { assignedName, assignment, flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { product } from '../../util/shapes.ts'
import type { Task } from '../task.ts'

type Named = Pick<Task, 'environment' | 'environmentOptions' | 'criticOnly' | 'wrappers'>

/** The wrappers that mark the parts, in the order of the observation. Throws `usage`. */
export function criticOnlyMarks(task: Named): WrapperUse[] {
  const given = criticOnlyParts(task.wrappers ?? [])
  if ((task.criticOnly ?? given).length === 0) return []
  const space = requireParts(task)
  const names = space.parts!.map(({ name }) => name)
  const keys = task.criticOnly ?? given.map(({ part }) => names[part] ?? String(part))
  const unknown = keys.filter((key) => !names.some((name) => isNameOf(key, name)))
  if (unknown.length > 0)
    throw refusal(`names "${unknown.join('", "')}", which the observation does not have; its parts are ${names.join(', ')}`)
  let end = 0
  const marks = spansOf(space).flatMap(({ size: floats, rows }, part) => {
    const [name, size] = [names[part]!, rows?.isSequence ? rows.columns : floats]
    end += size
    return keys.some((key) => isNameOf(key, name)) ? { id: 'criticOnly', options: { part, name, from: end - size, size } } : []
  })
  if (marks.length === names.length)
    throw refusal(`names every part of the observation (${names.join(', ')}), so the actor would see nothing; leave it at least one`)
  return marks
}

function requireParts({ environment: id, environmentOptions: options }: Named): BoxSpace {
  const { observationSpace: space, movers } = describedVector(id, withoutTrials(options))
  const { kind } = sourceOf(id)
  if (space.roles !== undefined) throw refusal('needs agents that all have the same spaces, and those of this environment differ')
  if ((space.parts?.length ?? 1) === 1)
    throw refusal(
      'names parts of a Dict or Tuple observation, and this observation is a single array; return a Dict with one key for what the actor sees, and one for what only the critics see',
    )
  if (movers !== undefined) throw refusal('is not supported in games in turns, where a policy and its opponent get the same observation')
  if (kind === 'builtin' || kind === 'program') throw refusal('needs a custom environment that Grapevine steps itself')
  return space
}

/** The critic-only parts of the policy that a run starts from, as far as this environment has them. */
export function inheritedCriticOnly({ architecture, environment }: InitialWeights, run: Named): string[] {
  const names = [
    ...criticOnlyParts(architecture?.wrappers ?? []).map(({ name }) => name),
    ...(environment?.spaces?.criticOnly ?? []).map((name) => name.slice('observation.'.length)),
  ]
  if (names.length === 0) return []
  const { parts = [] } = describedVector(run.environment, withoutTrials(run.environmentOptions)).observationSpace
  return parts.length > 1 ? names.filter((name) => parts.some((part) => part.name === name)) : []
}

/** Puts `marks` in place of any others in `wrappers`, and makes sure that the wrappers treat the actor's parts alike without the rest. */
export function withMarks(wrappers: readonly WrapperUse[], marks: readonly WrapperUse[], inner: VectorEnvironment): readonly WrapperUse[] {
  const others = wrappers.filter(({ id }) => id !== 'criticOnly' && (id !== 'onlyPart' || marks.length === 0)).map(withoutForCritics)
  if (marks.length === 0) return others
  const [only, another] = wrapVector(inner, marks).observationSpace.parts!.filter(({ isCriticOnly }) => !isCriticOnly)
  const all = [...marks, ...(another === undefined ? [{ id: 'onlyPart', options: { name: only!.name } }] : [])]
  const spaceSoFar = (): BoxSpace => wrapVector(inner, all).observationSpace
  for (const wrapper of others) {
    if (wrapper.id === 'normaliseObservations') all.push(...normaliserIn(spaceSoFar(), wrapper))
    else all.push(wrapper.id === 'scalePictures' && !scalesForActor(spaceSoFar()) ? { ...wrapper, options: { forCritics: 1 } } : wrapper)
  }
  if (spaceSoFar().parts!.filter(({ isCriticOnly }) => isCriticOnly).length > marks.length)
    throw refusal('names a part that the wrapper copyPart copies; leave that wrapper out')
  return all
}

function scalesForActor(space: BoxSpace): boolean {
  return brightnesses(space).some(({ from }) => actorSpans(space).some((span) => span.from === from))
}

function withoutForCritics(wrapper: WrapperUse): WrapperUse {
  const { forCritics, ...options } = wrapper.options
  return forCritics === undefined ? wrapper : { ...wrapper, options }
}

/**
 * A normaliser covers the unbounded vectors, or everything if there are none, and that must not change when the critics' parts go. So it gets
 * unbounded vectors, and the option `forCritics` if none of them is the actor's.
 */
function normaliserIn(space: BoxSpace, { id, options }: WrapperUse): WrapperUse[] {
  const vectors = spansOf(space).flatMap((span, part) => (span.kind === 'vector' && !space.parts![part]!.isAction ? { ...span, part } : []))
  const open = vectors.filter(({ from }) => openVectors(space).some((span) => span.from === from))
  const opened = open.length > 0 ? [] : vectors.map(({ part }) => ({ id: 'openBounds', options: { part } }))
  const forCritics = (open.length > 0 ? open : vectors).every(({ isCriticOnly }) => isCriticOnly)
  return [...opened, { id, options: forCritics ? { ...options, forCritics: 1 } : options }]
}

/** Throws `usage` unless the actor of `network` leaves out exactly the parts that `space` marks. */
export function requireAsymmetric(task: Task, network: NetworkSpec, space: BoxSpace): void {
  const marked = spansOf(space).flatMap(({ isCriticOnly, from, size }) => (isCriticOnly ? [from, from + size] : []))
  const hidden = hiddenRanges(network)
  if (marked.length + hidden.length === 0) return
  const none = `give ${assignment('criticOnly', 'none')}`
  if (network.heads.some(({ name }) => name === 'advantage'))
    throw refusal(`needs an actor and a critic, and DQN (${task.algorithm}) acts by its Q values; use ppo or sac, or ${none}`)
  if (task.hasOwnModel)
    throw refusal(`needs built-in layers, because a custom model gets the whole observation; leave ${flag('network')} out, or ${none}`)
  if (String(marked) !== String(hidden))
    throw refusal(
      `names other parts than those that the given network hides from its actor (isCriticOnly); choose the layers with ${assignedName('layers')} and ${assignedName('convolutions')} instead`,
    )
}

/** The start and the end, in the observation, of each part that the actor of `network` does not read. */
export function hiddenRanges({ parts = [] }: NetworkSpec): number[] {
  let end = 0
  return parts.flatMap(({ shape, isCriticOnly }) => {
    end += product(shape)
    return isCriticOnly ? [end - product(shape), end] : []
  })
}

function refusal(clause: string): GrapevineError {
  return new GrapevineError('usage', 'local', `${assignedName('criticOnly')} ${clause}.`)
}
