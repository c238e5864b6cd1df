/**
 * Encodes a step's info for `compute_reward` as one line of JSON. Only the environment's side decodes it: this file for JavaScript
 * environments, and grapevine_bridge/goals.py for Python ones. The empty string stands for a step without an info.
 */
import type { StepResult } from '../../contract/types.ts'

/**
 * The largest encoded info of one step, in bytes: about a hundred numbers. Entries that do not fit are dropped. Must equal INFO_BYTES in
 * the bridge's goals.py.
 */
export const MAX_GOAL_INFO_BYTES = 2_048

const ENCODER = new TextEncoder()
const DECODER = new TextDecoder()

/** Encodes the entries that JSON can represent, smallest first, until the size limit is reached. Typed arrays become lists. */
export function encodeGoalInfo(info: StepResult['info']): string {
  const entries = Object.entries(info).flatMap(([key, value]) => {
    const text = jsonOf(value)
    return text === undefined ? [] : [`${JSON.stringify(key)}:${text}`]
  })
  let room = MAX_GOAL_INFO_BYTES - 1
  const kept = entries
    .sort((one, other) => one.length - other.length)
    .filter((entry) => {
      room -= ENCODER.encode(entry).length + 1
      return room >= 0
    })
  return kept.length === 0 ? '' : `{${kept.join()}}`
}

function jsonOf(value: unknown): string | undefined {
  if (((value as Partial<ArrayLike<unknown>> | null)?.length ?? 0) > MAX_GOAL_INFO_BYTES) return undefined
  try {
    return JSON.stringify(value, (_, part) => (ArrayBuffer.isView(part) ? Array.from(part as Float32Array) : part))
  } catch {
    // The value is circular, or holds a bigint.
    return undefined
  }
}

export function decodeGoalInfo(bytes: Uint8Array | undefined): StepResult['info'] {
  return bytes === undefined || bytes.length === 0 ? {} : JSON.parse(DECODER.decode(bytes.slice()))
}

/** Writes an encoded info to `table`, which has MAX_GOAL_INFO_BYTES for each environment (`row`). A zero byte ends a shorter info. */
export function writeGoalInfo(table: Uint8Array, row: number, text: string): void {
  const bytes = ENCODER.encode(text)
  table.set(bytes, row * MAX_GOAL_INFO_BYTES)
  if (bytes.length < MAX_GOAL_INFO_BYTES) table[row * MAX_GOAL_INFO_BYTES + bytes.length] = 0
}

/** Returns a view of the encoded info that `writeGoalInfo` wrote for `row`. */
export function readGoalInfo(table: Uint8Array, row: number): Uint8Array {
  const room = table.subarray(row * MAX_GOAL_INFO_BYTES, (row + 1) * MAX_GOAL_INFO_BYTES)
  const end = room.indexOf(0)
  return end < 0 ? room : room.subarray(0, end)
}
