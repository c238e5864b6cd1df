/**
 * The invite token: everything that a peer needs to join a run, in one string that fits into a chat message.
 *
 * It is `grapevine:` followed by base64url of: version, flags, run id (32 bytes), an optional swarm key (32), in version 2 the run's secret
 * (16), the public keys of the listed peers, their addresses, and a checksum. The checksum is the first four bytes of the SHA-256 of all
 * the rest, and detects characters lost or changed in pasting. A token without a secret, as the dashboard shows, has version 1.
 */
import { fromString } from 'uint8arrays/from-string'
import { toString as asText } from 'uint8arrays/to-string'
import { multiaddrOf, readAddress } from '../util/addresses/address.ts'
import { PEER_ID_BYTES, peerIdBytes, peerIdText } from '../util/addresses/peer-id.ts'
import { joined } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { sha256 } from '../util/sha256.ts'
import { Reader } from './binary.ts'
import {
  INVITATION_CHECK_BYTES,
  MAX_ADDRESS_CHARACTERS,
  MAX_INVITATION_ADDRESSES,
  MAX_INVITATION_CHARACTERS,
  RUN_SECRET_BYTES,
  SWARM_KEY_BYTES,
} from './limits.ts'

export interface Invitation {
  /** Run id, hex. */
  readonly run: string
  /** Multiaddrs, with or without a peer id, best first. */
  readonly addresses: readonly string[]
  /** The pre-shared key of a private swarm, which a peer needs in order to connect. */
  readonly swarmKey: Uint8Array | null
  /** The run's secret, which makes the joining peer trusted. If absent, the peer joins as an untrusted peer. */
  readonly secret?: Uint8Array | undefined
}

const PREFIX = 'grapevine:'
const PLAIN_VERSION = 1
const SECRET_VERSION = 2
const HAS_KEY = 1
const RUN_BYTES = 32
const KEY_BYTES = 32

/** Address kind: a four-byte IPv4 address and a TCP port. */
const IP4 = 1
/** Address kind: a length byte, then the multiaddr as text. */
const TEXT = 2

/** Whether `text` seems intended as an invite token, even if it is incomplete. */
export function looksLikeInvitation(text: string): boolean {
  const token = text.replace(/\s/g, '')
  return /^grapevine:/i.test(token) || /^([a-z]{0,9}:)?[A-Za-z0-9_-]{64,}$/.test(token)
}

/** Redacts invite tokens, which may contain secrets, from user input that a message quotes. */
export function withoutTokens(text: string): string {
  return text.replace(/grapevine:[\w-]{16,}/gi, `${PREFIX}...`)
}

/** Addresses beyond MAX_INVITATION_ADDRESSES are left out. Throws `bad_address` (a local fault) for one that cannot be dialled. */
export function encodeInvitation({ run, addresses, swarmKey, secret }: Invitation): string {
  const kept = addresses.slice(0, MAX_INVITATION_ADDRESSES).map(parts)
  const peers = [...new Set(kept.flatMap(({ peer }) => (peer === null ? [] : [peer])))]
  const content = Uint8Array.of(
    secret === undefined ? PLAIN_VERSION : SECRET_VERSION,
    swarmKey === null ? 0 : HAS_KEY,
    ...fromString(run, 'base16'),
    ...(swarmKey ?? []),
    ...(secret ?? []),
    peers.length,
    // All Ed25519 peer ids start with the same bytes, which are left out.
    ...peers.flatMap((peer) => [...peerIdBytes(peer)!.subarray(PEER_ID_BYTES - KEY_BYTES)]),
    kept.length,
    ...kept.flatMap(({ peer, target }) => [peer === null ? 0 : 1 + peers.indexOf(peer), ...encodeTarget(target)]),
  )
  const check = sha256(content).subarray(0, INVITATION_CHECK_BYTES)
  return PREFIX + asText(joined([content, check]), 'base64url')
}

/** Throws `bad_invitation` (a local fault), with advice for the user. White space is ignored. */
export function decodeInvitation(text: string): Invitation {
  const token = text.replace(/\s/g, '')
  if (token.length > MAX_INVITATION_CHARACTERS)
    throw mangled(`it has ${token.length} characters, and the longest has ${MAX_INVITATION_CHARACTERS}`)
  if (!token.toLowerCase().startsWith(PREFIX)) throw mangled(`its beginning, "${PREFIX}", is missing`)
  const bytes = decodeBase64(token.slice(PREFIX.length))
  if (bytes.length <= INVITATION_CHECK_BYTES) throw mangled('nothing follows its beginning')
  if (bytes[0]! > SECRET_VERSION) throw new GrapevineError('bad_invitation', 'local', NEWER)
  const content = bytes.subarray(0, -INVITATION_CHECK_BYTES)
  const check = sha256(content)
  if (bytes.subarray(-INVITATION_CHECK_BYTES).some((byte, i) => byte !== check[i]))
    throw mangled('some of its characters are lost or changed')
  const reader = new Reader(content, mangled)
  const version = reader.u8()
  if (version < PLAIN_VERSION) throw mangled('it has no version')
  const flags = reader.u8()
  if (flags > HAS_KEY) throw mangled('it has unknown flags')
  const run = asText(reader.bytes(RUN_BYTES), 'base16')
  const swarmKey = (flags & HAS_KEY) === 0 ? null : reader.bytes(SWARM_KEY_BYTES).slice()
  const secret = version === SECRET_VERSION ? { secret: reader.bytes(RUN_SECRET_BYTES).slice() } : {}
  const peers = readList(reader, () => readPeer(reader))
  const addresses = readList(reader, () => readListedAddress(reader, peers))
  reader.end()
  if (addresses.length === 0) throw mangled('it names no address')
  return { run, addresses, swarmKey, ...secret }
}

const NEWER = 'This invitation was made by a newer version of Grapevine; install that version, or ask for the address of a peer instead.'

function parts(address: string): { readonly target: string; readonly peer: string | null } {
  const read = readAddress(address, 'dial')
  if ('fault' in read) throw new GrapevineError('bad_address', 'local', `${address} cannot be put into an invitation: ${read.fault}.`)
  return read
}

function encodeTarget(target: string): Uint8Array {
  const [, a, b, c, d, port] = /^\/ip4\/(\d+)\.(\d+)\.(\d+)\.(\d+)\/tcp\/(\d+)$/.exec(target) ?? []
  if (port !== undefined) return Uint8Array.of(IP4, Number(a), Number(b), Number(c), Number(d), Number(port) >> 8, Number(port) & 255)
  return Uint8Array.of(TEXT, target.length, ...fromString(target, 'ascii'))
}

function readListedAddress(reader: Reader, peers: readonly string[]): string {
  const index = reader.u8()
  const peer = index === 0 ? null : peers[index - 1]
  if (peer === undefined) throw mangled('an address is of a peer that it does not name')
  const kind = reader.u8()
  if (kind !== IP4 && kind !== TEXT) throw mangled('it has an address of an unknown kind')
  const target = kind === IP4 ? readIp4(reader) : reader.ascii(reader.u8())
  const address = multiaddrOf({ target, peer })
  const read = readAddress(address, 'dial')
  if ('fault' in read || address.length > MAX_ADDRESS_CHARACTERS || !address.startsWith('/'))
    throw mangled('it has an address that cannot be dialled')
  return address
}

function readIp4(reader: Reader): string {
  const [a, b, c, d, high, low] = reader.bytes(6)
  return `/ip4/${a}.${b}.${c}.${d}/tcp/${high! * 256 + low!}`
}

function readPeer(reader: Reader): string {
  const id = peerIdText(joined([ED25519_PREFIX, reader.bytes(KEY_BYTES)]))
  if (id === null) throw mangled('it names a peer that cannot be')
  return id
}

/** What precedes the key in the bytes of an Ed25519 peer id. */
const ED25519_PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20)

function readList<T>(reader: Reader, one: () => T): T[] {
  const length = reader.u8()
  if (length > MAX_INVITATION_ADDRESSES) throw mangled(`it names more than ${MAX_INVITATION_ADDRESSES} addresses`)
  return Array.from({ length }, one)
}

/** Accepts only canonical base64url, without stray trailing bits, so that each token has exactly one spelling. */
function decodeBase64(text: string): Uint8Array {
  if (!/^[A-Za-z0-9_-]*$/.test(text)) throw mangled('it has characters that do not belong there')
  try {
    const bytes = fromString(text, 'base64url')
    if (asText(bytes, 'base64url') === text) return bytes
  } catch {
    // Falls through to the error below.
  }
  throw mangled('some of its characters are lost or changed')
}

function mangled(problem: string): GrapevineError<'bad_invitation'> {
  return new GrapevineError(
    'bad_invitation',
    'local',
    `This invitation is mangled: ${problem}; copy the whole invite token again, from "${PREFIX}" to its end.`,
  )
}
