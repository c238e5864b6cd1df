/**
 * Messages within a group: peers that train synchronously, and combine their gradients or parameter changes by all-reduce. Layout: the
 * header's length (4 bytes); the header as JSON, padded with spaces so that the body starts at a multiple of 8; then the body. A body has
 * `sums` float64 numbers, followed by the values as float32, or as float16 to be multiplied by the header's `scale`. Unknown header fields
 * are skipped.
 *
 * A member's contribution to an all-reduce (`part`) is sent for every minibatch, so its header is binary: a length of 0, then the fields in
 * the order of `encodePart`.
 */
import { fromString } from 'uint8arrays/from-string'
import * as z from 'zod/mini'
import { GrapevineError } from '../../util/errors.ts'
import { Reader, Writer } from '../binary.ts'

/** The most members in a group. Each member sends to every other, so the number of messages grows with the square of this limit. */
export const MAX_GROUP_PEERS = 16

/** The limit on a header, in bytes. The largest one, a `roll` message with the statuses of a full group, takes 20 kB. */
export const MAX_HEADER_BYTES = 32_768

const amount = z.number().check(z.nonnegative())
const count = z.int().check(z.nonnegative())
const digest = count.check(z.maximum(0xffff_ffff))
const peer = z.string().check(z.maxLength(64))
/** Names the numerical backend that computes a peer's updates. */
const engineName = z.string().check(z.maxLength(64))
const perMember = <T extends z.ZodMiniType>(item: T) => z.array(item).check(z.maxLength(MAX_GROUP_PEERS))
const milliseconds = z.number().check(z.positive(), z.maximum(1e8))

/**
 * A member's status at the start of an iteration.
 * - `serial` is a random number that identifies this status, and `digest` is a hash of the member's training state.
 * - `scheduleAt` is the member's position in the hyperparameter schedules, and `share` is its fraction of the group's work.
 * - `reaches` lists the peers that the member is willing to form a group with.
 * - `mixes` is true if the member has a pending parameter difference from averaging with a peer outside the group.
 * - `link` is the member's measured link to the others, and `aloneMs` was its iteration time before it joined.
 * - `growth.wanted` is the factor by which the member wants minibatches enlarged, and `growth.room` is the multiple of the usual rollout
 *   that it has room for.
 */
const status = z.object({
  ...{ id: peer, serial: count, digest, steps: amount, scheduleAt: amount, iterationMs: milliseconds },
  ...{ share: amount.check(z.maximum(1)), reaches: z.array(peer).check(z.maxLength(2 * MAX_GROUP_PEERS)), mixes: z.boolean() },
  aloneMs: z.optional(milliseconds),
  growth: z.optional(z.object({ wanted: amount, room: amount })),
  link: z.optional(z.object({ latencyMs: amount, msPerByte: amount })),
})

/** Identifies an iteration by its number, a digest of its members' statuses, and a digest of the state that it starts from. */
const tag = z.object({ iteration: count, members: digest, digest })

/**
 * The plan of one iteration. The members' `statuses` are sorted by id, each with that member's share of the iteration. `source` is
 * the peer whose state all start from. `isNew` is true if the members differ from those of the previous iteration.
 */
const plan = z.object({ tag, statuses: perMember(status), source: peer, isNew: z.boolean() })

const payload = { sums: count, scale: z.optional(amount) }

const header = z.discriminatedUnion('kind', [
  // Gossiped by a peer that can be in a group. `iterationMs` is its iteration time when training alone. Peers with the same `engine`
  // compute bit-identical optimiser steps.
  z.object({ kind: z.literal('presence'), members: perMember(peer), iterationMs: milliseconds, engine: engineName }),
  // A request to join the group. A null `status` withdraws the request.
  z.object({ kind: z.literal('knock'), status: z.nullable(status) }),
  // Accepts a join request, and gives the new member the plan of its first iteration.
  z.object({ kind: z.literal('welcome'), plan }),
  // A member's status for the next iteration. `tag` identifies the iteration that has just ended. `newcomers` ask to join.
  z.object({ kind: z.literal('roll'), tag, status, newcomers: perMember(status) }),
  // The source peer's training state, sent to the members whose state differs.
  z.object({ kind: z.literal('state'), tag, ...payload }),
  // The sender is alive, but is waiting for a third peer.
  z.object({ kind: z.literal('waiting') }),
  // The sender continues without the receiver.
  z.object({ kind: z.literal('parted'), tag }),
  // Measures the link. The receiver replies with an `echo` that has the same `serial`.
  z.object({ kind: z.literal('probe'), serial: count }),
  z.object({ kind: z.literal('echo'), serial: count }),
])

export type MemberStatus = z.infer<typeof status>
export type Tag = z.infer<typeof tag>
export type Plan = z.infer<typeof plan>

/** The header of a member's contribution to an all-reduce. */
interface PartHeader {
  readonly kind: 'part'
  readonly tag: Tag
  /** The sequence number of the all-reduce. */
  readonly exchange: number
  /** The number of samples from which the sender computed its values. The all-reduce weights the values by it. */
  readonly weight: number
  /** One bit for each member, by its position in the group. A set bit means that the sender has refused that member's contribution. */
  readonly refused: number
  /** How many float64 numbers begin the body. They are statistics that the all-reduce adds up, whereas it averages the values. */
  readonly sums: number
  /** The factor for float16 values. Absent if the values are float32. */
  readonly scale?: number | undefined
}

const PART_HEADER_BYTES = 48

export type Header = z.infer<typeof header> | PartHeader
export type Kind = Header['kind']
export type Message<Of extends Kind = Kind> = Extract<Header, { kind: Of }> & { readonly body: Uint8Array }

export function sameTag(a: Tag, b: Tag): boolean {
  return a.iteration === b.iteration && a.members === b.members && a.digest === b.digest
}

/** Encodes the header. The caller fills in `body`, which is a view of the last `bodyBytes` of `bytes`. */
export function encodeMessage(head: Header, bodyBytes = 0): { readonly bytes: Uint8Array; readonly body: Uint8Array } {
  if (head.kind === 'part') return encodePart(head, bodyBytes)
  const text = fromString(JSON.stringify(head))
  const length = 8 * Math.ceil((4 + text.length) / 8) - 4
  const writer = new Writer(4 + length + bodyBytes)
  writer.u32(length)
  writer.reserve(length).fill(0x20).set(text)
  return { bytes: writer.bytes, body: writer.reserve(bodyBytes) }
}

function encodePart({ tag, exchange, refused, sums, weight, scale = 0 }: PartHeader, bodyBytes: number) {
  const writer = new Writer(PART_HEADER_BYTES + bodyBytes)
  for (const value of [0, exchange, refused, sums, tag.members, tag.digest]) writer.u32(value)
  writer.u53(tag.iteration)
  writer.f64(weight)
  writer.f64(scale)
  return { bytes: writer.bytes, body: writer.reserve(bodyBytes) }
}

function decodePart(reader: Reader): Message<'part'> | null {
  const [exchange, refused, sums] = [reader.u32(), reader.u32(), reader.u32()]
  const tag = { members: reader.u32(), digest: reader.u32(), iteration: reader.u53() }
  const [weight, scale] = [reader.f64(), reader.f64()]
  if (!(weight >= 0 && scale >= 0 && Number.isFinite(weight + scale))) return null
  return { kind: 'part', tag, exchange, refused, sums, weight, scale: scale || undefined, body: reader.bytes(reader.remaining) }
}

const decoder = new TextDecoder()

/** Returns null if the message is malformed. */
export function decodeMessage(bytes: Uint8Array): Message | null {
  try {
    const reader = new Reader(bytes, (problem) => new GrapevineError('malformed', 'peer', problem))
    const length = reader.u32()
    if (length === 0) return decodePart(reader)
    if (length > MAX_HEADER_BYTES) return null
    return { ...header.parse(JSON.parse(decoder.decode(reader.bytes(length)))), body: reader.bytes(reader.remaining) }
  } catch {
    return null
  }
}
