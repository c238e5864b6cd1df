/** Copies transitions between replay buffers and the form in which peers send them. */
import type { SharedTransitions, TransitionFormat } from '../../ports/experience.ts'
import type { PackedPart, StoredSpace } from '../../ports/frames.ts'
import { storeLayout } from '../frames/layout.ts'
import { ANYWHERE } from '../frames/planes.ts'
import { FrameStore } from '../frames/store.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { PrioritisedReplay, ReplayBatch, ReplayOptions } from '../replay/replay.ts'

/** What an algorithm knows of its transitions. */
export type PlainFormat = Omit<TransitionFormat, 'packing'>

/** The wrapped space and, from the run's manifest, the memory of one stored observation if that is less than its floats. */
export interface Stored {
  readonly space: StoredSpace
  readonly observationBytes?: number | undefined
  readonly nStep: number
}

/** The options of a replay buffer that can hold transitions of this format. */
export function shapeOf(
  { actions, actionWidth = 0, masked }: PlainFormat,
  space: StoredSpace,
): Pick<ReplayOptions, 'space' | 'actionWidth' | 'maskSize'> {
  return { space, actionWidth, maskSize: masked === true ? (actions ?? 0) : 0 }
}

export class TransitionCopier {
  readonly format: TransitionFormat
  readonly space: StoredSpace
  /** The memory of one observation in a buffer that holds the frames of all steps. */
  readonly observationBytes: number
  /** Holds the observations of one message while they are packed or unpacked. It grows with the messages. */
  #message: FrameStore | null = null

  constructor(plain: PlainFormat, { space, observationBytes, nStep }: Stored) {
    const { planar, width } = storeLayout(space)
    const isPacked = observationBytes !== undefined && planar.length > 0
    this.space = space
    this.observationBytes = isPacked ? observationBytes : width * Float32Array.BYTES_PER_ELEMENT
    // An environment that stacks frames itself may show that only in an observation with more values than bytes.
    const stack = Math.max(Math.ceil(width / this.observationBytes), ...planar.map(({ planes, depth }) => planes / depth))
    const packing = isPacked && {
      plainSize: planar.reduce((rest, { size }) => rest - size, width),
      parts: planar.map(({ planes, length }) => ({ planes, length })),
      transitionBytes: observationBytes * (stack + Math.min(nStep, stack)),
    }
    this.format = { ...plain, ...(packing && { packing }) }
  }

  /**
   * A copy of the transitions in `slots`, for sending to other peers. Null if `slots` is empty. A message has room for `most` transitions
   * of the expected size. If the frames have become wider than that, the last transitions are left out.
   */
  copiedFrom(buffer: PrioritisedReplay, slots: Int32Array, most: number): SharedTransitions | null {
    const [{ format }, n] = [this, slots.length]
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
      ...(nextMasks && { nextMasks }),
    }
    buffer.copy({ slots, ...copied })
    if (format.packing === undefined) return copied
    const store = this.#storeFor(n)
    store.clear()
    for (let i = 0; i < n; i++) {
      store.write(i, copied.observations, i, ANYWHERE)
      store.write(n + i, copied.nextObservations, i, ANYWHERE)
    }
    const { floats, parts } = store.packed(2 * n)
    if (n > 1 && bytesOf(parts) > most * format.packing.transitionBytes) return this.copiedFrom(buffer, slots.subarray(0, n >> 1), most)
    return { ...copied, parts, observations: floats.slice(0, floats.length / 2), nextObservations: floats.slice(floats.length / 2) }
  }

  /**
   * Stores each transition in two slots: its observation, and the next one. The buffer's capacity must be even, so that an observation and
   * its successor are overwritten together. A frame that came in an earlier message is not stored again.
   */
  storeIn(buffer: PrioritisedReplay, transitions: SharedTransitions): void {
    const { nextMasks = null, actions, rewards, discounts, tdErrors } = transitions
    const { observations, nextObservations } = this.#unpacked(transitions)
    for (let i = 0; i < rewards.length; i++) {
      const slot = buffer.push(observations, i, null, ANYWHERE)
      buffer.act(slot, actions, i)
      const next = buffer.push(nextObservations, i, nextMasks, ANYWHERE)
      buffer.transition(slot, actions[i]!, rewards[i]!, discounts[i]!, next, tdErrors[i]!)
    }
  }

  #unpacked(transitions: SharedTransitions): Pick<SharedTransitions, 'observations' | 'nextObservations'> {
    const { parts, observations, nextObservations, rewards } = transitions
    if (parts === undefined) return transitions
    const floats = new Float32Array(2 * observations.length)
    floats.set(observations)
    floats.set(nextObservations, observations.length)
    const store = this.#storeFor(rewards.length)
    store.unpack({ floats, parts }, 2 * rewards.length)
    const rows = new Float32Array(2 * rewards.length * store.width)
    for (let slot = 0; slot < 2 * rewards.length; slot++) store.read(slot, rows, slot)
    return { observations: rows, nextObservations: rows.subarray(rows.length / 2) }
  }

  #storeFor(transitions: number): FrameStore {
    if (this.#message === null || this.#message.slots < 2 * transitions)
      this.#message = new FrameStore(this.space, 4 * transitions + LEAST_SLOTS)
    return this.#message
  }
}

/** The fewest slots of the store for a message. Its hash table then has so many entries that a small message rarely has a frame twice. */
const LEAST_SLOTS = 1_024

function bytesOf(parts: readonly PackedPart[]): number {
  return parts.flatMap(({ references, pools }) => [references, ...pools]).reduce((sum, { byteLength }) => sum + byteLength, 0)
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
