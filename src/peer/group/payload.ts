/**
 * Encodes and decodes the numbers in an all-reduce contribution or a group's state, as a message body.
 *
 * The body has `sums` (statistics, as float64) followed by `values` (such as a gradient). In the header, `sums` is only their count, and
 * the kind `part` is a contribution.
 */

import { FORMATS } from '../../average/formats.ts'
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import type { GroupState } from '../../ports/group.ts'
import { reuseFloats } from '../../util/memory.ts'
import { MAX_HALF } from '../../wire/floats.ts'
import { encodeMessage, type Header, type Message } from '../../wire/group/messages.ts'

type Head<Of> = Omit<Extract<Header, { kind: Of }>, 'sums' | 'scale'>

/** If the largest value is below this, float16 is not used, because the scale factor could leave the range of float32. */
const LEAST_SCALED = 1e-30

/** With `inHalves`, values are sent as float16. They are scaled by the largest magnitude, so that none is clamped and few underflow. */
export function encodePayload(head: Head<'part'> | Head<'state'>, { sums, values }: GroupState, inHalves = false): Uint8Array {
  const largest = inHalves ? arrayMaths().largest(values) : 0
  const scale = largest > LEAST_SCALED && arrayMaths().allFinite(values) ? largest / MAX_HALF : undefined
  const format = scale === undefined ? FORMATS.f32 : FORMATS.f16
  const { bytes, body } = encodeMessage({ ...head, sums: sums.length, scale }, sums.byteLength + format.bytesFor(values.length, 1))
  const view = new DataView(body.buffer, body.byteOffset)
  for (let i = 0; i < sums.length; i++) view.setFloat64(8 * i, sums[i]!, true)
  format.encode(scale === undefined ? values : scaled(values.slice(), 1 / scale), [], body.subarray(sums.byteLength))
  return bytes
}

/** Returns null if the body has the wrong number of values, or a value that is not finite. The caller may `giveBack` the values. */
export function decodePayload(
  { body, scale, sums: length }: Message<'part' | 'state'>,
  sumCount: number,
  valueCount: number,
): GroupState | null {
  const format = scale === undefined ? FORMATS.f32 : FORMATS.f16
  if (length !== sumCount || body.length !== 8 * sumCount + format.bytesFor(valueCount, 1)) return null
  const view = new DataView(body.buffer, body.byteOffset)
  const sums = new Float64Array(length)
  for (let i = 0; i < length; i++) sums[i] = view.getFloat64(8 * i, true)
  const values = reuseFloats(valueCount)
  format.decode(body.subarray(sums.byteLength), [], values)
  if (scale !== undefined) scaled(values, scale)
  return ifFinite({ sums, values })
}

export function ifFinite(numbers: GroupState): GroupState | null {
  return numbers.sums.every(Number.isFinite) && arrayMaths().allFinite(numbers.values) ? numbers : null
}

function scaled(values: Float32Array, factor: number): Float32Array {
  arrayMaths().scale(values, factor)
  return values
}
