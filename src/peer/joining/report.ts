/** The joiner's side of a failed join: it tells the peers that it has reached why it gives up. membership/failed-joins.ts receives that. */
import type { Network } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import { encodeJoinReport, JOIN_CODE } from '../../wire/join-report.ts'
import { JOIN_REPORT_PROTOCOL } from '../../wire/protocol.ts'
import { JOIN_REPORT_MS } from './limits.ts'

/** Never rejects, and takes at most JOIN_REPORT_MS. */
export async function reportFailedJoin(network: Network, error: unknown, name: string | null): Promise<void> {
  const report = encodeJoinReport({ code: codeOf(error), name })
  const options = { maxResponseBytes: 1, timeoutMs: JOIN_REPORT_MS, overRelay: true }
  await Promise.allSettled(network.peers().map(({ id }) => network.request(id, JOIN_REPORT_PROTOCOL, report, options)))
}

function codeOf(error: unknown): string {
  if (!(error instanceof GrapevineError)) return 'failed'
  const code = error.code === 'cannot_join' ? (error.data.obstacle ?? error.data.field ?? error.code) : error.code
  return typeof code === 'string' && JOIN_CODE.test(code) ? code : 'failed'
}
