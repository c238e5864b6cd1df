/**
 * Codecs turn parameters into the payload of a parameter frame and back. Every peer, including the sender, treats a payload as the
 * quantised vector Q(x) = decode(encode(x)).
 * Averaging strategies use the difference Q(theirs) - Q(mine), so that quantisation errors cancel in the swarm's mean. Some codecs send
 * only a subset of the coordinates, selected by a number called the draw; both sides of a difference use the same draw. The other
 * coordinates decode to 0, so their difference is 0 and averaging leaves them unchanged.
 *
 * Encoding and decoding both check lengths, and throw `shape` (fault local). A non-finite value decodes to a non-finite value, which the
 * receiver then rejects.
 */
import type { MomentKind } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { sumOf } from '../util/numbers.ts'
import { CODEC_FORMS, type CodecChoice, type CodecName, readCodecName } from '../wire/codec-names.ts'
import { coordinatesOf } from './coordinates.ts'
import { FORMATS } from './formats.ts'
import { type MomentCodec, momentCodec } from './moments.ts'

/** What a codec needs to know about the model and its run. */
export interface CodecModel {
  /** The run id, which seeds the choice of coordinates. */
  readonly run: string
  /** The lengths of the model's slices (tensors) in canonical order. The int8 format has one scale per slice. */
  readonly slices: readonly number[]
  /** The optimiser moments that are sent after the parameters. If absent, none are sent. */
  readonly moments?: readonly MomentKind[]
}

export interface Codec {
  /** The codec's name in a manifest. */
  readonly name: string
  /** The codec's name in a frame header. */
  readonly id: CodecName
  /** The codec for the optimiser moments that follow the parameters in a payload, or null if no moments are sent. */
  readonly moments: MomentCodec | null
  /** The exact encoded size of `count` parameters, in bytes. */
  bytesFor(count: number): number
  /** The fraction of the coordinates that one payload contains, in (0, 1]. */
  shareOf(count: number): number
  /** The ascending indices of the coordinates in a payload, or null for all. The next call of this codec may overwrite the array. */
  coordinates(count: number, draw?: number): Uint32Array | null
  /** Encodes `values` [n] into `into` [bytesFor(n)]. If the codec sends only some coordinates, `draw` selects them. */
  encode(values: Float32Array, into: Uint8Array, draw?: number): void
  /** Decodes `bytes` [bytesFor(n)] into `into` [n]. `draw` must be the one used for encoding. */
  decode(bytes: Uint8Array, into: Float32Array, draw?: number): void
  /** The largest quantisation error |Q(x) - x| of a sent coordinate, if all values are finite and at most `magnitude` in size. */
  errorBound(magnitude: number): number
}

/**
 * Returns the codec with this name. Without `model`, a whole vector is treated as one slice. Throws `unknown_codec` (fault local, because
 * the name is validated when a run is created or joined).
 */
export function codecNamed(name: string, model?: CodecModel): Codec {
  const choice = readCodecName(name)
  if (choice === null) {
    throw new GrapevineError('unknown_codec', 'local', `Codec "${name}" is not known here; choose one of ${CODEC_FORMS.join(', ')}.`, {
      name,
    })
  }
  const parameters = codecOf(choice, model)
  const kinds = model?.moments ?? []
  const moments = kinds.length === 0 ? null : momentCodec(kinds, codecOf({ ...choice, format: 'f32' }, model))
  return { ...parameters, moments }
}

/** The exact size of a frame's payload in bytes: `count` parameters, plus the optimiser moments if the codec sends them. */
export function payloadBytes(codec: Codec, count: number): number {
  return codec.bytesFor(count) + (codec.moments?.bytesFor(count) ?? 0)
}

function codecOf(choice: CodecChoice, model: CodecModel | undefined): Omit<Codec, 'moments'> {
  const format = FORMATS[choice.format]
  const coordinates = coordinatesOf(choice.coordinates, model?.run ?? '')
  const slicesOf = (count: number) => {
    if (model === undefined) return [count]
    checkLengths('parameters', sumOf(model.slices), count)
    return model.slices
  }
  const bytesFor = (count: number) => format.bytesFor(coordinates.chosen(count), slicesOf(count).length)
  return {
    name: choice.name,
    id: choice.id,
    bytesFor,
    shareOf: (count) => coordinates.chosen(count) / count,
    coordinates: (count, draw = 0) => coordinates.indices(count, draw),
    encode(values, into, draw = 0) {
      checkLengths('bytes', bytesFor(values.length), into.length)
      const slices = slicesOf(values.length)
      const indices = coordinates.indices(values.length, draw)
      if (indices === null) format.encode(values, slices, into)
      else
        format.encode(
          Float32Array.from(indices, (i) => values[i]!),
          chosenLengths(indices, slices),
          into,
        )
    },
    decode(bytes, into, draw = 0) {
      checkLengths('bytes', bytesFor(into.length), bytes.length)
      const slices = slicesOf(into.length)
      const indices = coordinates.indices(into.length, draw)
      if (indices === null) {
        format.decode(bytes, slices, into)
        return
      }
      const chosen = new Float32Array(indices.length)
      format.decode(bytes, chosenLengths(indices, slices), chosen)
      into.fill(0)
      for (let i = 0; i < chosen.length; i++) into[indices[i]!] = chosen[i]!
    },
    errorBound: format.errorBound,
  }
}

/** How many of the ascending `indices` fall into each slice. */
function chosenLengths(indices: Uint32Array, slices: readonly number[]): readonly number[] {
  let at = 0
  let end = 0
  return slices.map((length) => {
    const from = at
    end += length
    while (at < indices.length && indices[at]! < end) at++
    return at - from
  })
}

function checkLengths(what: string, expected: number, found: number): void {
  if (expected !== found)
    throw new GrapevineError('shape', 'local', `A payload has ${found} ${what} where ${expected} belong; this is a bug of ours.`)
}
