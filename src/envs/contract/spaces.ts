/** Creates and measures spaces, and validates and samples their values. */
import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { presentRows, strideOf } from './columns.ts'
import { spansOf } from './spans.ts'
import type { BoxSpace, Environment, Space } from './types.ts'

/** A box space. Each bound is either one number for all elements, or a list with one per element. */
export function boxSpace(shape: readonly number[], low: number | readonly number[], high: number | readonly number[]): BoxSpace {
  const size = shape.reduce((product, length) => product * length, 1)
  const bound = (value: number | readonly number[]): Float32Array =>
    typeof value === 'number' ? new Float32Array(size).fill(value) : Float32Array.from(value)
  return { kind: 'box', shape, low: bound(low), high: bound(high) }
}

/**
 * The values in one flat row: all elements of a box, 1 for a discrete space, or the discrete and continuous components of a composite
 * space.
 */
export function sizeOf(space: Space): number {
  if (space.kind === 'discrete') return 1
  if (space.kind === 'composite') return space.choices.length + space.low.length
  return space.shape.reduce((product, length) => product * length, 1)
}

/** The length of an action mask: the total number of options over all discrete components. */
export function choicesOf(space: Space): number {
  if (space.kind === 'discrete') return space.n
  return space.kind === 'box' ? 0 : space.choices.reduce((sum, n) => sum + n, 0)
}

/**
 * Returns one action as a typed array. An action that is a number is written to `place`, which is then returned. Throws the error `action`
 * for a discrete action that is not a 32-bit integer.
 */
export function asRow(space: Space, action: number | Float32Array, place: Int32Array): Int32Array | Float32Array {
  if (typeof action !== 'number') return action
  place[0] = action
  if (space.kind === 'discrete' && place[0] !== action) throw noSuchAction(action, 0, space.n)
  return place
}

function noSuchAction(action: number, row: number, n: number): GrapevineError {
  return new GrapevineError('action', 'local', `Action ${action} of row ${row} is not one of 0 to ${n - 1}; check what chose it.`, {
    row,
    action,
  })
}

/**
 * Throws `action` if a discrete action or component is out of range, or a continuous one is not finite. Throws `shape` for a wrong array
 * type or length. Continuous bounds are left to the environment.
 */
export function checkActions(space: Space, actions: Int32Array | Float32Array, count: number): void {
  if (space.kind === 'discrete') {
    if (!(actions instanceof Int32Array) || actions.length !== count) throw wrongShape('Int32Array', count, actions)
    const { n } = space
    for (let i = 0; i < count; i++) {
      if (actions[i]! >>> 0 >= n) throw noSuchAction(actions[i]!, i, n)
    }
    return
  }
  const length = count * sizeOf(space)
  if (!(actions instanceof Float32Array) || actions.length !== length) throw wrongShape('Float32Array', length, actions)
  for (let i = 0; i < length; i++) {
    const value = actions[i]!
    if (value - value !== 0)
      throw new GrapevineError('action', 'local', `Element ${i} of the actions is ${value}, not a finite number; check what chose it.`, {
        element: i,
        action: value,
      })
  }
  if (space.kind !== 'composite') return
  const width = sizeOf(space)
  for (let row = 0; row < count; row++) {
    for (const [k, n] of space.choices.entries()) {
      const choice = actions[row * width + k]!
      if (choice >>> 0 !== choice || choice >= n) throw noSuchAction(choice, row, n)
    }
  }
}

export function wrongShape(type: string, length: number, actions: Int32Array | Float32Array): GrapevineError {
  return new GrapevineError(
    'shape',
    'local',
    `A step wants its actions as ${type} of length ${length}, but got ${actions.constructor.name} of length ${actions.length}.`,
    { expected: length, got: actions.length },
  )
}

/** A clause that says why `observation` is not in `space`, or null if it is. */
export function whyOutside(space: BoxSpace, observation: Float32Array): string | null {
  const size = sizeOf(space)
  if (observation.length !== size) return `it has ${observation.length} numbers where the space has ${size}`
  const isPadding = paddingIn(space, observation)
  for (let i = 0; i < size; i++) {
    const value = observation[i]!
    if (!Number.isFinite(value)) return `element ${i} is ${value}`
    if ((value < space.low[i]! || value > space.high[i]!) && !isPadding(i))
      return `element ${i} is ${value}, outside ${space.low[i]} to ${space.high[i]}`
  }
  return null
}

/**
 * Returns a function that says whether an element of `observation` is only the padding of a Sequence. Padding is zero, and need not lie
 * within the space's bounds.
 */
export function paddingIn(space: BoxSpace, observation: Float32Array): (element: number) => boolean {
  const ranges = spansOf(space).flatMap(({ from, size, rows }) =>
    rows?.isSequence ? { from: from + presentRows(observation, from, rows) * strideOf(rows), to: from + size } : [],
  )
  return (element) => ranges.some(({ from, to }) => element >= from && element < to)
}

/**
 * The range from which random values of a continuous action are drawn. An infinite bound is replaced so that the range is at least 2 wide;
 * an unbounded dimension is sampled from [-1, 1].
 */
export function sampledRange({ low, high }: Pick<BoxSpace, 'low' | 'high'>, element: number): readonly [low: number, high: number] {
  const [least, most] = [low[element]!, high[element]!]
  return [Number.isFinite(least) ? least : Math.min(most, 1) - 2, Number.isFinite(most) ? most : Math.max(least, -1) + 2]
}

/** A uniformly random action among those that `mask` allows. */
export function sampleAction(space: Space, random: Pick<Random, 'uniform'>, mask?: Uint8Array): number | Float32Array {
  if (space.kind === 'discrete') return sampleChoice(space.n, random, mask)
  const numbers = space.low.map((_, i) => {
    const [low, high] = sampledRange(space, i)
    return low + (high - low) * random.uniform()
  })
  if (space.kind === 'box') return numbers
  let at = 0
  const choices = space.choices.map((n) => {
    at += n
    return sampleChoice(n, random, mask?.subarray(at - n, at))
  })
  return Float32Array.of(...choices, ...numbers)
}

function sampleChoice(n: number, random: Pick<Random, 'uniform'>, mask?: Uint8Array): number {
  if (mask === undefined) return Math.floor(random.uniform() * n)
  const allowed = [...mask.keys()].filter((choice) => mask[choice] === 1)
  return allowed[Math.floor(random.uniform() * allowed.length)]!
}

/** Samples one random action for every agent of an environment. `actionMask` comes from the environment's last info. */
export function randomActions(
  { actionSpace, agents = 1 }: Pick<Environment, 'actionSpace' | 'agents'>,
  actionMask: unknown,
  random: Random,
): number | Float32Array {
  const mask = actionMask instanceof Uint8Array ? actionMask : undefined
  if (agents === 1) return sampleAction(actionSpace, random, mask)
  const size = choicesOf(actionSpace)
  const rows = Array.from({ length: agents }, (_, i) => sampleAction(actionSpace, random, mask?.subarray(i * size, (i + 1) * size)))
  return Float32Array.from(rows.flatMap((row) => (typeof row === 'number' ? [row] : [...row])))
}

/** The error for a step outside an episode. `never` is true if the environment has not been reset yet. */
export function episodeOver(never: boolean): GrapevineError {
  return new GrapevineError(
    'episode_over',
    'local',
    never
      ? 'An environment was stepped before its first reset; call reset first.'
      : 'An environment was stepped after its episode ended; call reset first.',
  )
}
