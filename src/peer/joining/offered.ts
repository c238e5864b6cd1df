/** The serving side of download.ts, for every protocol: a body with its offer, and the answers to a peer that fetches it in ranges. */

import type { Replica } from '../../ports/replica.ts'
import type { Compute } from '../../ports/workers.ts'
import { equalBytes } from '../../util/bytes.ts'
import { bodyDigest, chunkBytes, type Offer, type StateRefusal, type StateRequest, type StateResponse } from '../../wire/state.ts'

export interface Offered {
  readonly offer: Offer
  readonly body: Uint8Array
}

/** `body` holds the replica. */
export async function offered(
  compute: Compute,
  body: Uint8Array,
  { parameters, version, steps }: Pick<Replica, 'parameters' | 'version' | 'steps'>,
): Promise<Offered> {
  const parameterDigest = await compute.digest(parameters)
  const chunks = await compute.chunkDigests(body, chunkBytes(body.length))
  const named = { body: bodyDigest(body.length, chunks), bodyBytes: body.length, chunks, parameterDigest }
  return { offer: { ...named, version, steps, epoch: 0, sequence: 0 }, body }
}

/** Any peer that names one of the `held` bodies may have it: only those that got its offer know the digest. */
export function answerDownload<Held extends Offered>(
  held: readonly Held[],
  request: StateRequest,
  onServed?: (one: Held) => void,
): StateResponse {
  if (request.kind !== 'range') return request.kind === 'done' ? { kind: 'done' } : refusal('refused')
  const named = held.find(({ offer }) => equalBytes(offer.body, request.body))
  if (named === undefined) return refusal('gone')
  if (request.offset >= named.body.length) return refusal('refused')
  onServed?.(named)
  return { kind: 'range', bytes: named.body.subarray(request.offset, request.offset + request.length) }
}

export function refusal(code: StateRefusal): StateResponse {
  return { kind: 'error', code }
}
