/**
 * Messages of gradient averaging. Each is the length of its header (4 bytes), the header as JSON, padded with spaces so that the rest begins at a
 * multiple of 8, then `sums` as float64 and `values` as float32, or as float16 times the header's `scale`. Unknown fields are skipped.
 */
import { fromString } from 'uint8arrays/from-string'
import * as z from 'zod/mini'
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../binary.ts'

/** Members of a group: each sends to every other, so messages grow with the square of this. */
export const MAX_GROUP_PEERS = 16

/** A roll call with the cards of a whole group takes 20 kB. */
export const MAX_HEADER_BYTES = 32_768

const amount = z.number().check(z.nonnegative())
const count = z.int().check(z.nonnegative())
const peer = z.string().check(z.maxLength(64))
const few = <T extends z.ZodMiniType>(item: T) => z.array(item).check(z.maxLength(MAX_GROUP_PEERS))
const milliseconds = z.number().check(z.positive(), z.maximum(1e8))

/** What a peer brings to an iteration. `reaches`: whom it would make it with; `mixes`: it has a difference from an outsider to add. */
const card = z.object({
  ...{ id: peer, serial: count, digest: count, steps: amount, scheduleAt: amount, iterationMs: milliseconds },
  ...{ share: amount.check(z.maximum(1)), reaches: z.array(peer).check(z.maxLength(2 * MAX_GROUP_PEERS)), mixes: z.boolean() },
})

/** Names an iteration: its number, a digest of its members' cards, and that of the state at its start. */
const tag = z.object({ iteration: count, members: count, digest: count })

/** `cards` are sorted by id and have their shares of this iteration; `isNew`: its members are not those of the last. */
const plan = z.object({ tag, cards: few(card), source: peer, isNew: z.boolean() })

const payload = { sums: count, scale: z.optional(amount) }

const header = z.discriminatedUnion('kind', [
  // Over gossip. `iterationMs`: of the author alone; `engine`: those of one name step to the same bits.
  z.object({ kind: z.literal('presence'), members: few(peer), iterationMs: milliseconds, engine: peer }),
  // Null: it waits no longer.
  z.object({ kind: z.literal('knock'), card: z.nullable(card) }),
  z.object({ kind: z.literal('welcome'), plan }),
  // `tag` is that of the iteration that has ended.
  z.object({ kind: z.literal('roll'), tag, card, newcomers: few(card) }),
  z.object({ kind: z.literal('state'), tag, ...payload }),
  z.object({ kind: z.literal('part'), tag, exchange: count, weight: amount, refused: few(peer), ...payload }),
  // It is held up by a third peer.
  z.object({ kind: z.literal('waiting') }),
  // It goes on without the receiver.
  z.object({ kind: z.literal('parted'), tag }),
  z.object({ kind: z.literal('probe'), serial: count }),
  z.object({ kind: z.literal('echo'), serial: count }),
])

export type Card = z.infer<typeof card>
export type Tag = z.infer<typeof tag>
export type Plan = z.infer<typeof plan>
export type Header = z.infer<typeof header>
export type Kind = Header['kind']
export type Message<Of extends Kind = Kind> = Extract<Header, { kind: Of }> & { readonly body: Uint8Array }

export function sameTag(a: Tag, b: Tag): boolean {
  return a.iteration === b.iteration && a.members === b.members && a.digest === b.digest
}

/** The caller fills `body`. */
export function encodeMessage(head: Header, bodyBytes = 0): { readonly bytes: Uint8Array; readonly body: Uint8Array } {
  const text = fromString(JSON.stringify(head))
  const length = 8 * Math.ceil((4 + text.length) / 8) - 4
  const writer = new Writer(4 + length + bodyBytes)
  writer.u32(length)
  writer.reserve(length).fill(0x20).set(text)
  return { bytes: writer.bytes, body: writer.reserve(bodyBytes) }
}

const decoder = new TextDecoder()

/** Null: it is malformed. */
export function decodeMessage(bytes: Uint8Array): Message | null {
  try {
    const reader = new Reader(bytes, (problem) => new GrapevineError('malformed', 'peer', problem))
    const length = reader.u32()
    if (length > MAX_HEADER_BYTES) return null
    return { ...header.parse(JSON.parse(decoder.decode(reader.bytes(length)))), body: reader.bytes(reader.remaining) }
  } catch {
    return null
  }
}
