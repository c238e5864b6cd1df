/** What a trusted peer reports about its run as a whole. It travels as JSON, whose unknown fields are ignored. */
import * as z from 'zod/mini'
import { parsedJson } from '../util/json.ts'

export const MAX_OVERVIEW_BYTES = 1_024

const positive = z.number().check(z.positive())

/** The `--until` of the run's creator. `incarnation` rises at each restart of the creator, so the latest command wins. */
export interface Budget {
  readonly incarnation: number
  readonly kind: string
  readonly steps?: number | undefined
  readonly total?: number | undefined
  readonly minutes?: number | undefined
}

// `Budget` is not inferred from this schema, because the package's published types must not need zod.
const budgetSchema = z.object({
  incarnation: z.number(),
  kind: z.string(),
  steps: z.optional(positive),
  total: z.optional(positive),
  minutes: z.optional(positive),
})

const horizonSchema = z.object({
  horizonSteps: positive,
  horizonCounts: z.exactOptional(z.enum(['peer', 'total'])),
  horizonSeconds: z.exactOptional(positive),
  horizonOpen: z.exactOptional(z.literal(true)),
})

const schema = z.object({
  /** How long the run has trained. Null if the sender does not know. */
  seconds: z.nullable(z.number().check(z.nonnegative())),
  /** The highest steps per second of any peer while no other trained. Null if that was never measured. */
  alone: z.nullable(positive),
  /** Absent unless the sender itself ends with the run's budget. */
  budget: z.optional(budgetSchema),
  /** The horizon of the schedules, if the creator has continued the run with another budget, in its start with this number. */
  continued: z.optional(z.object({ incarnation: z.number(), horizon: horizonSchema })),
  /** The reason with which the sender stops because the budget is spent, or the goal is reached. */
  ended: z.optional(z.string().check(z.regex(/^[\w .+-]{1,64}$/))),
})

export type Overview = z.infer<typeof schema>

export const encodeOverview = (overview: Overview): Uint8Array => new TextEncoder().encode(JSON.stringify(overview))

/** Null if `bytes` are malformed. */
export const decodeOverview = (bytes: Uint8Array): Overview | null => schema.safeParse(parsedJson(bytes)).data ?? null
