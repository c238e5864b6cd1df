/** A body with the offer by which download.ts fetches it. */
import type { Replica } from '../../ports/replica.ts'
import type { Compute } from '../../ports/workers.ts'
import { bodyDigest, chunkBytes, type Offer } from '../../wire/state.ts'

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
