/**
 * The wrapper `lastAction` appends the action that led to an observation as one more part, which is all zeros at the start of an episode.
 * The wrapper frameStack makes a history of that part. It must lie inside the wrappers that rescale actions, where actions have the
 * environment's units.
 */
import { type Options, refuseOptions } from '../contract/options/options.ts'
import { sizeOf } from '../contract/spaces.ts'
import type { BoxSpace, ObservationPart, Space, VectorEnvironment } from '../contract/types.ts'
import { type ActionRow, actionRowSize, writeActionRow } from './action-row.ts'
import { actionBounds, readBounds } from './actions.ts'
import { type Layer, overlay } from './layer.ts'

/** The option `bounds` is that of `ActionRow`, and defaults to the bounds of `space`. Throws `option`. */
export function actionRowOf(space: Space, { bounds = actionBounds(space), ...others }: Options): ActionRow {
  refuseOptions('lastAction', others)
  const choices = space.kind === 'discrete' ? [space.n] : space.kind === 'composite' ? space.choices : []
  return { choices, bounds: readBounds('lastAction', bounds, space) }
}

export function appendLastAction(inner: VectorEnvironment, options: Options): Layer {
  const { count, observationSpace, actionSpace } = inner
  const form = actionRowOf(actionSpace, options)
  const [width, size] = [sizeOf(observationSpace), actionRowSize(form)]
  const [observations, finalObservations] = [new Float32Array(count * width), new Float32Array(count * width)]
  const executed = new Float32Array(sizeOf(actionSpace))
  const [written, none] = [new Float32Array(size), new Float32Array(size)]
  const write = (actions: Int32Array | Float32Array, row: number): void => {
    for (let i = 0; i < executed.length; i++) {
      const [k, value] = [i - form.choices.length, actions[row * executed.length + i]!]
      executed[i] = k < 0 || actionSpace.kind === 'discrete' ? value : Math.max(actionSpace.low[k]!, Math.min(actionSpace.high[k]!, value))
    }
    writeActionRow(form, executed, written)
  }
  const join = (source: Float32Array, action: Float32Array, target: Float32Array, row: number): void => {
    target.set(source.subarray(row * width, (row + 1) * width), row * (width + size))
    target.set(action, row * (width + size) + width)
  }
  const environment = overlay(inner, {
    observationSpace: withActionPart(observationSpace, size, size - form.bounds.length),
    reset(seed, target) {
      inner.reset(seed, observations)
      for (let row = 0; row < count; row++) join(observations, none, target, row)
    },
    step(actions, out) {
      inner.step(actions, { ...out, observations, finalObservations })
      for (let row = 0; row < count; row++) {
        const hasEnded = (out.terminated[row]! | out.truncated[row]!) !== 0
        write(actions, row)
        if (hasEnded) join(finalObservations, written, out.finalObservations, row)
        join(observations, hasEnded ? none : written, out.observations, row)
      }
    },
    restart(flags, target) {
      inner.restart?.(flags, observations)
      for (let row = 0; row < count; row++) if (flags[row] === 1) join(observations, none, target, row)
    },
  })
  return { environment }
}

/** Appends a part of `size` values, of which the first `flags` are one-hot. */
function withActionPart(space: BoxSpace, size: number, flags: number): BoxSpace {
  const { axes = space.shape, ...rest } = space
  const width = sizeOf(space)
  const whole: ObservationPart =
    space.shape.length === 3
      ? { name: 'observation', kind: 'picture', shape: space.shape, isGrid: true }
      : { name: 'observation', kind: 'vector', shape: space.shape, axes }
  const widened = (own: Float32Array, ofFlags: number, ofNumbers: number): Float32Array => {
    const all = new Float32Array(width + size).fill(ofFlags).fill(ofNumbers, width + flags)
    all.set(own)
    return all
  }
  return {
    ...rest,
    shape: [width + size],
    low: widened(space.low, 0, Number.NEGATIVE_INFINITY),
    high: widened(space.high, 1, Number.POSITIVE_INFINITY),
    parts: [...(space.parts ?? [whole]), { name: 'actionHistory', kind: 'vector', shape: [size], isAction: true }],
  }
}
