/** Copies transitions between replay buffers and the form in which peers send them. */
import type { SharedTransitions, TransitionFormat } from '../../ports/experience.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { PrioritisedReplay, ReplayBatch, ReplayOptions } from '../replay/replay.ts'

/** The options of a replay buffer that can hold transitions of this format. */
export function shapeOf({
  observationSize,
  bytes,
  actions,
  actionWidth = 0,
  masked,
}: TransitionFormat): Omit<ReplayOptions, 'capacity' | 'alpha'> {
  return { observationSize, bytes, actionWidth, maskSize: masked === true ? (actions ?? 0) : 0 }
}

/** A copy of the transitions in `slots`, for sending to other peers. Null if `slots` is empty. */
export function copiedFrom(buffer: PrioritisedReplay, slots: Int32Array, format: TransitionFormat): SharedTransitions | null {
  const n = slots.length
  if (n === 0) return null
  const nextMasks = format.masked === true ? new Uint8Array(n * (format.actions ?? 0)) : null
  const copied: SharedTransitions = {
    kind: 'transitions',
    observations: new Float32Array(n * format.observationSize),
    nextObservations: new Float32Array(n * format.observationSize),
    actions: format.actions === null ? new Float32Array(n * (format.actionWidth ?? 0)) : new Int32Array(n),
    rewards: new Float32Array(n),
    discounts: new Float32Array(n),
    tdErrors: Float32Array.from(slots, (slot) => buffer.tdError(slot)),
  }
  buffer.copy({ slots, ...copied, nextMasks })
  return nextMasks === null ? copied : { ...copied, nextMasks }
}

/**
 * Stores each transition in two slots: its observation, and the next one. The buffer's capacity must be even, so that an observation and
 * its successor are overwritten together.
 */
export function storeIn(buffer: PrioritisedReplay, transitions: SharedTransitions): void {
  const { observations, nextObservations, nextMasks = null, actions, rewards, discounts, tdErrors } = transitions
  for (let i = 0; i < rewards.length; i++) {
    const slot = buffer.push(observations, i)
    buffer.act(slot, actions, i)
    buffer.transition(slot, actions[i]!, rewards[i]!, discounts[i]!, buffer.push(nextObservations, i, nextMasks), tdErrors[i]!)
  }
}

/** Views of a batch's rows from `from` up to, but not including, `to`. */
export function rowsOfBatch(batch: ReplayBatch<Actions>, from: number, to: number): ReplayBatch<Actions> {
  const rows = batch.slots.length
  const wide = <T extends Actions | Uint8Array>(values: T) =>
    values.subarray((from * values.length) / rows, (to * values.length) / rows) as T
  return {
    slots: batch.slots.subarray(from, to),
    observations: wide(batch.observations),
    actions: wide(batch.actions),
    rewards: batch.rewards.subarray(from, to),
    discounts: batch.discounts.subarray(from, to),
    nextObservations: wide(batch.nextObservations),
    nextMasks: batch.nextMasks ? wide(batch.nextMasks) : null,
    weights: batch.weights.subarray(from, to),
  }
}
