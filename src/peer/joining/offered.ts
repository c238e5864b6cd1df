/**
 * The serving side of download.ts, for any protocol: creates the offer (size and digests) for the bytes to be downloaded, called the body,
 * and answers requests for ranges of them.
 *
 * In an offer or a request, the field `body` is the digest that identifies those bytes.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import type { Replica } from '../../ports/replica.ts'
import type { Compute, FrozenReplica } from '../../ports/workers.ts'
import { bodyDigest, chunkBytes, type Offer, type StateRefusal, type StateRequest, type StateResponse } from '../../wire/state.ts'

export interface Offered {
  readonly offer: Offer
  readonly body: Uint8Array
}

/** Creates the offer for `body`, which contains the given replica. */
export async function offered(
  compute: Compute,
  body: Uint8Array,
  { parameters, version, steps }: Pick<Replica, 'parameters' | 'version' | 'steps'>,
): Promise<Offered> {
  const parameterDigest = await compute.digest(parameters)
  const chunks = await compute.chunkDigests(body, chunkBytes(body.length))
  return offerOf({ body, chunks, parameterDigest }, { version, steps, learnedSteps: steps })
}

export function offerOf({ body, ...digests }: FrozenReplica, numbers: Pick<Offer, 'version' | 'steps' | 'learnedSteps'>): Offered {
  return { offer: { body: bodyDigest(body.length, digests.chunks), bodyBytes: body.length, ...digests, ...numbers }, body }
}

/**
 * Answers a download request. Any peer that names a `held` body by its digest may fetch it, because only peers that were sent the offer
 * know that digest.
 */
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
