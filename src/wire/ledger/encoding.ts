/**
 * The ledger and its messages as JSON, between peers and in a data folder. An entry is a list of its values in a fixed order, which halves
 * its bytes. Unknown fields, and further values at the end of a list, are ignored. Decoding refuses absurd numbers and unprintable names.
 */
import * as z from 'zod/mini'
import { ENTRY_STATES, type Entries, type Entry, type HeldLedger, type Ledger, type Terms } from '../../ports/ledger.ts'
import { parsedJson } from '../../util/json.ts'
import { MAX_PEER_NAME_LENGTH } from '../limits.ts'

/** The largest message without a whole ledger, in bytes. An entry with every warning and span has about 1,100, and the terms 400. */
export const MAX_NEWS_BYTES = 2_048

/** The largest whole ledger, in bytes: 4,096 running peers and the departed ones, at about 350 bytes each. */
export const MAX_LEDGER_BYTES = 2_097_152

/** The most steps and seconds of one peer: a million steps a second for four months, and ten years. */
export const MAX_ENTRY_STEPS = 1e13
const MAX_ENTRY_SECONDS = 315_360_000

const MAX_STANDING_WARNINGS = 8

/** The most spans in a report. The time of earlier ones stays in `runSeconds`. */
export const MAX_SPANS = 16

/** The time on the clock that connected peers share, and how long that clock has been in use. */
export interface ClockReading {
  readonly seconds: number
  readonly ageSeconds: number
}

/** What one peer tells others about the ledger: by gossip, as a request, or as the answer to a request. */
export interface News {
  /** The sender's own entry. */
  readonly entry: Entry
  readonly terms: Terms | null
  /** Whether the sender itself ends with these terms. If not, they may be left over from an earlier part of the run. */
  readonly endsWithRun: boolean
  /** In a request: a digest of the sender's ledger. The answer has the whole ledger if the responder's digest differs. */
  readonly digest?: number | undefined
  readonly ledger?: Ledger | undefined
  /** In an answer. */
  readonly clock?: ClockReading | undefined
}

const upTo = (most: number) => z.number().check(z.gte(0), z.lte(most))
const [steps, seconds, order] = [upTo(MAX_ENTRY_STEPS), upTo(MAX_ENTRY_SECONDS), z.int().check(z.gte(0))]
const peerId = z.string().check(z.regex(/^[A-Za-z0-9]{1,64}$/))
const list = <const Items extends [z.ZodMiniType, ...z.ZodMiniType[]]>(...items: Items) => z.tuple(items, z.unknown())

const name = list(order, z.string().check(z.maxLength(MAX_PEER_NAME_LENGTH), z.regex(/^\P{C}+$/u)))
const heartbeat = list(order, order, z.enum(ENTRY_STATES), z.nullable(steps), z.nullable(z.number()))
const warnings = z.array(list(z.string().check(z.regex(/^[a-z_]{1,32}$/)), steps)).check(z.maxLength(MAX_STANDING_WARNINGS))
const moment = z.number().check(z.gte(-1e11), z.lte(1e11))
const spans = z.readonly(z.array(z.readonly(z.tuple([moment, seconds]))).check(z.maxLength(MAX_SPANS)))
const report = list(
  order,
  order,
  z.boolean(),
  z.nullable(z.number()),
  z.nullable(steps),
  z.nullable(steps),
  z.nullable(seconds),
  warnings,
  spans,
)
const packedEntry = list(steps, seconds, seconds, steps, z.nullable(name), z.nullable(heartbeat), z.nullable(report))

function packed({ steps, seconds, runSeconds, aloneStepsPerSecond, name, heartbeat: h, report: r }: Entry): z.infer<typeof packedEntry> {
  const codes = r?.warnings.map((warning): [string, number] => [warning.code, warning.steps]) ?? []
  return [
    steps,
    seconds,
    runSeconds,
    aloneStepsPerSecond,
    name && [name.incarnation, name.text],
    h && [h.incarnation, h.clockMs, h.state, h.stepsPerSecond, h.returnMean],
    r && [r.incarnation, r.clockMs, r.isTraining, r.successRate, r.savedSteps, r.fastestStepsPerSecond, r.secondsLeft, codes, r.spans],
  ]
}

function unpacked([steps, seconds, runSeconds, aloneStepsPerSecond, name, h, r]: z.infer<typeof packedEntry>): Entry {
  return {
    ...{ steps, seconds, runSeconds, aloneStepsPerSecond },
    name: name && { incarnation: name[0], text: name[1] },
    heartbeat: h && { incarnation: h[0], clockMs: h[1], state: h[2], stepsPerSecond: h[3], returnMean: h[4] },
    report: r && {
      ...{ incarnation: r[0], clockMs: r[1], isTraining: r[2], successRate: r[3], savedSteps: r[4], spans: r[8] },
      ...{ fastestStepsPerSecond: r[5], secondsLeft: r[6], warnings: r[7].map(([code, steps]) => ({ code, steps })) },
    },
  }
}

const entry = z.pipe(packedEntry, z.transform(unpacked))
const entries = z.object({
  // An id is never a name that every object has, such as "constructor".
  byPeer: z.record(peerId.check(z.refine((id) => !(id in {}))), entry),
  summed: z.object({ peers: order, steps: order, mostSteps: steps }),
})
const positive = z.number().check(z.positive())
const budget = z.object({
  kind: z.string().check(z.regex(/^\w{1,16}$/)),
  steps: z.optional(positive),
  total: z.optional(positive),
  minutes: z.optional(positive),
})
const horizon = z.object({
  horizonSteps: positive,
  horizonCounts: z.exactOptional(z.enum(['peer', 'total'])),
  horizonSeconds: z.exactOptional(positive),
  horizonOpen: z.exactOptional(z.literal(true)),
})
const terms = z.nullable(
  z.object({
    incarnation: order,
    by: z.nullable(peerId),
    budget: z.nullable(budget),
    horizon: z.nullable(horizon),
    ended: z.nullable(z.string().check(z.regex(/^[\w .+-]{1,64}$/))),
  }),
)
const ledger = z.object({ terms, trusted: entries, guests: entries })
const clock = z.optional(z.object({ seconds: moment, ageSeconds: seconds }))
const news = z.object({ clock, entry, terms, endsWithRun: z.boolean(), digest: z.optional(order), ledger: z.optional(ledger) })
const held = z.object({ ledger, heard: z.array(peerId) })

function packedLedger({ terms, trusted, guests }: Ledger): object {
  const side = ({ byPeer, summed }: Entries) => ({
    byPeer: Object.fromEntries(Object.entries(byPeer).map(([id, one]) => [id, packed(one)])),
    summed,
  })
  return { terms, trusted: side(trusted), guests: side(guests) }
}

export function encodeNews(news: News): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ ...news, entry: packed(news.entry), ledger: news.ledger && packedLedger(news.ledger) }))
}

/** Simulated peers all receive the same bytes, and so share what was decoded from them. */
const decoded = new WeakMap<Uint8Array, News | null>()

/** Returns null if `bytes` are malformed. They must not change afterwards. */
export function decodeNews(bytes: Uint8Array): News | null {
  if (!decoded.has(bytes)) decoded.set(bytes, news.safeParse(parsedJson(bytes)).data ?? null)
  return decoded.get(bytes)!
}

export function ledgerText({ ledger, heard }: HeldLedger): string {
  return JSON.stringify({ ledger: packedLedger(ledger), heard })
}

/** Returns null if `text` is missing, too long or malformed. */
export function readLedger(text: string | Uint8Array | null): HeldLedger | null {
  return text === null || text.length > MAX_LEDGER_BYTES ? null : (held.safeParse(parsedJson(text)).data ?? null)
}
