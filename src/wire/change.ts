/**
 * Encodes the message that a peer gossips after each round of training. It carries the change in the peer's parameters, quantised to 1 or 2
 * bits per value; a slice of the parameters themselves (`piece`); and the normalisers' running statistics. The sender is the peer that
 * signed the message.
 *
 * Layout, little-endian: magic GVCH (4 bytes); incarnation, sequence, version (8 each); bits (1); first block, number of blocks (4 each);
 * the quantised blocks (engines/wasm/kernels/bits.ts); `piece` and `critic`, each as a count (4) and its values; the normalisers
 * (normaliser.ts). `piece` and `critic` are float16. In a message without blocks they are float32, so that the parameters of peers that
 * have stopped learning become equal.
 */
import type { Normaliser } from '../ports/replica.ts'
import { GrapevineError } from '../util/errors.ts'
import { Reader, Writer } from './binary.ts'
import { readFloats, readHalves, writeFloats, writeHalves } from './floats.ts'
import { normaliserBytes, readNormalisers, writeNormalisers } from './normaliser.ts'

/**
 * A quantised parameter change: `count` consecutive blocks of 64 values, starting at block `first`. The range wraps around to block 0 after
 * the model's last block.
 */
export interface Rounded {
  readonly bits: 1 | 2
  readonly first: number
  readonly count: number
  readonly blocks: Uint8Array
}

export interface Change extends Rounded {
  /** A number that rises each time the sender restarts. */
  readonly incarnation: number
  readonly sequence: number
  /** The number of updates that produced the sender's parameters. */
  readonly version: number
  /** A contiguous slice of the sender's parameters. Its offset is not sent: `pieceStart` derives it from the sender and `sequence`. */
  readonly piece: Float32Array
  /**
   * The weights of the critic's last layer, scaled for the statistics in `normalisers`. Empty unless PopArt (value normalisation) rescales
   * that layer.
   */
  readonly critic: Float32Array
  readonly normalisers: readonly Normaliser[]
}

const MAGIC = 0x48435647
const FIXED_BYTES = 45

/** The bytes per value of `piece` and `critic`: 2 if the message has any quantised blocks, and 4 otherwise. */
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

/** Throws `bad_change` (the sender's fault). Every length is checked against the message's size before memory is allocated. */
export function decodeChange(bytes: Uint8Array): Change {
  const reader = new Reader(bytes, badChange)
  if (reader.u32() !== MAGIC) throw badChange('it does not begin like one')
  const order = { incarnation: reader.u53(), sequence: reader.u53(), version: reader.u53() }
  const bits = reader.u8()
  if (bits !== 1 && bits !== 2) throw badChange(`it has ${bits} bits for each value`)
  const range = { first: reader.u32(), count: reader.u32() }
  // A block has one byte for its scale, and 64 values of `bits` bits.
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
