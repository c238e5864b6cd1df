/**
 * What a manifest says by its protocol, without a field. Peers of 1.0 refuse a field that they do not know, and accept a later minor. In a run of PPO
 * and protocol 1.1 peers collect together while that pays, so peers of 1.0 can join it: they collect for themselves, and average.
 */
import { PROTOCOL_VERSION } from './protocol.ts'

/** Stored runs rely on this number. */
const TOGETHER_MINOR = 1

/** What is looked at of a manifest; that of a program has no algorithm. */
interface Said {
  readonly protocol: readonly [number, number]
  readonly algorithm?: { readonly id: string }
  readonly experience?: { readonly share: number; readonly auto?: true | undefined } | undefined
}

/** What a founder's manifest names as its protocol: the lowest one that can say what it has without a field. */
export function protocolFor({ algorithm, experience }: Said): Said['protocol'] {
  return algorithm?.id === 'ppo' && experience?.auto === true ? [PROTOCOL_VERSION[0], TOGETHER_MINOR] : PROTOCOL_VERSION
}

/** As it is read: with what its protocol implies, where no field says otherwise. */
export function withImplied<Manifest extends Said>(manifest: Manifest): Manifest {
  return implies(manifest) ? { ...manifest, experience: manifest.experience ?? { share: 1, auto: true } } : manifest
}

/** As it is written: without that. */
export function withoutImplied(manifest: Said): Said {
  const { experience, ...written } = manifest
  return implies(manifest) && experience?.share === 1 && experience.auto === true ? written : manifest
}

function implies({ algorithm, protocol }: Said): boolean {
  return algorithm?.id === 'ppo' && protocol[1] >= TOGETHER_MINOR
}
