/**
 * A codec compresses model parameters for sending. This file has the codecs' names, as used in a run's shared settings (the manifest), and
 * their numbers, as used in the headers of parameter messages (frames). The codecs are implemented in average/codecs.ts.
 *
 * A name says which coordinates of the parameter vector are sent, and in which number format. `f32`, `f16` and `int8` send all coordinates.
 * `subset:0.1:int8` sends a different random tenth in each round. `fragment:8:f16` sends one contiguous eighth after another. The format
 * defaults to f32.
 */
import { MAX_FRAGMENTS, MIN_SUBSET_FRACTION } from './limits.ts'

const FORMATS = ['f32', 'f16', 'int8'] as const

/** The number format of the values in a payload. */
export type FormatName = (typeof FORMATS)[number]

/** A name's index is its number on the wire, so only append to this list. */
const NAMES = ['f32', 'f16', 'int8', 'subset:f32', 'subset:f16', 'subset:int8', 'fragment:f32', 'fragment:f16', 'fragment:int8'] as const

/** A codec as a frame header identifies it. The subset fraction or the number of fragments comes from the manifest. */
export type CodecName = (typeof NAMES)[number]

export interface CodecChoice {
  /** The canonical spelling of the codec's name, as stored in a manifest. */
  readonly name: string
  readonly id: CodecName
  readonly format: FormatName
  readonly coordinates:
    | { readonly kind: 'all' }
    | { readonly kind: 'subset'; readonly fraction: number }
    | { readonly kind: 'fragment'; readonly fragments: number }
}

export function codecNumber(name: CodecName): number {
  return NAMES.indexOf(name)
}

/** Returns undefined if this version has no codec with that number. */
export function codecName(number: number): CodecName | undefined {
  return NAMES[number]
}

/** The accepted forms of a codec name, for error messages. */
export const CODEC_FORMS: readonly string[] = [...FORMATS, 'subset:FRACTION[:FORMAT]', 'fragment:COUNT[:FORMAT]']

/** Parses a codec name. Returns null if this version has no such codec. */
export function readCodecName(text: string): CodecChoice | null {
  const whole = FORMATS.find((format) => format === text)
  if (whole !== undefined) return { name: whole, id: whole, format: whole, coordinates: { kind: 'all' } }
  const [, kind, amount, named = 'f32'] = /^(subset|fragment):([0-9.]{1,12})(?::([a-z0-9]+))?$/.exec(text) ?? []
  const format = FORMATS.find((each) => each === named)
  if (kind === undefined || format === undefined) return null
  const number = Number(amount)
  const suffix = format === 'f32' ? '' : `:${format}`
  if (kind === 'subset') {
    if (!(number >= MIN_SUBSET_FRACTION && number < 1)) return null
    return { name: `subset:${number}${suffix}`, id: `subset:${format}`, format, coordinates: { kind, fraction: number } }
  }
  if (!(Number.isSafeInteger(number) && number >= 2 && number <= MAX_FRAGMENTS)) return null
  return { name: `fragment:${number}${suffix}`, id: `fragment:${format}`, format, coordinates: { kind: 'fragment', fragments: number } }
}
