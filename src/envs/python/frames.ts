/**
 * The messages (frames) between Node and a Python child process that steps environments, byte for byte as bridge.py has them: a header of
 * four little-endian 32-bit words (magic, kind, sequence, payload length), then the payload. This module does no I/O, and rejects malformed
 * frames instead of guessing.
 */

import { product } from '../../util/shapes.ts'
import { choicesOf } from '../contract/spaces.ts'
import type { GoalRewards } from '../contract/types.ts'
import { actionSpaceOf, type Form, isTeam } from './tasks/form.ts'

const MAGIC = 0x31425647
export const HEADER_BYTES = 16

/**
 * The frame kinds. The child answers `open` with `ready`, `reset` and `step` with `rows`, `render` with `picture`, `move` with `moved`, and
 * `goals` with `rewards`. It may answer any request with `failed`, and may send any number of `notice` and `alive` frames before an answer.
 * The child answers `directStep` through the answer file (answer-file.ts).
 */
export const KIND = {
  open: 1,
  reset: 2,
  step: 3,
  render: 4,
  move: 5,
  directStep: 6,
  goals: 8,
  ready: 16,
  rows: 17,
  failed: 18,
  notice: 19,
  picture: 20,
  alive: 21,
  moved: 22,
  rewards: 25,
} as const
type Kind = (typeof KIND)[keyof typeof KIND]

/** A seed of all ones means no reseeding: the environment continues its random stream. */
const STREAM_GOES_ON = 0xffff_ffff_ffff_ffffn

export interface Header {
  readonly kind: number
  readonly sequence: number
  /** Bytes of the payload. */
  readonly length: number
}

/** Returns null if the magic number is wrong. */
export function decodeHeader(bytes: Uint8Array): Header | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES)
  if (view.getUint32(0, true) !== MAGIC) return null
  return { kind: view.getUint32(4, true), sequence: view.getUint32(8, true), length: view.getUint32(12, true) }
}

/** A frame with room for `length` bytes of payload, which the caller fills from HEADER_BYTES on. */
export function newFrame(kind: Kind, length: number): Uint8Array {
  const frame = new Uint8Array(HEADER_BYTES + length)
  const view = new DataView(frame.buffer)
  view.setUint32(0, MAGIC, true)
  view.setUint32(4, kind, true)
  view.setUint32(12, length, true)
  return frame
}

const NEWLINE = 10

/**
 * A request to compute rewards for hindsight replay. `pairs` holds an achieved and a desired goal per step, and `infos` each step's info as
 * JSON.
 */
export function goalsFrame(pairs: Float32Array, infos: readonly Uint8Array[]): Uint8Array {
  const infoBytes = infos.reduce((sum, { length }) => sum + length + 1, 0)
  const frame = newFrame(KIND.goals, 4 + pairs.byteLength + infoBytes)
  new DataView(frame.buffer).setUint32(HEADER_BYTES, infos.length, true)
  new Float32Array(frame.buffer, HEADER_BYTES + 4, pairs.length).set(pairs)
  let at = frame.length - infoBytes
  for (const info of infos) {
    frame.set(info, at)
    at += info.length
    frame[at++] = NEWLINE
  }
  return frame
}

/** The bit flags in the first byte of a `rewards` frame's payload. */
const REWARDS_FLAGS = { withTerminated: 1, failed: 2, newAttributes: 4 }

/** Decodes the rewards of `count` goal pairs. If Python failed to compute them, returns the reason as text. */
export function decodeRewards(payload: Uint8Array, count: number): GoalRewards | string {
  const flags = payload[0]!
  if (flags & REWARDS_FLAGS.failed) return new TextDecoder().decode(payload.subarray(1))
  const end = 1 + count * Float32Array.BYTES_PER_ELEMENT
  return {
    rewards: new Float32Array(payload.slice(1, end).buffer),
    terminated: flags & REWARDS_FLAGS.withTerminated ? payload.subarray(end) : null,
    ...(flags & REWARDS_FLAGS.newAttributes ? { hasNewAttributes: true } : {}),
  }
}

export function setSequence(frame: Uint8Array, sequence: number): void {
  for (let byte = 0; byte < 4; byte++) frame[8 + byte] = sequence >>> (8 * byte)
}

/** The flag of an environment that is closed and created again before it begins an episode. */
const REMAKE = 2

/** The arguments are those of a `Reset`. */
export function resetFrame(flags: Uint8Array, seeds: readonly number[] | null, options = '', remake = false): Uint8Array {
  const count = flags.length
  const text = new TextEncoder().encode(options)
  const seedsAt = HEADER_BYTES + padded(count)
  const frame = newFrame(KIND.reset, padded(count) + 8 * count + text.length)
  const view = new DataView(frame.buffer)
  frame.set(remake ? flags.map((flag) => flag * REMAKE) : flags, HEADER_BYTES)
  for (let row = 0; row < count; row++) view.setBigUint64(seedsAt + 8 * row, seeds === null ? STREAM_GOES_ON : BigInt(seeds[row]!), true)
  frame.set(text, seedsAt + 8 * count)
  return frame
}

/** A request to render one row. */
export function renderFrame(row: number): Uint8Array {
  const frame = newFrame(KIND.render, 4)
  new DataView(frame.buffer).setUint32(HEADER_BYTES, row, true)
  return frame
}

/**
 * The byte offsets within a `rows` payload, the result of a reset or step for n rows (environments or agents). In order: rewards f64[n] at
 * offset 0, terminated and truncated flags, the agents' flags, the players to move, action masks, observations, and final observations.
 */
export interface RowsLayout {
  readonly count: number
  /** The number of values in one observation. */
  readonly width: number
  readonly type: Form['observation']['type']
  /** Bytes of one observation. */
  readonly rowBytes: number
  /** The number of flags in one action mask, or 0 without masks. */
  readonly choices: number
  readonly terminatedAt: number
  readonly truncatedAt: number
  /**
   * If agents' episodes can end separately (`isTeam`): which agents are present now [n], then the rows whose episode is over for all agents
   * [n]. Otherwise this section is empty.
   */
  readonly presentAt: number
  /**
   * For a turn-based game: the player to move [n], then the player whose view each final observation is [n]. Otherwise this section is
   * empty.
   */
  readonly moversAt: number
  /** The masks of the observations [n, choices], then those of the final observations. */
  readonly masksAt: number
  readonly observationsAt: number
  /**
   * The offset of the final observations, which is also the length of a payload in which no episode ended. Each row that ended adds
   * `rowBytes`, in row order.
   */
  readonly finalsAt: number
  readonly maxBytes: number
}

export function rowsLayout(count: number, form: Form): RowsLayout {
  const { observation, mask } = form
  const width = observation.parts.reduce((sum, { shape }) => sum + product(shape), 0)
  const rowBytes = width * (observation.type === 'u8' ? 1 : 4)
  const choices = mask === null ? 0 : choicesOf(actionSpaceOf(form))
  const terminatedAt = 8 * count
  const presentAt = terminatedAt + 2 * count
  const moversAt = presentAt + (isTeam(form) ? 2 * count : 0)
  const masksAt = moversAt + (form.players === 2 ? 2 * count : 0)
  const observationsAt = padded(masksAt + 2 * count * choices)
  const finalsAt = observationsAt + count * rowBytes
  return {
    count,
    width,
    type: observation.type,
    rowBytes,
    choices,
    terminatedAt,
    truncatedAt: terminatedAt + count,
    presentAt,
    moversAt,
    masksAt,
    observationsAt,
    finalsAt,
    maxBytes: finalsAt + count * rowBytes,
  }
}

/** Whether a `rows` payload can have this length. */
export function isRowsLength(layout: RowsLayout, length: number): boolean {
  return length >= layout.finalsAt && length <= layout.maxBytes && (length - layout.finalsAt) % layout.rowBytes === 0
}

/**
 * Moves each final observation of a `rows` payload of this `length` to the place of its row. Returns what the worker did wrong, as a phrase
 * for a message, or null for a valid answer. `payload` has room for `maxBytes`.
 */
export function unpackRows(layout: RowsLayout, payload: Uint8Array, length: number, autoreset: boolean): string | null {
  const { count, terminatedAt, truncatedAt, finalsAt, rowBytes } = layout
  let left = (length - finalsAt) / rowBytes
  for (let row = count - 1; row >= 0 && left >= 0; row--) {
    const flags = payload[terminatedAt + row]! | payload[truncatedAt + row]!
    if (flags > 1) left = -1
    else if (flags === 1 && autoreset && --left >= 0 && left < row)
      payload.copyWithin(finalsAt + row * rowBytes, finalsAt + left * rowBytes, finalsAt + (left + 1) * rowBytes)
  }
  return left === 0 ? null : 'answered with flags that make no sense'
}

export function padded(length: number): number {
  return Math.ceil(length / 8) * 8
}
