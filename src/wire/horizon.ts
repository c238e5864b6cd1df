/**
 * Stores `algorithm.horizonCounts` in a manifest. From protocol 1.2 on it is an ordinary field, which older peers skip. In earlier
 * protocols, peers reject unknown fields, so the value is encoded in the first half of the nonce instead. Older peers can then still join,
 * and compute their schedules as before.
 */
import type { HorizonCounts } from '../ports/learner-settings.ts'
import { canGrow } from './abilities.ts'

export const HORIZON_COUNTS = ['peer', 'total'] as const satisfies readonly HorizonCounts[]

/** "hz:peer " and "hz:total" in hex. Stored runs depend on these values. A random nonce starts with one of them once in 2^63 runs. */
const MARKS: Readonly<Record<HorizonCounts, string>> = { peer: '687a3a7065657220', total: '687a3a746f74616c' }

interface Marked {
  readonly protocol: readonly [number, number]
  readonly nonce: string
  readonly algorithm?: { readonly id: string; readonly horizonCounts?: HorizonCounts }
}

export function horizonAsWritten<Manifest extends Marked>(manifest: Manifest): Manifest {
  const { horizonCounts, ...algorithm } = manifest.algorithm ?? {}
  if (horizonCounts === undefined || canGrow(manifest.protocol[1])) return manifest
  const mark = MARKS[horizonCounts]
  return { ...manifest, algorithm, nonce: mark + manifest.nonce.slice(mark.length) }
}

export function horizonAsRead<Manifest extends Marked>(manifest: Manifest): Manifest {
  const horizonCounts = HORIZON_COUNTS.find((counts) => manifest.nonce.startsWith(MARKS[counts]))
  if (horizonCounts === undefined || manifest.algorithm === undefined || canGrow(manifest.protocol[1])) return manifest
  return { ...manifest, algorithm: { ...manifest.algorithm, horizonCounts } }
}
