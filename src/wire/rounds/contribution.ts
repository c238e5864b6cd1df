/**
 * What a peer publishes in a round with a common start. Its author is the signer of the message, or the peer that was asked for it.
 *
 * Layout, little-endian:
 *
 *   magic GVCO, major, minor (6 bytes); incarnation, round, steps, steps behind the schedules (8 each); digest of the start (4);
 *   milliseconds of an iteration, and of a wait (4 each); parts that follow (1)
 *   with a change: the change (4 a parameter); normalisers (normaliser.ts)
 *   with a start as well: the start (4 a parameter)
 *
 * Steps without a change announce one that is too large for gossip: it is asked for by its round (8 bytes). No steps: the author passes this round.
 */
import type { Normaliser } from '../../ports/replica.ts'
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../binary.ts'
import { readFloats, writeFloats } from '../floats.ts'
import { normaliserBytes, readNormalisers, writeNormalisers } from '../normaliser.ts'
import { PROTOCOL_VERSION } from '../protocol.ts'
import { MAX_COUNT } from './limits.ts'

export interface RoundNote {
  readonly incarnation: number
  /** Rises with every message of an incarnation. */
  readonly round: number
  /** Environment steps that the change was learned from. */
  readonly steps: number
  /** Environment steps behind the schedules at the start. */
  readonly scheduleSteps: number
  /** Of the parameters that the author began with: 32 bits. */
  readonly digest: number
  /** What an iteration takes the author, and how long it has waited in a round, lately. */
  readonly iterationMs: number
  readonly waitMs: number
}

export interface RoundBody {
  readonly change: Float32Array
  readonly normalisers: readonly Normaliser[]
  /** Sent where other peers may have begun elsewhere; else null. */
  readonly start: Float32Array | null
}

export interface RoundMessage extends RoundNote {
  readonly body: RoundBody | null
}

/** What a run's messages are as large as. */
export interface RoundShape {
  readonly parameterCount: number
  readonly normaliserSizes: readonly number[]
}

const MAGIC = [0x47, 0x56, 0x43, 0x4f]
const FIXED_BYTES = MAGIC.length + PROTOCOL_VERSION.length + 4 * 8 + 3 * 4 + 1

/** Values of `parts`. */
const NOTE = 0
const CHANGE = 1
const CHANGE_AND_START = 2

export const ROUND_REQUEST_BYTES = 8

export function maxRoundMessageBytes({ parameterCount, normaliserSizes }: RoundShape): number {
  return FIXED_BYTES + 8 * parameterCount + normaliserBytes(normaliserSizes)
}

export function encodeRoundMessage({ body, ...note }: RoundMessage): Uint8Array {
  const writer = new Writer(FIXED_BYTES + (body === null ? 0 : bodyBytes(body)))
  const floats = (values: Float32Array) => writeFloats(values, writer.reserve(values.byteLength))
  for (const byte of [...MAGIC, ...PROTOCOL_VERSION]) writer.u8(byte)
  for (const count of [note.incarnation, note.round, note.steps, note.scheduleSteps]) writer.u53(count)
  writer.u32(note.digest)
  writer.f32(note.iterationMs)
  writer.f32(note.waitMs)
  writer.u8(body === null ? NOTE : body.start === null ? CHANGE : CHANGE_AND_START)
  if (body === null) return writer.bytes
  floats(body.change)
  writeNormalisers(writer, body.normalisers)
  if (body.start !== null) floats(body.start)
  return writer.bytes
}

/** The arrays are copies. Throws `bad_contribution` (fault peer). */
export function decodeRoundMessage(bytes: Uint8Array, shape: RoundShape): RoundMessage {
  const reader = new Reader(bytes, refused)
  if (MAGIC.some((byte) => reader.u8() !== byte) || reader.u8() !== PROTOCOL_VERSION[0]) throw refused('it is another kind of message')
  reader.u8()
  const counts = { incarnation: reader.u53(), round: reader.u53(), steps: reader.u53(), scheduleSteps: reader.u53() }
  if (Math.max(counts.round, counts.steps, counts.scheduleSteps) > MAX_COUNT) throw refused('it counts further than any run')
  const digest = reader.u32()
  const times = { iterationMs: reader.f32(), waitMs: reader.f32() }
  if (!Object.values(times).every((ms) => ms >= 0 && Number.isFinite(ms))) throw refused('it names times that cannot be')
  const parts = reader.u8()
  if (parts > CHANGE_AND_START) throw refused(`it has ${parts} parts, over the limit of ${CHANGE_AND_START}`)
  const body = parts === NOTE ? null : readBody(reader, shape, parts === CHANGE_AND_START)
  reader.end()
  if (body !== null && counts.steps === 0) throw refused('its change was learned from no steps')
  return { ...counts, digest, ...times, body }
}

export function encodeRoundRequest(round: number): Uint8Array {
  const writer = new Writer(ROUND_REQUEST_BYTES)
  writer.u53(round)
  return writer.bytes
}

/** Throws `bad_contribution` (fault peer). */
export function decodeRoundRequest(bytes: Uint8Array): number {
  const reader = new Reader(bytes, refused)
  const round = reader.u53()
  reader.end()
  return round
}

function readBody(reader: Reader, { parameterCount, normaliserSizes }: RoundShape, hasStart: boolean): RoundBody {
  const change = floatsOf(reader, parameterCount)
  const normalisers = readNormalisers(reader, refused)
  if (String(normalisers.map(({ mean }) => mean.length)) !== String(normaliserSizes)) throw refused("its normalisers are not the run's")
  const start = hasStart ? floatsOf(reader, parameterCount) : null
  if (!allFinite(change) || (start !== null && !allFinite(start))) throw refused('it holds values that are not finite')
  return { change, normalisers, start }
}

function floatsOf(reader: Reader, count: number): Float32Array {
  const bytes = reader.bytes(4 * count)
  const values = new Float32Array(count)
  readFloats(bytes, values)
  return values
}

function allFinite(values: Float32Array): boolean {
  let sum = 0
  for (let i = 0; i < values.length; i++) sum += values[i]!
  return Number.isFinite(sum)
}

function bodyBytes({ change, normalisers, start }: RoundBody): number {
  return change.byteLength + normaliserBytes(normalisers.map(({ mean }) => mean.length)) + (start?.byteLength ?? 0)
}

function refused(problem: string): GrapevineError {
  return new GrapevineError('bad_contribution', 'peer', `A contribution to a round was refused: ${problem}.`)
}
