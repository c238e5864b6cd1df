/** The results of `--of swarm` as a text table. */

import type { PeerResult } from '../../daemon/results/swarm-choice.ts'
import { meanWithError } from '../../observe/figure.ts'
import { count, duration, peerLabel, percent, plural, terminalSafe } from '../../observe/format.ts'
import { table } from '../../observe/terminal/table.ts'

/** Returns the empty string if there are no results. */
export function peerTable(peers: readonly PeerResult[] | undefined): string {
  if (peers === undefined) return ''
  const ofSuccess = <T>(cell: T) => (peers.some(({ successRate }) => successRate !== undefined) ? [cell] : [])
  const isSearch = peers.some(({ member }) => member !== undefined)
  const rows = peers.map((row) => {
    const { peer: id, name } = row
    const isShared = name !== null && peers.some((other) => other.name === name && other.peer !== id)
    const label = peerLabel({ id, name: name ?? undefined }) + (isShared ? ` ${peerLabel({ id })}` : '')
    return [
      label,
      ...(isSearch ? [count(row.member ?? null), count(row.steps ?? null)] : [count(row.version)]),
      count(row.episodes || null),
      meanWithError({ ...row, std: row.deviation }),
      ...ofSuccess(row.successRate === undefined ? '-' : percent(row.successRate)),
      sourceText(row),
    ]
  })
  const head = ['PEER', ...(isSearch ? ['CANDIDATE', 'STEPS'] : ['VERSION']), 'EPISODES', 'RETURN', ...ofSuccess('SUCCESS'), 'POLICY']
  const isNumber = head.map((_, column) => column > 0 && column < head.length - 1)
  return `${table([head, ...rows], isNumber).join('\n')}\n`
}

function sourceText({ source, ageSeconds, problem }: PeerResult): string {
  if (source === 'own' || source === 'fetched') return source === 'own' ? "this folder's" : 'fetched now'
  const age = (seconds: number) => (seconds < 60 ? plural(seconds, 'second') : duration(seconds))
  const what = source === 'kept' ? `fetched ${age(ageSeconds!)} ago` : 'none'
  return problem === null ? what : `${what}; ${terminalSafe(problem)}`
}
