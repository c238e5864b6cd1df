/**
 * Encodes and averages optimiser moments, which follow the parameters in a frame's payload. Moments are always float32, whatever the
 * parameters' codec. The second moment spans many orders of magnitude and the optimiser divides by its square root, so small values need
 * full relative precision: int8 would round them to 0, and so would half precision below 3e-8. If a codec sends only some coordinates, the
 * moments of the same coordinates are sent.
 *
 * Layout: the optimiser's step count (float64, little-endian), then the sent values of each moment in turn.
 */
import type { MomentKind, Moments } from '../ports/replica.ts'
import { allocateFloats } from '../util/memory.ts'
import { requireLength } from '../util/shapes.ts'

const STEPS_BYTES = 8

/** The part of `Codec` (codecs.ts) that encodes one vector. */
interface VectorCodec {
  bytesFor(count: number): number
  encode(values: Float32Array, into: Uint8Array, draw?: number): void
  decode(bytes: Uint8Array, into: Float32Array, draw?: number): void
  coordinates(count: number, draw?: number): Uint32Array | null
}

export interface MomentCodec {
  readonly kinds: readonly MomentKind[]
  /** The exact encoded size of the moments of a model with `count` parameters, in bytes. */
  bytesFor(count: number): number
  /** Encodes `moments.values` [kinds.length * count] into `into` [bytesFor(count)]. `draw` selects the coordinates. */
  encode(moments: Moments, into: Uint8Array, draw?: number): void
  /**
   * Decodes `bytes` [bytesFor(count)], using the draw that they were encoded with. Coordinates that were not sent are 0. Returns null if
   * the step count is invalid, a value is not finite, or a second moment is negative.
   */
  decode(bytes: Uint8Array, count: number, draw?: number): Moments | null
  /** The indices of the sent coordinates, or null for all. The next call may overwrite the array. */
  coordinates(count: number, draw?: number): Uint32Array | null
}

/** `exact` must be a float32 codec that selects the same coordinates as the parameters' codec. */
export function momentCodec(kinds: readonly MomentKind[], exact: VectorCodec): MomentCodec {
  const bytesFor = (count: number) => STEPS_BYTES + kinds.length * exact.bytesFor(count)
  return {
    kinds,
    bytesFor,
    coordinates: exact.coordinates,
    encode({ steps, values }, into, draw) {
      const count = values.length / kinds.length
      requireLength('moments', into, bytesFor(count))
      view(into).setFloat64(0, steps, true)
      for (const i of kinds.keys()) exact.encode(vector(values, i, count), part(into, i, exact.bytesFor(count)), draw)
    },
    decode(bytes, count, draw) {
      requireLength('moments', bytes, bytesFor(count))
      const steps = view(bytes).getFloat64(0, true)
      if (!Number.isSafeInteger(steps) || steps < 0) return null
      const values = allocateFloats(kinds.length * count)
      for (const [i, kind] of kinds.entries()) {
        const decoded = vector(values, i, count)
        exact.decode(part(bytes, i, exact.bytesFor(count)), decoded, draw)
        if (!decoded.every((value) => Number.isFinite(value) && (kind === 'mean' || value >= 0))) return null
      }
      return { steps, values }
    },
  }
}

/** Another peer's optimiser moments in an averaging step. */
export interface MixedMoments extends Moments {
  /** Selects the coordinates that were sent. */
  readonly draw: number
  /** The weight that the sender's parameters have in the averaging step. */
  readonly weight: number
}

/**
 * Returns the change to this peer's moments, sum_j w_j (theirs_j - own), over the coordinates that each peer j sent. The result has the
 * length of `own`. Each moment's difference is clipped to `reach` times the norm of this peer's moment; Infinity disables clipping.
 */
export function averagedMoments(codec: MomentCodec, own: Float32Array, others: readonly MixedMoments[], reach: number): Float32Array {
  const delta = allocateFloats(own.length)
  const count = own.length / codec.kinds.length
  for (const { values, draw, weight } of others) {
    const chosen = codec.coordinates(count, draw)
    for (const i of codec.kinds.keys()) {
      const theirs = vector(values, i, count)
      const mine = vector(own, i, count)
      add(vector(delta, i, count), theirs, mine, chosen, weight * shortened(theirs, mine, chosen, reach))
    }
  }
  return delta
}

/** into += weight (theirs - mine) at the `chosen` indices, or at all indices if `chosen` is null. */
function add(into: Float32Array, theirs: Float32Array, mine: Float32Array, chosen: Uint32Array | null, weight: number): void {
  const length = chosen?.length ?? mine.length
  for (let at = 0; at < length; at++) {
    const i = chosen === null ? at : chosen[at]!
    into[i]! += weight * (theirs[i]! - mine[i]!)
  }
}

/**
 * The clip factor, at most 1, that limits the norm of theirs - mine to `reach` times the norm of `mine`. Both norms cover only the `chosen`
 * indices.
 */
function shortened(theirs: Float32Array, mine: Float32Array, chosen: Uint32Array | null, reach: number): number {
  if (reach === Number.POSITIVE_INFINITY) return 1
  let difference = 0
  let norm = 0
  const length = chosen?.length ?? mine.length
  for (let at = 0; at < length; at++) {
    const i = chosen === null ? at : chosen[at]!
    const d = theirs[i]! - mine[i]!
    difference += d * d
    norm += mine[i]! * mine[i]!
  }
  return difference <= reach * reach * norm ? 1 : reach * Math.sqrt(norm / difference)
}

function vector(values: Float32Array, i: number, count: number): Float32Array {
  return values.subarray(i * count, (i + 1) * count)
}

/** The bytes of moment `i` in a payload in which each moment takes `length` bytes. */
function part(bytes: Uint8Array, i: number, length: number): Uint8Array {
  return bytes.subarray(STEPS_BYTES + i * length, STEPS_BYTES + (i + 1) * length)
}

function view({ buffer, byteOffset }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, STEPS_BYTES)
}
