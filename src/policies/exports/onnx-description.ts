/** What an ONNX model says about its inputs, state and outputs. It is stored as JSON, under the metadata key `grapevine`. */
import type { ActionRow } from '../../envs/wrappers/action-row.ts'
import type { StoredSpace } from '../../ports/policy.ts'
import { numberCount } from '../forms/restored-spaces.ts'

/** ONNX's codes for the types of tensors, by their names in NumPy. */
export const DTYPES = {
  float32: 1,
  uint8: 2,
  int8: 3,
  uint16: 4,
  int16: 5,
  int32: 6,
  int64: 7,
  bool: 9,
  float16: 10,
  float64: 11,
  uint32: 12,
  uint64: 13,
} as const
export type Dtype = keyof typeof DTYPES

/** The keys of Dicts and the indices of Tuples that lead to a part, outermost first. Empty for the whole value. */
export type Key = readonly (string | number)[]

export interface Tensor {
  readonly name: string
  readonly dtype: Dtype
  /** Without the batch axis. A text names an axis of any length. */
  readonly shape: readonly (number | string)[]
}

export interface Input extends Tensor {
  /** Where the value lies in an observation. Absent if the input is not one part of it. */
  readonly key?: Key
  /** For a Sequence whose rows are Dicts or Tuples: where the value lies in each row. */
  readonly column?: Key
  /** For the flat input: what it consists of, in order. */
  readonly parts?: readonly FlatPart[]
}

/** `size` values of the flat input, from index `start` on. */
export interface FlatPart {
  /** Absent for the last actions. */
  readonly key?: Key
  /** Set if a frame is the action before a step, in this form, or zeros before an episode's first step. */
  readonly action?: ActionRow
  readonly start: number
  readonly size: number
  /** The part's last `frames` values are each flattened and reshaped to `shape`, and then joined along `axis`, oldest first. */
  readonly frames: number
  readonly shape: readonly number[]
  readonly axis: number
  /** If given, the axes are then put into this order. */
  readonly transpose?: readonly number[]
}

export interface Description {
  readonly inputs: readonly Input[]
  /** Inputs that are zeros at the start of an episode, and afterwards the output `next` of the step before. */
  readonly state: readonly (Tensor & { readonly next: string })[]
  /** The outputs that hold the action to take. `key` says where each lies in the environment's action. */
  readonly actions: readonly (Tensor & { readonly key?: Key })[]
  /** The other outputs. */
  readonly outputs: readonly Tensor[]
}

/** A space without parts, and where its value lies. */
export interface Leaf {
  readonly key: Key
  /** Set within a Sequence, which `key` then leads to: where the value lies in each row. */
  readonly column?: Key
  readonly space: Exclude<StoredSpace, { parts: unknown }>
}

/** The parts of `space` that hold any values, in the order in which they are flattened. */
export function leavesIn(space: StoredSpace, key: Key = []): readonly Leaf[] {
  if (numberCount(space) === 0) return []
  if (!('parts' in space)) return [{ key, space }]
  if (space.kind === 'Sequence') return leavesIn(space.parts[0]!).map((leaf) => ({ ...leaf, key, column: leaf.key }))
  return space.parts.flatMap((part, i) => leavesIn(part, [...key, space.kind === 'Dict' ? space.keys[i]! : i]))
}

/** The type of a leaf's values. The spaces of a TypeScript environment state none, so its boxes are float32 and its integers int64. */
export function dtypeOf(space: Leaf['space']): Dtype {
  if (space.kind === 'MultiBinary') return 'int8'
  const { dtype = space.kind === 'Box' ? 'float32' : 'int64' } = space as { readonly dtype?: string }
  // ONNX has every type that a space can have, except NumPy's long double.
  return Object.hasOwn(DTYPES, dtype) ? (dtype as Dtype) : 'float64'
}
