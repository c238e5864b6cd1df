/**
 * The shared memory through which the learner thread calls an all-reduce. The learner writes its contribution, and the main thread
 * overwrites it with the total, which has the same lengths. The threads take turns, so neither reads while the other writes.
 */
import type { Part } from '../../../ports/group.ts'

/**
 * The size of the buffer's header, which is three float64: the weight, the number of sums and the number of values. The sums (float64) and
 * the values (float32) follow the header.
 */
const HEAD_BYTES = 24

/** Writes `part` into `buffer`, or into a new buffer if it does not fit. Returns the buffer that holds it. */
export function writePart({ weight, sums, values }: Part, buffer: SharedArrayBuffer | null): SharedArrayBuffer {
  const bytes = HEAD_BYTES + sums.byteLength + values.byteLength
  const into = buffer !== null && buffer.byteLength >= bytes ? buffer : new SharedArrayBuffer(bytes)
  new Float64Array(into, 0, HEAD_BYTES / 8).set([weight, sums.length, values.length])
  new Float64Array(into, HEAD_BYTES, sums.length).set(sums)
  new Float32Array(into, HEAD_BYTES + sums.byteLength, values.length).set(values)
  return into
}

/** Reads the contribution or total in `buffer`. The result's `values` are a view of `buffer`, and are valid until the next write. */
export function readPart(buffer: SharedArrayBuffer): Part {
  const [weight = 0, sumCount, valueCount] = new Float64Array(buffer, 0, HEAD_BYTES / 8)
  const sums = new Float64Array(buffer, HEAD_BYTES, sumCount).slice()
  return { weight, sums, values: new Float32Array(buffer, HEAD_BYTES + sums.byteLength, valueCount) }
}
