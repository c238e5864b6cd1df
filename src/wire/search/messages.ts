/**
 * Messages of a hyperparameter search. A candidate is one set of weights and hyperparameters; the format calls it `member` or MEMBER. Both
 * decoders throw `bad_search` (the sender's fault), and skip unknown fields.
 *
 * A claim is a gossiped JSON message. It lists a peer's candidates with their scores, and the latest cases in which one of them was
 * replaced by a copy of another.
 *
 * A candidate is downloaded over /grapevine/search/2 in the same way as a snapshot (state.ts), after a two-byte request: MEMBER and the
 * candidate's number. Its layout, little-endian: the length of a JSON header (4 bytes), the header, the number of optimiser moment values
 * (4), those values as float32, and a replica (replica.ts).
 */
import * as z from 'zod/mini'
import type { CandidateState, CandidateStatus, Copy } from '../../ports/search.ts'
import { GrapevineError } from '../../util/errors.ts'
import { parsedJson } from '../../util/json.ts'
import { Reader, Writer } from '../binary.ts'
import { readFloats, writeFloats } from '../floats.ts'
import { PROTOCOL_VERSION } from '../protocol.ts'
import { decodeReplica, encodeReplica } from '../replica.ts'

export const SEARCH_PROTOCOL = `/grapevine/search/${PROTOCOL_VERSION[0]}`

/** Gossip topic of a run's claims; `run` is the run id in hex. */
export function claimTopic(run: string): string {
  return `/grapevine/${PROTOCOL_VERSION[0]}/${run}/search`
}

/** The request kind that asks for a candidate's download offer. The number differs from all request kinds in state.ts. */
export const MEMBER = 64

/** The one-byte request by which a joining peer asks for its position in the order of joining. The response is also one byte. */
export const PLACE = 65

/**
 * The largest claim, in bytes. In the largest search space, four candidates with all their scores and CLAIMED_COPIES copies take 20,000
 * bytes.
 */
export const MAX_CLAIM_BYTES = 32_768

/** The most candidates on one peer. A peer that searches alone has this many. */
const MAX_MEMBERS = 4

/** The most scores per candidate in a claim. A candidate keeps fewer than this. */
const MAX_SCORES = 64

/**
 * The most copy events in a claim. Worse candidates copy better ones at each selection. This covers two selections on a peer with four
 * candidates, so no event is missed if one claim is lost.
 */
export const CLAIMED_COPIES = 6

/** The longest peer id in characters, with room to spare. */
const MAX_ID_LENGTH = 64

export interface Claim {
  /** A peer's claims are ordered by `incarnation`, which rises with each restart, then by `sequence`. */
  readonly incarnation: number
  readonly sequence: number
  readonly members: readonly CandidateStatus[]
  readonly copies: readonly Omit<Copy, 'peer'>[]
}

const count = z.int().check(z.nonnegative())
const member = count.check(z.lt(MAX_MEMBERS))
/** A candidate's hyperparameters, by name. */
const values = z.record(z.string(), z.number())
/** A candidate's `mean` return and its standard `error`, after `steps` training steps. */
const scores = z.array(z.object({ steps: count, mean: z.number(), error: z.number().check(z.nonnegative()) })).check(
  z.maxLength(MAX_SCORES),
  z.refine((all) => all.every(({ steps }, i) => i === 0 || steps >= all[i - 1]!.steps)),
)
/** Candidate `member` became a copy of `fromMember` on `fromPeer`, because it scored worse, diverged, or was added when a peer left. */
const copy = z.object({
  ...{ member, fromMember: member, fromPeer: z.string().check(z.regex(/^\w+$/), z.maxLength(MAX_ID_LENGTH)) },
  reason: z.enum(['behind', 'diverged', 'added']),
  ...{ steps: count, fromSteps: count, score: z.nullable(z.number()), fromScore: z.nullable(z.number()), oldValues: values, values },
})
const claim = z.object({
  incarnation: count,
  sequence: count,
  members: z
    .array(z.object({ member, steps: count, values, scores }))
    .check(z.refine((all) => new Set(all.map((one) => one.member)).size === all.length)),
  copies: z.array(copy).check(z.maxLength(CLAIMED_COPIES)),
})
const header = z.object({ values, scheduleSteps: count, optimiserSteps: count })

export function encodeClaim(given: Claim): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(claim.parse(given)))
}

export function decodeClaim(bytes: Uint8Array): Claim {
  return parsed(claim, bytes)
}

export function encodeCandidate({ values, scheduleSteps, moments, ...replica }: CandidateState): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify({ values, scheduleSteps, optimiserSteps: moments.steps }))
  const rest = encodeReplica({ ...replica, version: 0 })
  const writer = new Writer(8 + text.length + moments.values.byteLength + rest.length)
  writer.u32(text.length)
  writer.set(text)
  writer.u32(moments.values.length)
  writeFloats(moments.values, writer.reserve(moments.values.byteLength))
  writer.set(rest)
  return writer.bytes
}

/** Throws `bad_search` or `bad_replica`. The learner checks whether the moments, target parameters and normalisers fit its model. */
export function decodeCandidate(bytes: Uint8Array, parameterCount: number): CandidateState {
  const reader = new Reader(bytes, bad)
  const { values, scheduleSteps, optimiserSteps } = parsed(header, reader.bytes(reader.u32()))
  const floats = reader.bytes(4 * reader.u32())
  const moments = { steps: optimiserSteps, values: new Float32Array(floats.length / 4) }
  readFloats(floats, moments.values)
  const { version: _, ...replica } = decodeReplica(reader.bytes(reader.remaining), parameterCount)
  return { ...replica, values, scheduleSteps, moments }
}

function parsed<T>(schema: z.ZodMiniType<T>, bytes: Uint8Array): T {
  if (bytes.length > MAX_CLAIM_BYTES) throw bad(`its text of ${bytes.length} bytes is over the limit of ${MAX_CLAIM_BYTES}`)
  const result = schema.safeParse(json(bytes))
  if (!result.success) throw bad('it does not have the fields of one')
  return result.data
}

function json(bytes: Uint8Array): unknown {
  const value = parsedJson(bytes)
  if (value === undefined) throw bad('it is no JSON')
  return value
}

function bad(problem: string): GrapevineError {
  return new GrapevineError('bad_search', 'peer', `A message of the search was refused: ${problem}.`)
}
