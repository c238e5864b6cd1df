/**
 * A peer's message in a round with a common start: a synchronous round in which all peers begin from the same parameters. The sender is the
 * peer that signed the message, or the peer from which it was requested.
 *
 * Layout, little-endian:
 *   magic GVCO, major, minor (6 bytes in all); incarnation, round, steps, scheduleSteps (8 each); digest of the starting parameters (4);
 *   iterationMs, waitMs (4 each); the number of parts that follow (1)
 *   first part: the parameter change (4 per parameter); normalisers (normaliser.ts)
 *   second part: the starting parameters (4 per parameter)
 *
 * A message with steps but no change announces a change that is too large for gossip. Receivers request that change by its round number (8
 * bytes). A message with zero steps means that the sender skips this round.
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
  /** Increases with every message, until the sender restarts. */
  readonly round: number
  /** Environment steps that the change was learned from. */
  readonly steps: number
  /** The position of the hyperparameter schedules at the start of the round, in environment steps. */
  readonly scheduleSteps: number
  /** A 32-bit digest of the parameters that the sender started the round with. */
  readonly digest: number
  /** The sender's recent time per iteration, and its recent waiting time per round. */
  readonly iterationMs: number
  readonly waitMs: number
}

export interface RoundBody {
  readonly change: Float32Array
  readonly normalisers: readonly Normaliser[]
  /** The sender's starting parameters. They are sent if other peers may have started from different ones, and are otherwise null. */
  readonly start: Float32Array | null
}

export interface RoundMessage extends RoundNote {
  readonly body: RoundBody | null
}

/** The dimensions that determine the size of a run's round messages. */
export interface RoundShape {
  readonly parameterCount: number
  readonly normaliserSizes: readonly number[]
}

const MAGIC = [0x47, 0x56, 0x43, 0x4f]
const FIXED_BYTES = MAGIC.length + PROTOCOL_VERSION.length + 4 * 8 + 3 * 4 + 1

/** The values of the byte that says how many parts follow the header. */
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

/** The returned arrays are copies. Throws `bad_contribution` (fault peer). */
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
