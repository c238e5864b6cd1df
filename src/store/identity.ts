/**
 * A peer's identity: the 32-byte seed of its Ed25519 key (RFC 8032), stored in `identity.key` and readable only by its owner. The first
 * four bytes of the seed's SHA-256 follow the seed, so that a damaged file is not mistaken for a different identity.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import type { Random } from '../ports/random.ts'
import type { Storage } from '../ports/storage.ts'
import { joined } from '../util/bytes.ts'
import { GrapevineError } from '../util/errors.ts'
import { sha256 } from '../util/sha256.ts'

const FILE = 'identity.key'
const SEED_BYTES = 32
const CHECK_BYTES = 4

/**
 * Returns the stored seed. If no seed is stored, a new seed is drawn from `random` and stored first. Throws `bad_identity` if the file is
 * damaged.
 */
export async function loadIdentity(storage: Storage, random: Random): Promise<Uint8Array> {
  const stored = await storage.read(FILE)
  if (stored !== null) return checkedSeed(stored)
  const seed = new Uint8Array(Uint32Array.from({ length: SEED_BYTES / 4 }, () => random.uint32()).buffer)
  await storage.write(FILE, joined([seed, checkOf(seed)]), { secret: true })
  return seed
}

export async function hasIdentity(storage: Storage): Promise<boolean> {
  return (await storage.read(FILE)) !== null
}

function checkedSeed(file: Uint8Array): Uint8Array {
  const seed = file.slice(0, SEED_BYTES)
  if (file.length !== SEED_BYTES + CHECK_BYTES || !equalBytes(checkOf(seed), file.subarray(SEED_BYTES))) {
    const message = `The file ${FILE} in the data folder is damaged: restore it from a copy, or delete it to continue as a new peer.`
    throw new GrapevineError('bad_identity', 'local', message, { file: FILE })
  }
  return seed
}

function checkOf(seed: Uint8Array): Uint8Array {
  return sha256(seed).subarray(0, CHECK_BYTES)
}
