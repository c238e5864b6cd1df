/** The sizes of arrays, and a check that an array has the length its documentation states. */
import { GrapevineError } from './errors.ts'

/** Throws GrapevineError `shape` unless `array` holds exactly `length` elements. */
export function requireLength(name: string, array: { readonly length: number }, length: number): void {
  if (array.length !== length) {
    throw new GrapevineError('shape', 'local', `The array '${name}' has ${array.length} elements where ${length} are needed.`, {
      name,
      length: array.length,
      needed: length,
    })
  }
}

export function shapeError(message: string): GrapevineError<'shape'> {
  return new GrapevineError('shape', 'local', message)
}

export function product(shape: readonly number[]): number {
  return shape.reduce((total, length) => total * length, 1)
}
