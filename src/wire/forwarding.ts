/**
 * JSON messages by which a peer asks a neighbour to forward the parameter changes (change.ts) of peers that it is not connected to.
 *
 * In a request, `peers` lists the peers whose changes the requester wants. In a response, `peers` lists those whose changes the responder
 * receives directly, and `bytesPerMs` is the rate at which it can forward each one's changes. `bytesPerMs` is absent if there is no limit.
 */
import * as z from 'zod/mini'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'

/** The most peer ids in a message, which equals the limit on a peer's connections. */
export const MAX_FORWARDED = 64
/** The largest message, in bytes. A peer id with its JSON punctuation takes less than 72 bytes. */
export const MAX_FORWARDING_BYTES = 72 * MAX_FORWARDED

const schema = z.object({
  peers: z.array(z.string()).check(z.maxLength(MAX_FORWARDED)),
  bytesPerMs: z.optional(z.number().check(z.positive())),
})

export type ForwardingMessage = z.infer<typeof schema>

export function encodeForwarding(message: ForwardingMessage): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message))
}

/** Throws `bad_message` (the sender's fault). */
export function decodeForwarding(bytes: Uint8Array): ForwardingMessage {
  const { data } = schema.safeParse(parsedJson(bytes))
  if (data === undefined) throw new GrapevineError('bad_message', 'peer', 'A message about forwarding was malformed.')
  return data
}
