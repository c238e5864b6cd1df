/**
 * A notice that a peer is not responding. It is gossiped on the heartbeat topic of runs that choose averaging partners by the rule
 * `groups`. Large swarms use that rule, and their heartbeats (periodic status messages) alone would reveal a lost peer only after minutes.
 * The notice's sender is the peer that signed the message.
 *
 * Layout, little-endian: magic GVMI, major, minor (6 bytes in all); the missing peer's last known incarnation, a number that rises with
 * each restart (8); its id (38).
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

/** Whether a message on the heartbeat topic is a missing-peer notice rather than a heartbeat. */
export function isMissing(bytes: Uint8Array): boolean {
  return bytes.length === BYTES && MAGIC.every((byte, i) => bytes[i] === byte)
}

/** `id` must be an Ed25519 peer id. */
export function encodeMissing({ id, incarnation }: Missing): Uint8Array {
  const writer = new Writer(BYTES)
  for (const byte of [...MAGIC, ...PROTOCOL_VERSION]) writer.u8(byte)
  writer.u53(incarnation)
  writer.set(peerIdBytes(id)!)
  return writer.bytes
}

/** Throws `bad_beacon` (the sender's fault). */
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
