/**
 * What a peer that could not join tells the peers that it has reached, as JSON. A report has a code and a name, and never the error's
 * message, which may hold paths and an invite token. Its receiver supplies the words.
 */
import * as z from 'zod/mini'
import { parsedJson } from '../util/json.ts'
import { printableName } from './credential.ts'

/** The largest report, in bytes. The longest valid one has about 260. */
export const MAX_JOIN_REPORT_BYTES = 512

/** Any code is accepted in this form, so that a later release can add codes. */
export const JOIN_CODE = /^[a-z_]{1,32}$/

export interface JoinReport {
  readonly code: string
  /** The sender's `--peer-name`, or null if it has none. */
  readonly name: string | null
}

const schema = z.object({ code: z.string().check(z.regex(JOIN_CODE)), name: z.nullable(z.string()) })

export function encodeJoinReport({ code, name }: JoinReport): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ code, name: printableName(name ?? '') }))
}

/** Returns null for a malformed report. */
export function decodeJoinReport(bytes: Uint8Array): JoinReport | null {
  const { data } = schema.safeParse(parsedJson(bytes))
  return data === undefined ? null : { code: data.code, name: printableName(data.name ?? '') }
}
