/**
 * What a peer found when it played the run's sample (envs/rehearsal/sample), as JSON on a gossip topic and to trusted neighbours. A report has only codes and numbers: its
 * receiver takes the field's name and the expected value from its own copy of the sample.
 */
import * as z from 'zod/mini'
import { parsedJson } from '../util/json.ts'

/** The largest report, in bytes. The longest valid one has about 170. */
export const MAX_SAMPLE_REPORT_BYTES = 256

const index = z.int().check(z.nonnegative())

const schema = z.object({
  /** False if the peer could not play the sample. */
  played: z.boolean(),
  /** Set if the peer takes no part in the run because of what it reports. */
  leaves: z.optional(z.literal(true)),
  /** Set by a host that lacks a folder which was too large to be copied. */
  uncopied: z.optional(z.literal(true)),
  /** The first difference. `field` counts the fields of the sample's frame, and only a trusted receiver gets `actual`, the sender's value. */
  difference: z.optional(
    z.object({ episode: index, step: index, field: index, element: z.nullable(index), actual: z.optional(z.number()) }),
  ),
  /** For a guest, which has no single values to compare: the place in SUMS (envs/rehearsal/sample/sums.ts) of the sum that differs. */
  sum: z.optional(index),
  /** The number of entries that differ among the files of listed folders. */
  files: index,
})

export type SampleReport = z.infer<typeof schema>

export function encodeSampleReport(report: SampleReport): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(report))
}

/** Returns null for a malformed report. */
export function decodeSampleReport(bytes: Uint8Array): SampleReport | null {
  return schema.safeParse(parsedJson(bytes)).data ?? null
}
