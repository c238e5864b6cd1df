/**
 * Encodes the running statistics of observations or rewards that follow the parameters in a message. Layout: the number of normalisers (1
 * byte), then for each the sample count (8 bytes), the number of values (4), and the mean and M2 (sum of squared deviations) as float64.
 */
import type { Normaliser } from '../ports/replica.ts'
import type { Reader, Refusal, Writer } from './binary.ts'
import { MAX_NORMALISER_VALUES, MAX_NORMALISERS } from './limits.ts'

/** The size of the normaliser section in bytes. `sizes` gives the number of values in each normaliser. */
export function normaliserBytes(sizes: readonly number[]): number {
  return sizes.reduce((sum, size) => sum + 12 + 16 * size, 1)
}

export function writeNormalisers(writer: Writer, normalisers: readonly Normaliser[]): void {
  writer.u8(normalisers.length)
  for (const { count, mean, m2 } of normalisers) {
    writer.u53(count)
    writer.u32(mean.length)
    for (const value of mean) writer.f64(value)
    for (const value of m2) writer.f64(value)
  }
}

/** Rejects too many normalisers or values, non-finite values, and a negative M2. */
export function readNormalisers(reader: Reader, refuse: Refusal): readonly Normaliser[] {
  // The second argument of `refuse` says whether to report the message as truncated.
  const length = reader.u8()
  if (length > MAX_NORMALISERS) throw refuse(`it has ${length} normalisers, over the limit of ${MAX_NORMALISERS}`, false)
  const normalisers: Normaliser[] = []
  for (let i = 0; i < length; i++) {
    const count = reader.u53()
    const values = reader.u32()
    if (values > MAX_NORMALISER_VALUES) throw refuse(`a normaliser has ${values} values, over the limit of ${MAX_NORMALISER_VALUES}`, false)
    if (16 * values > reader.remaining) throw refuse('it ends within a normaliser', false)
    const [mean, m2] = [new Float64Array(values), new Float64Array(values)]
    for (const array of [mean, m2]) for (let at = 0; at < values; at++) array[at] = reader.f64()
    if (!mean.every(Number.isFinite) || !m2.every((value) => Number.isFinite(value) && value >= 0)) {
      throw refuse('a normaliser holds values that no statistics can have', false)
    }
    normalisers.push({ count, mean, m2 })
  }
  return normalisers
}
