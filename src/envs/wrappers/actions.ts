/** Action wrappers: clipping and rescaling to the bounds of a box, and sticky actions. */

import { GrapevineError } from '../../util/errors.ts'
import { type Options, readOptions, refuseOptions, wrongOption } from '../contract/options/options.ts'
import { Pcg64Rows } from '../contract/pcg64.ts'
import { instanceSeed } from '../contract/seeds.ts'
import { boxSpace, sizeOf, wrongShape } from '../contract/spaces.ts'
import type { BoxSpace, Space, VectorEnvironment } from '../contract/types.ts'
import { forEnded, type Layer, overlay } from './layer.ts'

/** The wrapper clipAction: accepts any action, and clips it to the environment's bounds. */
export function clipActions(inner: VectorEnvironment, options: Options): Layer {
  refuseOptions('clipAction', options)
  const { shape, low, high } = requireBox('clipAction', inner)
  const width = low.length
  const clipped = new Float32Array(inner.count * width)
  const clip = (actions: Int32Array | Float32Array) => {
    requireLength(actions, clipped)
    for (let i = 0; i < clipped.length; i++) clipped[i] = Math.max(low[i % width]!, Math.min(high[i % width]!, actions[i]!))
    return clipped
  }
  return {
    environment: overlay(inner, {
      actionSpace: boxSpace(shape, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY),
      step: (actions, out) => inner.step(clip(actions), out),
      begin: (actions) => inner.begin!(clip(actions)),
    }),
  }
}

/** A bound of this magnitude or more counts as infinite, because some environments write the largest float32 for infinity. */
export const UNBOUNDED = 1e30

/** The [low, high] bounds of each continuous action dimension, or null for a dimension that is unbounded. */
export type ActionBounds = readonly (readonly [number, number] | null)[]

export function actionBounds(space: Space): ActionBounds {
  if (space.kind === 'discrete') return []
  return Array.from(space.low, (low, i) => {
    const high = space.high[i]!
    return Math.abs(low) < UNBOUNDED && Math.abs(high) < UNBOUNDED ? [low, high] : null
  })
}

/**
 * How far continuous actions explore at first, as a distance from the allowed value nearest to 0. It is one distance for all action
 * dimensions, or a list with one per dimension, in which null means the whole range.
 */
export type Reach = number | readonly (number | null)[]

export function reachOfAction(reach: Reach | undefined, action: number): number {
  return (typeof reach === 'number' ? reach : reach?.[action]) ?? Number.POSITIVE_INFINITY
}

/** Narrows each action's bounds to the part that lies within `reach` of the allowed value nearest to 0. */
export function narrowed(bounds: ActionBounds, reach?: Reach): ActionBounds {
  return bounds.map((pair, i) => {
    if (pair === null) return null
    const rest = Math.max(pair[0], Math.min(pair[1], 0))
    return [Math.max(pair[0], rest - reachOfAction(reach, i)), Math.min(pair[1], rest + reachOfAction(reach, i))]
  })
}

export function boundsWithin(space: Space, reach?: Reach): ActionBounds {
  return narrowed(actionBounds(space), reach)
}

/** Checks the option `bounds` of the wrapper `id` against the continuous actions of `space`. Throws `option`. */
export function readBounds(id: string, bounds: unknown, space: Space): ActionBounds {
  const isPair = (pair: unknown): boolean => Array.isArray(pair) && pair.every(Number.isFinite) && pair[0] <= pair[1]
  if (Array.isArray(bounds) && bounds.length === actionBounds(space).length && bounds.every((pair) => pair === null || isPair(pair)))
    return bounds
  throw wrongOption(id, 'bounds', 'must have [low, high] or null for each continuous action')
}

/**
 * The wrapper boundAction presents an action space with the `bounds` that a policy was trained with, and clips the policy's actions to the
 * environment's current bounds.
 */
export function boundActions(inner: VectorEnvironment, { bounds: given, ...others }: Options): Layer {
  refuseOptions('boundAction', others)
  const space = inner.actionSpace.kind === 'composite' ? inner.actionSpace : requireBox('boundAction', inner)
  const bounds = readBounds('boundAction', given, space)
  const width = sizeOf(space)
  const clipped = new Float32Array(inner.count * width)
  const clip = (actions: Int32Array | Float32Array): Float32Array => {
    requireLength(actions, clipped)
    for (let i = 0; i < clipped.length; i++) {
      const k = (i % width) - (width - bounds.length)
      clipped[i] = k < 0 ? actions[i]! : Math.max(space.low[k]!, Math.min(space.high[k]!, actions[i]!))
    }
    return clipped
  }
  const low = Float32Array.from(bounds, (pair) => pair?.[0] ?? Number.NEGATIVE_INFINITY)
  const high = Float32Array.from(bounds, (pair) => pair?.[1] ?? Number.POSITIVE_INFINITY)
  return {
    environment: overlay(inner, {
      actionSpace: { ...space, low, high },
      step: (actions, out) => inner.step(clip(actions), out),
      begin: (actions) => inner.begin!(clip(actions)),
    }),
  }
}

/**
 * The wrapper rescaleAction: maps continuous actions linearly from [`low`, `high`] (default [-1, 1]) to the environment's bounds. Discrete
 * components and unbounded dimensions are unchanged. With the option `reach`, [`low`, `high`] maps to the narrower range from
 * `boundsWithin` instead. The new action space then extends beyond [`low`, `high`] as far as the environment's bounds, so every action
 * stays possible.
 */
export function rescaleActions(inner: VectorEnvironment, { reach, ...options }: Options): Layer {
  const bounds = readOptions('rescaleAction', options, { low: -1, high: 1 })
  if (![reach ?? []].flat().every((one) => one === null || (typeof one === 'number' && one > 0)))
    throw wrongOption('rescaleAction', 'reach', 'must be above 0')
  const space = inner.actionSpace.kind === 'composite' ? inner.actionSpace : requireBox('rescaleAction', inner)
  if (!(bounds.low < bounds.high)) throw wrongOption('rescaleAction', 'low', 'must be below its option "high"')
  const own = boundsWithin(space, reach as Reach | undefined)
  if (own.every((pair) => pair === null))
    throw new GrapevineError('wrapper', 'local', 'The wrapper rescaleAction needs an environment whose actions have finite bounds.')
  const width = sizeOf(space)
  const choices = width - own.length
  const scaled = new Float32Array(inner.count * width)
  const scale = (actions: Int32Array | Float32Array) => {
    requireLength(actions, scaled)
    for (let i = 0; i < scaled.length; i++) {
      const k = (i % width) - choices
      const pair = own[k]
      if (pair == null) scaled[i] = actions[i]!
      else scaled[i] = pair[0] + ((pair[1] - pair[0]) * (actions[i]! - bounds.low)) / (bounds.high - bounds.low)
      // The extended bounds are rounded, so an action at such a bound may map to just outside the environment's bounds.
      if (pair && reach !== undefined) scaled[i] = Math.max(space.low[k]!, Math.min(space.high[k]!, scaled[i]!))
    }
    return scaled
  }
  const [low, high] = [space.low, space.high].map((bound, side) =>
    bound.map((value, i) => {
      const pair = own[i]
      if (!pair) return value
      const beyond = (value - pair[side]!) / (pair[1] - pair[0]) || 0
      return (side === 0 ? bounds.low : bounds.high) + beyond * (bounds.high - bounds.low)
    }),
  ) as [Float32Array, Float32Array]
  return {
    environment: overlay(inner, {
      actionSpace: { ...space, low, high },
      step: (actions, out) => inner.step(scale(actions), out),
      begin: (actions) => inner.begin!(scale(actions)),
    }),
  }
}

/** Added to the seeds of the sticky actions' streams, so that they differ from the environment's own streams, which get the same seeds. */
const STREAM_OFFSET = 4_503_599_627_370_496

/**
 * The wrapper stickyActions: with `probability` (default 0.25, Machado et al. 2018), the previous action is repeated if it is still
 * allowed. The first action of an episode is never replaced.
 */
export function stickActions(inner: VectorEnvironment, options: Options): Layer {
  const { probability } = readOptions('stickyActions', options, { probability: 0.25 })
  if (probability < 0 || probability > 1) throw wrongOption('stickyActions', 'probability', `must lie in 0 to 1, but it is ${probability}`)
  const { count, actionSpace } = inner
  const width = sizeOf(actionSpace)
  const executed = actionSpace.kind === 'discrete' ? new Int32Array(count) : new Float32Array(count * width)
  const begun = new Uint8Array(count)
  const streams = new Pcg64Rows(count)
  const environment = overlay(
    inner,
    {
      reset(seed, observations) {
        inner.reset(seed, observations)
        begun.fill(0)
        if (seed === null) return
        for (let row = 0; row < count; row++) streams.seed(row, (instanceSeed(seed + row) + STREAM_OFFSET) % (2 * STREAM_OFFSET))
      },
      step(actions, out) {
        requireLength(actions, executed)
        for (let row = 0; row < count; row++) {
          const repeat = streams.random(row) < probability && begun[row] === 1 && isAllowed(inner, executed, row)
          begun[row] = 1
          if (repeat) continue
          for (let i = row * width; i < (row + 1) * width; i++) executed[i] = actions[i]!
        }
        inner.step(executed, out)
        forEnded(out, (row) => {
          begun[row] = 0
        })
      },
      begin: null,
      restarted(flags) {
        for (let row = 0; row < count; row++) if (flags[row] === 1) begun[row] = 0
      },
    },
    [executed, begun, streams.words],
  )
  return { environment }
}

/** Whether the environment's current masks allow the discrete actions in row `row` of `actions`. */
function isAllowed({ actionMasks, actionSpace, count }: VectorEnvironment, actions: Int32Array | Float32Array, row: number): boolean {
  if (actionMasks === undefined) return true
  const masks = actionMasks.observations
  const choices = actionSpace.kind === 'composite' ? actionSpace.choices : [masks.length / count]
  let first = (row * masks.length) / count
  return choices.every((n, k) => {
    first += n
    return masks[first - n + actions[row * sizeOf(actionSpace) + k]!] === 1
  })
}

function requireBox(id: string, { actionSpace }: VectorEnvironment): BoxSpace {
  if (actionSpace.kind === 'box') return actionSpace
  throw new GrapevineError('wrapper', 'local', `The wrapper ${id} is for continuous actions, and this environment's are discrete.`)
}

function requireLength(actions: Int32Array | Float32Array, like: Int32Array | Float32Array): void {
  if (actions.length !== like.length || actions.constructor !== like.constructor)
    throw wrongShape(like.constructor.name, like.length, actions)
}
