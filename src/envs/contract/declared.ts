/**
 * The spaces that users declare: Gymnasium's spaces in TypeScript. A nested space is flattened into leaves, each discrete, a box or a
 * sequence.
 * An invalid space throws the GrapevineError `space`, whose message names the faulty part.
 */
import { GrapevineError } from '../../util/errors.ts'
import { OBSERVATION_NUMBERS_MAX } from './limits.ts'
import type { Picture } from './picture.ts'
import type { CompositeSpace, ResetOptions } from './types.ts'
import { isList } from './values.ts'

/** One bound for all elements, or one for each, row-major. */
type Bounds = number | ArrayLike<number>

export type DeclaredSpace =
  /** One of `n` integers, beginning at `start` (default 0). */
  | { readonly kind: 'discrete'; readonly n: number; readonly start?: number }
  /** An array of discrete values. `n` has the number of options at each position. */
  | { readonly kind: 'multiDiscrete'; readonly n: ArrayLike<number>; readonly start?: ArrayLike<number> }
  /** `n` zeros and ones. */
  | { readonly kind: 'multiBinary'; readonly n: number }
  /** An array of numbers with any shape. `picture` says whether it is an image; by default that is inferred from the shape and bounds. */
  | { readonly kind: 'box'; readonly shape: readonly number[]; readonly low: Bounds; readonly high: Bounds; readonly picture?: boolean }
  /** An object of spaces. */
  | { readonly kind: 'dict'; readonly spaces: Readonly<Record<string, DeclaredSpace>> }
  /** An array of spaces. */
  | { readonly kind: 'tuple'; readonly spaces: readonly DeclaredSpace[] }
  /** For observations only: an array of any number of rows, each a value of `space`, which may hold no image and no further sequence. */
  | { readonly kind: 'sequence'; readonly space: DeclaredSpace }
  /** For actions only: the flat form that learners use. `step` receives the flat row unchanged. */
  | CompositeSpace

/**
 * The interface of a custom environment: like `Environment`, but with any declared spaces.
 *
 * With `agents` above 1, several agents share one policy. Actions, observations, rewards and action masks are then lists with one entry per
 * agent. An agent whose observation is null has not entered yet, or has left.
 *
 * With `players: 2`, the environment is a turn-based game. `info.player` says who moves next, and a reward is either that of the player who
 * moved or a list with one per player.
 */
export interface OwnEnvironment {
  /** With several agents, each of the two spaces may be a list with one space per agent. */
  readonly observationSpace: DeclaredSpace | readonly DeclaredSpace[]
  readonly actionSpace: DeclaredSpace | readonly DeclaredSpace[]
  readonly agents?: number
  readonly players?: number
  reset(options: ResetOptions): { readonly observation: unknown; readonly info?: Readonly<Record<string, unknown>> }
  step(action: never): {
    readonly observation: unknown
    readonly reward: number | readonly number[]
    /** One flag per agent, or one flag for all. The episode is over when it is over for every agent. */
    readonly terminated: boolean | readonly boolean[]
    readonly truncated: boolean | readonly boolean[]
    readonly info?: Readonly<Record<string, unknown>>
  }
  /** Returns the current action mask. Called only if neither `info` nor the observation has an `actionMask`. */
  actionMasks?(): unknown
  /**
   * For hindsight replay: the reward of a step that ends in `achievedGoal`. Each goal is a flat array, or a number if its space is
   * discrete. `info` is a copy of that step's info.
   */
  computeReward?(achievedGoal: never, desiredGoal: never, info: never): number
  /**
   * For hindsight replay: whether a step that ends in `achievedGoal` terminates the episode. If absent, this is inferred from the rewards.
   */
  computeTerminated?(achievedGoal: never, desiredGoal: never, info: never): boolean
  saveState?(): Uint8Array
  restoreState?(bytes: Uint8Array): void
  render?(): Picture
  close?(): void
}

type Awaitable<Result> = Result | PromiseLike<Result>

/** A custom environment whose `reset`, `step` and `close` may return promises. The calls of its instances are awaited concurrently. */
export interface AsyncEnvironment extends Omit<OwnEnvironment, 'reset' | 'step' | 'close'> {
  reset(options: ResetOptions): Awaitable<ReturnType<OwnEnvironment['reset']>>
  step(action: never): Awaitable<ReturnType<OwnEnvironment['step']>>
  close?(): unknown
}

/**
 * What the library accepts as an environment. The spaces are checked at run time instead of by their types, because TypeScript widens
 * `kind: 'box'` to a string in a class's field.
 */
export interface AnyEnvironment extends Omit<AsyncEnvironment, 'observationSpace' | 'actionSpace' | 'reset' | 'step'> {
  readonly observationSpace: AsyncEnvironment['observationSpace'] | object
  readonly actionSpace: AsyncEnvironment['actionSpace'] | object
  reset(options: ResetOptions): unknown
  step(action: never): unknown
}

/** The position of a leaf within a value of the whole space: object keys and array indices, outermost first. */
type Path = readonly (string | number)[]

export interface ChoicesLeaf {
  readonly kind: 'choices'
  readonly path: Path
  /** The number of options at each position. `starts` has the first value at each position. */
  readonly counts: readonly number[]
  readonly starts: readonly number[]
  /** `one`: a number; `several`: an array of numbers; `bits`: an array of zeros and ones. */
  readonly form: 'one' | 'several' | 'bits'
}

export interface NumbersLeaf {
  readonly kind: 'numbers'
  readonly path: Path
  readonly shape: readonly number[]
  /** The bounds per element, row-major. They are rounded inwards to float32, so any value between them lies within the declared bounds. */
  readonly low: Float32Array
  readonly high: Float32Array
  /** Whether the leaf is an image. If absent, this is inferred from the shape and bounds. */
  readonly picture?: boolean
}

interface SequenceLeaf {
  readonly kind: 'sequence'
  readonly path: Path
  /** The leaves of a row, with their paths within the row. */
  readonly row: readonly (ChoicesLeaf | NumbersLeaf)[]
}

export type Leaf = ChoicesLeaf | NumbersLeaf | SequenceLeaf

/** The leaves of `space`, in the order in which a value is flattened. `where` is the name of the space in error messages. */
export function leavesOf(space: unknown, where: string, path: Path = []): readonly Leaf[] {
  if (typeof space !== 'object' || space === null || !('kind' in space))
    throw refused(`${where} must be a space, such as ${EXAMPLES}${Array.isArray(space) ? LISTS : ''}.`)
  const declared = space as DeclaredSpace
  switch (declared.kind) {
    case 'discrete': {
      const { n, start = 0 } = declared
      return [choices(path, [n], [start], 'one', where)]
    }
    case 'multiDiscrete': {
      const { n, start = [] } = declared
      if (!isList(n)) throw refused(`${where}.n must be a list, such as [3, 3], but it is ${shown(n)}.`)
      requireWithinLimit(n.length, where, 'leave some out')
      const counts = Array.from(n)
      return [
        choices(
          path,
          counts,
          [...counts.keys()].map((i) => start[i] ?? 0),
          'several',
          where,
        ),
      ]
    }
    case 'multiBinary': {
      const { n } = declared
      if (!isCount(n)) throw refused(`${where}.n must be an integer of at least 1, but it is ${shown(n)}.`)
      requireWithinLimit(n, where, 'leave some out')
      return [choices(path, Array(n).fill(2), Array(n).fill(0), 'bits', where)]
    }
    case 'box':
      return [numbers(path, declared, where)]
    case 'sequence': {
      if (where.startsWith('actionSpace'))
        throw refused(
          `${where} is a sequence, which only observations may be; use a discrete space to choose a row, or a multiDiscrete or a box with an action for each row.`,
        )
      const leaves = leavesOf(declared.space, `${where}.space`)
      const row = leaves.filter((leaf) => leaf.kind !== 'sequence')
      if (row.length < leaves.length)
        throw refused(`${where} has a sequence within a sequence; give the inner rows as a sequence of their own, beside it in a dict.`)
      return [{ kind: 'sequence', path, row }]
    }
    case 'dict':
    case 'tuple': {
      const { spaces } = declared
      const entries = typeof spaces === 'object' && spaces !== null ? Object.entries(spaces) : []
      if (entries.length === 0) throw refused(`${where}.spaces must hold at least one space.`)
      const place = (name: string) => (declared.kind === 'tuple' ? Number(name) : name)
      return entries.flatMap(([name, inner]) => leavesOf(inner, `${where}.spaces.${name}`, [...path, place(name)]))
    }
    default:
      throw refused(
        `${where} is of the kind ${shown((declared as { kind: unknown }).kind)}, which cannot be learned from; say the same with ${KINDS}.`,
      )
  }
}

const EXAMPLES = "{ kind: 'discrete', n: 4 } or { kind: 'box', shape: [2], low: 0, high: 1 }"
const LISTS = '; a list of spaces is for an environment with agents: N, and has one for each'
const KINDS = 'discrete, multiDiscrete, multiBinary, box, dict, tuple or sequence'

/** Called before anything of that size is allocated. */
function requireWithinLimit(size: number, where: string, remedy: string): void {
  if (size > OBSERVATION_NUMBERS_MAX)
    throw refused(`${where} has ${size} numbers, over the limit of ${OBSERVATION_NUMBERS_MAX}; ${remedy}.`)
}

function choices(path: Path, counts: readonly number[], starts: readonly number[], form: ChoicesLeaf['form'], where: string): ChoicesLeaf {
  const wrong = counts.findIndex((n) => !isCount(n))
  if (counts.length === 0) throw refused(`${where}.n must not be empty.`)
  if (wrong >= 0)
    throw refused(`${where}.n must be ${form === 'one' ? 'an integer' : 'integers'} of at least 1, but it is ${shown(counts[wrong])}.`)
  const start = starts.find((value) => !Number.isInteger(value))
  if (start !== undefined) throw refused(`${where}.start must be an integer, but it is ${shown(start)}.`)
  return { kind: 'choices', path, counts, starts, form }
}

function numbers(path: Path, { shape, low, high, picture }: Extract<DeclaredSpace, { kind: 'box' }>, where: string): NumbersLeaf {
  if (!isList(shape) || !Array.from(shape).every(isCount))
    throw refused(`${where}.shape must be a list of integers of at least 1, but it is ${shown(shape)}.`)
  const size = Array.from(shape).reduce((product, length) => product * length, 1)
  requireWithinLimit(size, where, 'make it smaller, as by taking every other pixel')
  const bounds = (name: string, given: unknown, inwards: 1 | -1): Float32Array => {
    if (typeof given !== 'number' && !(isList(given) && given.length === size))
      throw refused(
        `${where}.${name} must be a number, or a list of ${size}, but it is ${isList(given) ? `a list of ${given.length}` : shown(given)}.`,
      )
    if (given instanceof Float32Array) return given
    if (typeof given === 'number') return new Float32Array(size).fill(roundedInwards(given, inwards))
    return Float32Array.from({ length: size }, (_, i) => roundedInwards(given[i] as number, inwards))
  }
  const lowest = bounds('low', low, 1)
  const highest = bounds('high', high, -1)
  const wrong = lowest.findIndex((value, i) => !(value <= highest[i]!))
  if (wrong >= 0) throw refused(`${where} has no values at element ${wrong}: low is ${lowest[wrong]}, high is ${highest[wrong]}.`)
  return { kind: 'numbers', path, shape: [...shape], low: lowest, high: highest, ...(picture === undefined ? {} : { picture }) }
}

/**
 * The nearest float32 that is not below (`direction` 1) or not above (-1) `value`. Plain rounding could widen the bounds: the float32
 * nearest to 0.1 is larger than 0.1.
 */
function roundedInwards(value: number, direction: 1 | -1): number {
  const near = Math.fround(value)
  if (near === value || Number.isNaN(value) || (near - value) * direction > 0) return near
  const bits = new Int32Array(Float32Array.of(near).buffer)
  if (near === 0) bits[0] = direction > 0 ? 1 : SMALLEST_NEGATIVE_BITS
  else bits[0]! += Math.sign(near) * direction
  return new Float32Array(bits.buffer)[0]!
}

/** The bit pattern, as an int32, of the negative float32 nearest to 0. */
const SMALLEST_NEGATIVE_BITS = -0x7fffffff

function isCount(value: unknown): value is number {
  return Number.isInteger(value) && (value as number) >= 1
}

function shown(value: unknown): string {
  return isList(value) ? `[${Array.from(value).join(', ')}]` : typeof value === 'object' && value !== null ? 'an object' : String(value)
}

export function refused(message: string): GrapevineError {
  return new GrapevineError('space', 'local', message)
}
