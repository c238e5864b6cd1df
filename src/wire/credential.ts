/**
 * With a credential, a peer proves that it has the run's secret without revealing it, and gives its display name. The credential's sender
 * is the peer that signed the message.
 *
 * The proof is an HMAC-SHA-256, keyed with the secret, over the run id, the sender's peer id and all fields. It therefore cannot be reused
 * by another peer or in another run. Unless the sender trusts all peers, the name is encrypted with a key stream derived from the secret
 * and the proof (the SIV construction of RFC 5297); a sender without a secret sends its name as it is.
 *
 * Layout, little-endian: flags (1 byte), incarnation (8), proof (32), name (PEER_NAME_BYTES of UTF-8, padded with zeros). Unknown flags and
 * trailing bytes are ignored.
 */
import { hkdf } from '@noble/hashes/hkdf.js'
import { hmac } from '@noble/hashes/hmac.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { joined } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { SHA256_BYTES } from '../util/sha256.ts'
import { Reader, Writer } from './binary.ts'
import { MAX_PEER_NAME_LENGTH, PEER_NAME_BYTES } from './limits.ts'

export interface Credential {
  /** A number that rises each time the sender restarts. */
  readonly incarnation: number
  /** True if the sender trusts every peer, with or without a proof. */
  readonly trustsAll: boolean
  /** At most MAX_PEER_NAME_LENGTH printable characters. Null if the sender has no name, or the reader is not allowed to see it. */
  readonly name: string | null
}

/**
 * The result of checking a proof. `wrong`: the sender and the reader have different secrets. `none`: at least one of them has no secret.
 */
export type Proof = 'right' | 'wrong' | 'none'

/** The run and the sender that a credential belongs to, and the secret of the peer that encodes or decodes it. */
export interface CredentialScope {
  /** Run id, hex. */
  readonly run: string
  readonly sender: string
  readonly secret: Uint8Array | null
}

const HAS_PROOF = 1
const TRUSTS_ALL = 2
const HEAD_BYTES = 1 + 8

/** The length of an encoded credential. */
export const CREDENTIAL_BYTES = HEAD_BYTES + SHA256_BYTES + PEER_NAME_BYTES

export function encodeCredential({ incarnation, trustsAll, name }: Credential, scope: CredentialScope): Uint8Array {
  const { secret } = scope
  const head = new Writer(HEAD_BYTES)
  head.u8((secret === null ? 0 : HAS_PROOF) | (trustsAll ? TRUSTS_ALL : 0))
  head.u53(incarnation)
  const padded = new Uint8Array(PEER_NAME_BYTES)
  padded.set(utf8(printableName(name ?? '') ?? ''))
  if (secret === null) return joined([head.bytes, new Uint8Array(SHA256_BYTES), padded])
  const proof = proofOf(secret, scope, head.bytes, padded)
  return joined([head.bytes, proof, trustsAll ? padded : crypt(secret, proof, padded)])
}

/** Throws `bad_credential` (the sender's fault). */
export function decodeCredential(bytes: Uint8Array, scope: CredentialScope): Credential & { readonly proof: Proof } {
  const reader = new Reader(bytes, (problem) => new GrapevineError('bad_credential', 'peer', `A credential was refused: ${problem}.`))
  const flags = reader.u8()
  const incarnation = reader.u53()
  const claimed = reader.bytes(SHA256_BYTES)
  const sent = reader.bytes(PEER_NAME_BYTES)
  const trustsAll = (flags & TRUSTS_ALL) !== 0
  const hasProof = (flags & HAS_PROOF) !== 0
  const secret = hasProof ? scope.secret : null
  const padded = secret === null || trustsAll ? sent : crypt(secret, claimed, sent)
  const isRight = secret !== null && isSame(claimed, proofOf(secret, scope, bytes.subarray(0, HEAD_BYTES), padded))
  const name = isRight || trustsAll || !hasProof ? printableName(new TextDecoder().decode(padded)) : null
  return { incarnation, trustsAll, name, proof: isRight ? 'right' : secret === null ? 'none' : 'wrong' }
}

/** Truncates a name, and removes characters that could move the cursor, break a line or reverse text. Returns null if nothing remains. */
export function printableName(text: string): string | null {
  const name = text.slice(0, MAX_PEER_NAME_LENGTH).replace(/[\p{C}\s]+/gu, ' ')
  return name.trim() || null
}

function proofOf(secret: Uint8Array, { run, sender }: CredentialScope, head: Uint8Array, name: Uint8Array): Uint8Array {
  return hmac(sha256, secret, joined([utf8(`grapevine credential ${run} ${sender} `), head, name]))
}

/** XORs the name with a key stream, which both encrypts and decrypts it. */
function crypt(secret: Uint8Array, proof: Uint8Array, name: Uint8Array): Uint8Array {
  return hkdf(sha256, secret, proof, utf8('grapevine peer name'), name.length).map((key, i) => key ^ name[i]!)
}

/** Compares in constant time. */
function isSame(one: Uint8Array, other: Uint8Array): boolean {
  return one.reduce((differing, byte, i) => differing | (byte ^ other[i]!), 0) === 0
}

function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}
