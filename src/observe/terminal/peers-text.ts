/** The terminal output of `grapevine peers`: the known peers, their state, why their messages were refused, and the bans. */

import type { JoinFailure, PeerState } from '../events.ts'
import { count, duration, mean, terminalSafe } from '../format.ts'
import { bestAddress } from './addresses-text.ts'
import { nameColumns, stateOf } from './status-text.ts'
import { table } from './table.ts'

export interface PeerRow {
  readonly id: string
  /** Null if the peer gave no name. */
  readonly name: string | null
  readonly trusted: boolean
  readonly state: PeerState
  readonly joinFailure?: JoinFailure
  /** The addresses at which the peer is connected, or that it announced. */
  readonly addresses: readonly string[]
  readonly steps: number | null
  readonly returnMean: number | null
  readonly mixes: number
  /** Refusals by code. */
  readonly refused: Readonly<Record<string, number>>
  /** Times are Unix seconds. `untilSeconds` is null if the ban lasts until it is lifted. */
  readonly ban: { readonly why: string; readonly sinceSeconds: number; readonly untilSeconds: number | null } | null
}

export function peersText(rows: readonly PeerRow[], unixSeconds: number): string[] {
  if (rows.length === 0) return ['no other peers are known']
  const [named = [], ...names] = nameColumns(rows)
  const head = ['PEER', ...named, 'STATE', 'STEPS', 'RETURN', 'MIXES', 'REFUSED', 'ADDRESS']
  const body = rows.map((row, i) => [
    row.id,
    ...names[i]!,
    stateOf(row),
    count(row.steps),
    mean(row.returnMean),
    count(row.mixes),
    Object.entries(row.refused)
      .map(([code, times]) => `${code} ${count(times)}`)
      .join(', ') || '-',
    terminalSafe(withoutPeer(bestAddress(row.addresses) ?? '-')),
  ])
  const notes = rows.flatMap(({ id, ban, joinFailure }) => {
    if (ban !== null) return [banLine(id, ban, unixSeconds)]
    return joinFailure === undefined ? [] : [`${id} could not join: ${terminalSafe(joinFailure.reason)}`]
  })
  return [
    ...table([head, ...body], [false, ...named.map(() => false), false, true, true, true, false, false]),
    ...(notes.length === 0 ? [] : ['', ...notes]),
  ]
}

function banLine(id: string, ban: NonNullable<PeerRow['ban']>, unixSeconds: number): string {
  const end = ban.untilSeconds === null ? 'until --unban' : `for another ${duration(Math.max(0, ban.untilSeconds - unixSeconds))}`
  return `${id} is banned ${end}: ${terminalSafe(ban.why)}`
}

function withoutPeer(address: string): string {
  return address.replace(/\/p2p\/[^/]+$/, '')
}
