/** What a trusted peer of version 0.8.0 reports about its run, in place of the ledger. It is JSON, whose unknown fields are ignored. */
import * as z from 'zod/mini'
import { parsedJson } from '../util/json.ts'

export const MAX_OVERVIEW_BYTES = 1_024

const positive = z.number().check(z.positive())

const budgetFields = {
  kind: z.string().check(z.regex(/^\w{1,16}$/)),
  steps: z.optional(positive),
  total: z.optional(positive),
  minutes: z.optional(positive),
}

export const budgetSchema = z.object(budgetFields)

export const horizonSchema = z.object({
  horizonSteps: positive,
  horizonCounts: z.exactOptional(z.enum(['peer', 'total'])),
  horizonSeconds: z.exactOptional(positive),
  horizonOpen: z.exactOptional(z.literal(true)),
})

export const endedSchema = z.string().check(z.regex(/^[\w .+-]{1,64}$/))

/** A number that rises at each restart of the run's creator, so that the latest command wins. */
const incarnation = z.int().check(z.nonnegative())

const schema = z.object({
  /** How long the run has trained. Null if the sender does not know. */
  seconds: z.nullable(z.number().check(z.nonnegative())),
  /** The highest steps per second of any peer while no other trained. Null if that was never measured. */
  alone: z.nullable(positive),
  /** Absent unless the sender itself ends with the run's budget. */
  budget: z.optional(z.object({ incarnation, ...budgetFields })),
  /** The horizon of the schedules, if the creator has continued the run with another budget. */
  continued: z.optional(z.object({ incarnation, horizon: horizonSchema })),
  /** The reason with which the sender stops because the budget is spent, or the goal is reached. */
  ended: z.optional(endedSchema),
})

export type Overview = z.infer<typeof schema>

export const encodeOverview = (overview: Overview): Uint8Array => new TextEncoder().encode(JSON.stringify(overview))

/** Null if `bytes` are malformed. */
export const decodeOverview = (bytes: Uint8Array): Overview | null => schema.safeParse(parsedJson(bytes)).data ?? null
