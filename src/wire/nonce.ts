/**
 * Keeps a manifest (a run's shared settings) readable for older peers. Three of its fields say when schedules such as the learning rate's
 * end: `horizonCounts` (whose steps count), `horizonSeconds` (after a time) and `horizonOpen` (never). From protocol 1.2 on they are
 * ordinary fields, which older peers skip. In earlier protocols, peers reject unknown fields, so the values are encoded at the start of the
 * manifest's random nonce instead. Older peers can then still join, and compute their schedules from `horizonSteps` alone. rule.ts stores
 * another setting at the end of the nonce, for the same reason.
 */
import type { Horizon, HorizonCounts } from '../ports/learner-settings.ts'
import { skipsUnknownFields } from './abilities.ts'
import { ruleFromNonce, ruleIntoNonce, type WithNonce } from './rule.ts'

export const HORIZON_COUNTS = ['peer', 'total'] as const satisfies readonly HorizonCounts[]

/** Hex digits of `horizonSeconds` in a nonce. */
const SECONDS_DIGITS = 8
/** The largest `horizonSeconds` that fits into SECONDS_DIGITS hex digits: 136 years. */
export const MAX_HORIZON_SECONDS = 0xffff_ffff

/**
 * The nonce prefixes that encode the horizon fields. They must not change, because stored runs contain them. A random nonce starts with one
 * of them once in 2^61 runs. A prefix with `isTimed` is followed by `horizonSeconds`.
 */
const MARKS: readonly { readonly hex: string; readonly fields: Partial<Horizon>; readonly isTimed?: true }[] = [
  // ASCII for "hz:peer ", "hz:total" and "hz:open ".
  { hex: '687a3a7065657220', fields: { horizonCounts: 'peer' } },
  { hex: '687a3a746f74616c', fields: { horizonCounts: 'total' } },
  { hex: '687a3a6f70656e20', fields: { horizonOpen: true } },
  // "hz:sec  ", "hz:sec+p" and "hz:sec+t".
  { hex: '687a3a7365632020', fields: {}, isTimed: true },
  { hex: '687a3a7365632b70', fields: { horizonCounts: 'peer' }, isTimed: true },
  { hex: '687a3a7365632b74', fields: { horizonCounts: 'total' }, isTimed: true },
]

type Marked = WithNonce & { readonly protocol: readonly [number, number]; readonly algorithm?: Partial<Horizon> }

/** For encoding: moves the fields that older peers would reject into the nonce, if the manifest's protocol is older than 1.2. */
export function asWritten<Manifest extends Marked>(manifest: Manifest): Manifest {
  return skipsUnknownFields(manifest.protocol[1]) ? manifest : horizonAsWritten(ruleIntoNonce(manifest))
}

/** For decoding: restores the fields that `asWritten` moved into the nonce. */
export function asRead<Manifest extends Marked>(manifest: Manifest): Manifest {
  return skipsUnknownFields(manifest.protocol[1]) ? manifest : horizonAsRead(ruleFromNonce(manifest))
}

function horizonAsWritten<Manifest extends Marked>(manifest: Manifest): Manifest {
  const { horizonCounts, horizonSeconds, horizonOpen, ...algorithm } = manifest.algorithm ?? {}
  const mark = MARKS.find(
    ({ fields, isTimed = false }) =>
      fields.horizonCounts === horizonCounts && fields.horizonOpen === horizonOpen && isTimed === (horizonSeconds !== undefined),
  )
  if (mark === undefined) return manifest
  const start = mark.hex + (horizonSeconds?.toString(16).padStart(SECONDS_DIGITS, '0') ?? '')
  return { ...manifest, algorithm, nonce: start + manifest.nonce.slice(start.length) }
}

function horizonAsRead<Manifest extends Marked>(manifest: Manifest): Manifest {
  const mark = MARKS.find(({ hex }) => manifest.nonce.startsWith(hex))
  if (mark === undefined || manifest.algorithm === undefined) return manifest
  const seconds = Number.parseInt(manifest.nonce.slice(mark.hex.length, mark.hex.length + SECONDS_DIGITS), 16)
  return {
    ...manifest,
    algorithm: { ...manifest.algorithm, ...mark.fields, ...(mark.isTimed && { horizonSeconds: Math.max(1, seconds) }) },
  }
}
