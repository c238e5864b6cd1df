/** Browser substitute: derives the libp2p identity from a 32-byte seed without `node:crypto`. */
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { ed25519 } from '@noble/curves/ed25519.js'
import type { PeerId } from '../../../../ports/network.ts'

export function keyFromSeed(seed: Uint8Array): Ed25519PrivateKey {
  const raw = new Uint8Array([...seed, ...ed25519.getPublicKey(seed)])
  return privateKeyFromRaw(raw) as Ed25519PrivateKey
}

export function peerIdOfKey(key: Ed25519PrivateKey): PeerId {
  return peerIdFromPrivateKey(key).toString()
}
