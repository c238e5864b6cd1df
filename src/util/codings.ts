/**
 * The types in which a plane (one channel of one frame of an observation) is stored and sent, and how a plane is referred to. Checkpoints
 * and messages hold both, so neither may change without a migration.
 */

/** A code of `bytes` bytes stands for the raw value `(code + lowest) / divisor`. */
export interface Coding {
  readonly name: string
  readonly bytes: 1 | 2 | 4
  readonly lowest: number
  readonly divisor: number
}

/** The codings in the order in which they are tried. The last keeps any float as it is. */
export const CODINGS: readonly Coding[] = [
  { name: 'uint8', bytes: 1, lowest: 0, divisor: 1 },
  { name: 'int8', bytes: 1, lowest: -128, divisor: 1 },
  // Environments often divide their bytes by 255 themselves.
  { name: 'unit8', bytes: 1, lowest: 0, divisor: 255 },
  { name: 'uint16', bytes: 2, lowest: 0, divisor: 1 },
  { name: 'float32', bytes: 4, lowest: 0, divisor: 1 },
]

export const FLOATS = CODINGS.length - 1

/** The bytes of a plane of `length` values. Planes are padded to whole words, so that they can be read four bytes at a time. */
export function planeBytes(length: number, valueBytes: number): number {
  return 4 * Math.ceil((length * valueBytes) / 4)
}

/** Refers to the plane `number` among those of the coding with the index `coding`. No reference is 0. */
export function referenceTo(number: number, coding: number): number {
  return (number << 3) | (coding + 1)
}

export function codingOf(reference: number): number {
  return (reference & 7) - 1
}

export function numberOf(reference: number): number {
  return reference >> 3
}
