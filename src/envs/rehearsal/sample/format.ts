/**
 * A run's sample as JSON, in the data folder and between peers. It is untrusted data: decoding checks its size and every type, and
 * `playAgain` checks its actions.
 */

import type { ListedFiles } from '../../../ports/files.ts'
import { parsedJson } from '../../../util/json.ts'
import { NAME_CHARACTERS_MAX } from '../../identity/files/limits.ts'
import { FIELD_NAME_MAX, SAMPLE_BYTES_MAX, SAMPLE_FRAMES_MAX } from './limits.ts'
import type { Episode, Play, Pooling } from './play.ts'
import { SUMS, type Sums } from './sums.ts'

export interface RunSample extends Play {
  /** The digests of the files in the folders that the environment lists and reads from. They are only compared, and never opened. */
  readonly listed: ListedFiles['digests']
  /** Set in the form that guests get, whose frames have no values. */
  readonly sums?: Sums | undefined
}

const FORMAT = 1

/** Returns null for a sample beyond SAMPLE_BYTES_MAX, as of an environment with a huge action. */
export function encodeSample({ episodes, pooled, listed, sums }: RunSample): Uint8Array | null {
  const bytes = new TextEncoder().encode(JSON.stringify({ format: FORMAT, episodes, pooled, listed, sums }))
  return bytes.length <= SAMPLE_BYTES_MAX ? bytes : null
}

/** Returns null for anything but a sample of this format. */
export function decodeSample(bytes: Uint8Array | null): RunSample | null {
  if (bytes === null || bytes.length > SAMPLE_BYTES_MAX) return null
  const { format, episodes, pooled, listed, sums } = Object(parsedJson(bytes))
  if (format !== FORMAT || !isList(episodes, isEpisode) || !isList(pooled, isPooling) || !isList(listed, isDigest)) return null
  if (sums !== undefined && !SUMS.every((name) => sums?.[name] === null || isNumber(sums?.[name]))) return null
  // Every episode begins with a reset, even if that reset failed. The last episode may exceed the limit by that reset.
  const calls = episodes.reduce((sum, { actions }) => sum + 1 + actions.length, 0)
  return calls <= 2 * SAMPLE_FRAMES_MAX ? { episodes, pooled, listed, ...(sums && { sums }) } : null
}

function isList<Item>(value: unknown, isItem: (item: unknown) => item is Item): value is Item[] {
  return Array.isArray(value) && value.every(isItem)
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(Math.fround(value))
}

function isName(value: unknown, most: number): value is string {
  return typeof value === 'string' && value.length <= most && !/\p{C}/u.test(value)
}

function isEpisode(value: unknown): value is Episode {
  const { seed, actions, frames } = Object(value)
  const isValues = (values: unknown) => isList(values, (one) => one === null || isNumber(one))
  const isFrame = (frame: unknown) =>
    typeof frame === 'object' &&
    frame !== null &&
    Object.entries(frame).every(([field, values]) => isName(field, FIELD_NAME_MAX) && isValues(values))
  return (
    seed === seed >>> 0 &&
    isList(actions, (step) => isList(step, isNumber)) &&
    Array.isArray(frames) &&
    frames.length <= actions.length + 1 &&
    frames.every(isFrame)
  )
}

function isPooling(value: unknown): value is Pooling {
  const { field, block, isImage } = Object(value)
  return isName(field, FIELD_NAME_MAX) && Number.isSafeInteger(block) && block >= 1 && typeof isImage === 'boolean'
}

function isDigest(value: unknown): value is [string, string] {
  return Array.isArray(value) && value.length === 2 && value.every((text) => isName(text, NAME_CHARACTERS_MAX))
}
