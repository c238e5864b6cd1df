/**
 * The request and the answer of the forwarding protocol, as JSON. A request lists the authors whose changes its sender wants. An answer lists
 * the peers whose changes its sender gets directly, and the `bytesPerMs` that its link can forward for each author, if that is limited.
 */
import * as z from 'zod/mini'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'

/** The most peers in a message, which is as many as a peer has connections. An id with its punctuation takes less than 72 bytes. */
export const MAX_FORWARDED = 64
export const MAX_FORWARDING_BYTES = 72 * MAX_FORWARDED

const schema = z.object({
  peers: z.array(z.string()).check(z.maxLength(MAX_FORWARDED)),
  bytesPerMs: z.optional(z.number().check(z.positive())),
})

export type ForwardingMessage = z.infer<typeof schema>

export function encodeForwarding(message: ForwardingMessage): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message))
}

/** Throws `bad_message` (fault peer). */
export function decodeForwarding(bytes: Uint8Array): ForwardingMessage {
  const { data } = schema.safeParse(parsedJson(bytes))
  if (data === undefined) throw new GrapevineError('bad_message', 'peer', 'A message about forwarding was malformed.')
  return data
}
