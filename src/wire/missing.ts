/**
 * Word of a peer that does not answer, in the beacon topic of runs whose partner rule is `groups`. Its author is the signer of the message.
 *
 * Layout, little-endian: magic GVMI, major, minor (6 bytes); incarnation that the peer was last heard in (8); its id (38).
 */
import type { PeerId } from '../ports/network.ts'
import { PEER_ID_BYTES, peerIdBytes, peerIdText } from '../util/addresses/peer-id.ts'
import { GrapevineError } from '../util/errors.ts'
import { Reader, Writer } from './binary.ts'
import { PROTOCOL_VERSION } from './protocol.ts'

export interface Missing {
  readonly id: PeerId
  readonly incarnation: number
}

const MAGIC = [0x47, 0x56, 0x4d, 0x49]
const BYTES = MAGIC.length + PROTOCOL_VERSION.length + 8 + PEER_ID_BYTES

/** Is this no beacon, but word of a missing peer? */
export function isMissing(bytes: Uint8Array): boolean {
  return bytes.length === BYTES && MAGIC.every((byte, i) => bytes[i] === byte)
}

/** `id` is that of an Ed25519 key. */
export function encodeMissing({ id, incarnation }: Missing): Uint8Array {
  const writer = new Writer(BYTES)
  for (const byte of [...MAGIC, ...PROTOCOL_VERSION]) writer.u8(byte)
  writer.u53(incarnation)
  writer.set(peerIdBytes(id)!)
  return writer.bytes
}

/** Throws `bad_beacon` (fault peer). */
export function decodeMissing(bytes: Uint8Array): Missing {
  const reader = new Reader(bytes, refused)
  reader.bytes(MAGIC.length + PROTOCOL_VERSION.length)
  const incarnation = reader.u53()
  const id = peerIdText(reader.bytes(PEER_ID_BYTES))
  reader.end()
  if (id === null) throw refused('it names no peer')
  return { id, incarnation }
}

function refused(problem: string): GrapevineError {
  return new GrapevineError('bad_beacon', 'peer', `A notice of a missing peer was refused: ${problem}.`)
}
