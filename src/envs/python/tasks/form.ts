/** What Python says about an environment (a task): its spaces, limits and other facts. Validates that, and converts its spaces. */

import type { Offsets } from '../../../ports/files.ts'
import type { Goals } from '../../../ports/goals.ts'
import type { StepCost } from '../../../ports/machine.ts'
import type { Role, StoredSpaces } from '../../../ports/policy.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { product } from '../../../util/shapes.ts'
import { OBSERVATION_NUMBERS_MAX } from '../../contract/limits.ts'
import { type CallTimes, stepCostOf } from '../../contract/step-cost.ts'
import type { BoxSpace, ObservationPart, OwnVector, Space } from '../../contract/types.ts'
import type { UsedFiles } from '../../contract/used-files.ts'

/** The part of a description that a worker process repeats after creating its environments, so that the two can be compared. */
export interface Form {
  readonly observation: {
    /** The element type in which observations are transferred. */
    readonly type: 'u8' | 'f32'
    /**
     * The shape of an observation that is a single three-dimensional array and not an image. Otherwise null, and `parts` gives the shape.
     */
    readonly shape: readonly number[] | null
    readonly parts: readonly (ObservationPart & Bounds)[]
  }
  readonly action:
    | { readonly kind: 'discrete'; readonly n: number }
    | ({ readonly kind: 'box'; readonly size: number } & Bounds)
    | ({ readonly kind: 'composite'; readonly choices: readonly number[]; readonly size: number } & Bounds)
  /** Where Python finds the action mask. With `padding`, the mask only restricts each agent to its own actions. Null means no masks. */
  readonly mask: 'info' | 'observation' | 'method' | 'padding' | null
  /** The number of rows per environment. */
  readonly agents: number
  /**
   * Set if a single agent needs the per-agent flags (`TeamRows`) that otherwise only several agents have. There are two cases. In a game
   * with lives, a lost life ends the agent's episode while that of the environment goes on. In a vector environment that cannot reset
   * single rows, a row is flagged as absent between its episodes.
   */
  readonly lives?: true
  /** Set for a turn-based game. */
  readonly players?: 2
  /** Set if the agents' own spaces differ. */
  readonly roles?: readonly Role[]
}

/** Whether a row's episode may end before its environment's episode does. Such a vector environment has `TeamRows`. */
export function isTeam({ agents, lives }: Form): boolean {
  return agents > 1 || lives === true
}

export interface Description extends Form {
  readonly threshold: number | null
  readonly maxEpisodeSteps: number | null
  readonly wrapperLimit?: number | null
  /** The id under which the environment is registered in Python, or null if it is not registered. */
  readonly id: string | null
  /** A text that identifies the current version of the Python module that registers a custom environment. */
  readonly release: string | null
  /** The environment's local files, or null if it is an installed package. */
  readonly files?: UsedFiles | null
  /** The arguments that may name files which the environment writes. */
  readonly outputs?: readonly string[]
  /** The installed Python modules that the environment imports. */
  readonly packages?: readonly string[]
  readonly spaces?: readonly StoredSpaces[] | null
  /** As in `EnvironmentSpec`. */
  readonly firstOffsets?: Offsets
  /** For an environment that may not be rehearsed: its first flat observation, as float32 in zlib's format and in base64. */
  readonly firstObservation?: string
  readonly actionNames: readonly string[] | null
  /** The durations of the environment's calls on this machine. Null if timing failed, and absent if it was not attempted. */
  readonly times?: CallTimes | null
  /** The names of the scripted opponents that a game provides, if any. */
  readonly opponents?: readonly string[]
  /**
   * True for a PettingZoo environment whose agents take turns although its metadata declares simultaneous moves, and which is not suitable
   * for self-play.
   */
  readonly hidesTurns?: true
  readonly goals?: Goals
  readonly vector?: OwnVector
  /** Whether the environment can render images. */
  readonly draws: boolean
  /**
   * The wrappers inside the environment that keep running statistics, such as NormalizeObservation. Grapevine cannot save those statistics.
   */
  readonly unsaved?: readonly { readonly name: string; readonly of: 'observations' | 'rewards' }[]
}

interface Bounds {
  readonly low: Bound
  readonly high: Bound
}

/** One bound for all elements, or one per element (of a row, in a Sequence). Infinite bounds are the strings "Infinity" and "-Infinity". */
type Bound = number | string | readonly (number | string)[]

/** The cost of a step, or null if the task was not timed or timing failed. */
export function measuredCost({ times, maxEpisodeSteps }: Description): StepCost | null {
  return times ? stepCostOf(times, maxEpisodeSteps, process.platform) : null
}

export function observationSpaceOf({ observation: { shape: native, parts }, roles }: Form): BoxSpace {
  const [first, ...others] = parts
  const bounds = { low: joined(parts, 'low'), high: joined(parts, 'high') }
  if (others.length === 0 && first!.kind === 'vector' && !first!.isSequence)
    return { kind: 'box', shape: native ?? first!.shape, ...bounds, ...(native === null && first!.axes && { axes: first!.axes }) }
  const shape = others.length === 0 ? first!.shape : [bounds.low.length]
  return { kind: 'box', shape, ...bounds, parts: parts.map(({ low: _, high: __, ...part }) => part), ...(roles && { roles }) }
}

export function actionSpaceOf({ action }: Form): Space {
  const order = 'ordered' in action && Array.isArray(action.ordered) && { ordered: action.ordered }
  if (action.kind === 'discrete') return { kind: 'discrete', n: action.n, ...order }
  const sized = [{ ...action, shape: [action.size] }]
  const bounds = { low: joined(sized, 'low'), high: joined(sized, 'high') }
  return action.kind === 'box'
    ? { kind: 'box', shape: [action.size], ...bounds }
    : { kind: 'composite', choices: action.choices, ...bounds, ...order }
}

function joined(parts: readonly (Bounds & { readonly shape: readonly number[] })[], side: 'low' | 'high'): Float32Array {
  const all = new Float32Array(parts.reduce((sum, { shape }) => sum + product(shape), 0))
  let at = 0
  for (const { shape, [side]: bound } of parts) {
    const end = at + product(shape)
    const each = [bound].flat().map(Number)
    if (each.length === 1) all.fill(each[0]!, at, end)
    else for (let from = at; from < end; from += each.length) all.set(each, from)
    at = end
  }
  return all
}

/** Validates `value` as a description, including all its sizes. Throws `environment_failed`. */
export function readDescription(id: string, value: unknown): Description {
  const description = value as Description
  const parts = description?.observation?.parts
  const action = description?.action
  const limit = (steps: unknown) => steps === null || isCount(steps, Number.MAX_SAFE_INTEGER)
  const sound =
    Array.isArray(parts) &&
    parts.length > 0 &&
    parts.every(isBox) &&
    parts.reduce((sum, { shape }) => sum + product(shape), 0) <= OBSERVATION_NUMBERS_MAX &&
    ['u8', 'f32'].includes(description.observation.type) &&
    (action?.kind === 'discrete' ? isCount(action.n, 2 ** 31 - 1) : isNumbers(action)) &&
    isCount(description.agents, AGENTS_MAX) &&
    (description.threshold === null || Number.isFinite(description.threshold)) &&
    limit(description.maxEpisodeSteps)
  if (sound) return description
  throw new GrapevineError('environment_failed', 'local', `Python described ${id} in a way that makes no sense: ${shown(value)}.`, { id })
}

/** The most agents in one environment. A larger count indicates a faulty description. */
const AGENTS_MAX = 10_000

function isNumbers(action: Description['action'] | undefined): boolean {
  if (action?.kind !== 'box' && action?.kind !== 'composite') return false
  const choices = action.kind === 'box' || (action.choices.length > 0 && action.choices.every((n) => isCount(n, 2 ** 31 - 1)))
  return choices && ((action.kind === 'composite' && action.size === 0) || isBox({ ...action, shape: [action.size] }))
}

function isBox(value: unknown): boolean {
  const { shape, low, high, isSequence, axes } = (value ?? {}) as Partial<ObservationPart & Bounds>
  if (!Array.isArray(shape) || shape.length === 0 || !shape.every((length) => isCount(length, OBSERVATION_NUMBERS_MAX))) return false
  const size = product(shape)
  const isBound = (bound: Bound | undefined) =>
    bound !== undefined &&
    (typeof bound === 'object' ? bound.length === (isSequence ? axes?.[1] : size) : true) &&
    [bound].flat().every((element) => !Number.isNaN(Number(element)))
  return size <= OBSERVATION_NUMBERS_MAX && isBound(low) && isBound(high)
}

function isCount(value: unknown, most: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= most
}

function shown(value: unknown): string {
  return JSON.stringify(value).slice(0, 200)
}
