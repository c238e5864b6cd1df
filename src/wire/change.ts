/**
 * The message of a gossip peer's round: its rounded change, a piece of its replica, and its statistics. The sender is the message's signer.
 *
 * Layout, little-endian: magic GVCH (4 bytes); incarnation, sequence, version (8 each); bits (1); first block, number of blocks (4 each); the
 * blocks (engines/wasm/kernels/bits.ts); the piece and the critic, each as a count (4) and its values; the normalisers (normaliser.ts).
 * Those values are float16. In a message without blocks they are float32, so that replicas that have stopped learning become equal.
 */
import type { Normaliser } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { Reader, Writer } from './binary.ts'
import { readFloats, readHalves, writeFloats, writeHalves } from './floats.ts'
import { normaliserBytes, readNormalisers, writeNormalisers } from './normaliser.ts'

/** Consecutive blocks of a change, which continue at block 0 after the model's last one. */
export interface Rounded {
  readonly bits: 1 | 2
  readonly first: number
  readonly count: number
  readonly blocks: Uint8Array
}

export interface Change extends Rounded {
  readonly incarnation: number
  readonly sequence: number
  /** The number of updates that produced the sender's replica. */
  readonly version: number
  /** Consecutive parameters of the sender's replica, from the place that `pieceStart` gives. */
  readonly piece: Float32Array
  /** The critic's last layer, in the units that `normalisers` give. Empty unless PopArt rescales that layer. */
  readonly critic: Float32Array
  readonly normalisers: readonly Normaliser[]
}

const MAGIC = 0x48435647
const FIXED_BYTES = 45

/** The bytes of one value of the piece, in a message with so many blocks. */
export function valueBytes(blocks: number): 2 | 4 {
  return blocks > 0 ? 2 : 4
}

export function changeBytes(blockBytes: number, values: number, normalisers: readonly Normaliser[]): number {
  return FIXED_BYTES + blockBytes + valueBytes(blockBytes) * values + normaliserBytes(normalisers.map(({ mean }) => mean.length))
}

export function encodeChange({ blocks, piece, critic, normalisers, ...header }: Change): Uint8Array {
  const writer = new Writer(changeBytes(blocks.length, piece.length + critic.length, normalisers))
  writer.u32(MAGIC)
  for (const value of [header.incarnation, header.sequence, header.version]) writer.u53(value)
  writer.u8(header.bits)
  writer.u32(header.first)
  writer.u32(header.count)
  writer.set(blocks)
  for (const values of [piece, critic]) {
    writer.u32(values.length)
    const write = blocks.length > 0 ? writeHalves : writeFloats
    write(values, writer.reserve(valueBytes(blocks.length) * values.length))
  }
  writeNormalisers(writer, normalisers)
  return writer.bytes
}

/** Throws `bad_change` (fault peer). Nothing is allocated for a length that the message does not hold. */
export function decodeChange(bytes: Uint8Array): Change {
  const reader = new Reader(bytes, badChange)
  if (reader.u32() !== MAGIC) throw badChange('it does not begin like one')
  const order = { incarnation: reader.u53(), sequence: reader.u53(), version: reader.u53() }
  const bits = reader.u8()
  if (bits !== 1 && bits !== 2) throw badChange(`it has ${bits} bits for each value`)
  const range = { first: reader.u32(), count: reader.u32() }
  const blocks = new Uint8Array(reader.bytes(range.count * (1 + 8 * bits)))
  const width = valueBytes(range.count)
  const rest = { piece: finiteValues(reader, width), critic: finiteValues(reader, width), normalisers: readNormalisers(reader, badChange) }
  reader.end()
  return { ...order, bits, ...range, blocks, ...rest }
}

function finiteValues(reader: Reader, width: 2 | 4): Float32Array {
  const bytes = reader.bytes(width * reader.u32())
  const values = new Float32Array(bytes.length / width)
  const read = width === 2 ? readHalves : readFloats
  read(bytes, values)
  for (let i = 0; i < values.length; i++) if (!Number.isFinite(values[i])) throw badChange('a parameter is not finite')
  return values
}

function badChange(problem: string): GrapevineError<'bad_change'> {
  return new GrapevineError('bad_change', 'peer', `A peer's change was refused: ${problem}.`)
}
