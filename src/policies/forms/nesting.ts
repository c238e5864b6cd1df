/**
 * Decides from a value's nesting whether it is a flat array, an observation structured like the environment's space, or neither. The
 * numbers in the value are not checked.
 */
import { isList, isScalar } from '../../envs/contract/values.ts'
import type { StoredSpace } from '../../ports/policy.ts'
import { product } from '../../util/shapes.ts'
import { shapeOf } from './restored-spaces.ts'

/** Whether `value` is an array or array-like object with `width` elements that are not nested. */
export function isFlat(value: unknown, width: number): value is ArrayLike<number> {
  return isObject(value) && Reflect.get(value, 'length') === width && 0 in value && !isObject(value[0])
}

/** Whether `value` is nested like one observation of `space`. A Box may also be flattened from any of its axes on. */
export function isNestedLike(space: StoredSpace, value: unknown): boolean {
  switch (space.kind) {
    case 'Dict':
      return isObject(value) && !isList(value)
    case 'Tuple':
      return isList(value) && value.length === space.parts.length && space.parts.every((part, i) => isNestedLike(part, value[i]))
    case 'Sequence':
      return isList(value) && (value.length === 0 || isNestedLike(space.parts[0]!, value[0]))
    case 'Discrete':
      return isScalar(value)
    default:
      return hasShape(value, shapeOf(space))
  }
}

function hasShape(value: unknown, shape: readonly number[]): boolean {
  if (!isList(value)) return isScalar(value) && product(shape) === 1
  if (!isObject(value[0])) return value.length === product(shape)
  return shape.length > 1 && value.length === shape[0] && hasShape(value[0], shape.slice(1))
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}
