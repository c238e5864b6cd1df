/** The numbers of a part or a state, as the body of a message. */

import { FORMATS } from '../../average/formats.ts'
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import type { GroupState } from '../../ports/group.ts'
import { MAX_HALF } from '../../wire/floats.ts'
import { encodeMessage, type Header, type Message } from '../../wire/gradients/messages.ts'

type Head<Of> = Omit<Extract<Header, { kind: Of }>, 'sums' | 'scale'>

/** Below this the factor of 16-bit values would be no float32. */
const LEAST_SCALED = 1e-30

/** `inHalves`: 16 bits a value, scaled by the largest so that none is clamped and few vanish. */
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

/** Null: it has not so many numbers, or one that is not finite. */
export function decodePayload(
  { body, scale, sums: length }: Message<'part' | 'state'>,
  sumCount: number,
  valueCount: number,
): GroupState | null {
  const format = scale === undefined ? FORMATS.f32 : FORMATS.f16
  if (length !== sumCount || body.length !== 8 * sumCount + format.bytesFor(valueCount, 1)) return null
  const view = new DataView(body.buffer, body.byteOffset)
  const sums = Float64Array.from({ length }, (_, i) => view.getFloat64(8 * i, true))
  const values = new Float32Array(valueCount)
  format.decode(body.subarray(sums.byteLength), [], values)
  if (scale !== undefined) scaled(values, scale)
  return sums.every(Number.isFinite) && arrayMaths().allFinite(values) ? { sums, values } : null
}

function scaled(values: Float32Array, factor: number): Float32Array {
  arrayMaths().scale(values, factor)
  return values
}
