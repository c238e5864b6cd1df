/** The terminal output of `grapevine status`: the run, this peer's progress, and a table of the other peers. */

import type { Gain, PeerStatus, TrustScope } from '../events.ts'
import { bounded, compact, count, duration, mean, percent, plural, shownSpeed, terminalSafe } from '../format.ts'
import { candidateRows, namesIn, spaceText } from '../search/text.ts'
import { addressLines } from './addresses-text.ts'
import { infoTexts } from './info-text.ts'
import { runTable, timeText, totalsText, warningLines } from './run-text.ts'
import { table } from './table.ts'

/** The text for a peer that has no direct connection to any other peer of its run. */
export const RELAYED_ONLY = 'reachable only through a relay; learning alone until a direct connection is made'

const TRUSTS: Readonly<Record<TrustScope, string>> = {
  all: 'all peers of the run',
  invited: 'peers that join with the invite token, and your own in a run on loopback; any other is untrusted, and only averages',
  none: "no other peer, because it does not have the run's secret; it only averages",
}

/** Describes whom a peer trusts. The mention of averaging is dropped in a hyperparameter search, which does not average. */
function trustsText(trusts: TrustScope, search: PeerStatus['search']): string {
  return search === undefined ? TRUSTS[trusts] : TRUSTS[trusts].replace(/(, and|; it) only averages$/, '')
}

/** `ofPeers` replaces the table of the run's peers. */
export function statusText(status: PeerStatus, ofPeers = runPeers(status)): string[] {
  const alive = status.peers.filter((peer) => peer.state === 'alive').length
  const speed = shownSpeed(status)
  const rate = speed === null ? '' : `, ${count(speed)}/s`
  const rows: [string, string][] = [
    ['run', `${terminalSafe(status.name)} (${status.run.slice(0, 12)})`],
    [
      status.observing === true ? 'following' : 'training',
      `${terminalSafe(status.environment)} with ${status.algorithm} (${status.engine})`,
    ],
    ['progress', `${plural(status.steps, 'step')}${rate}, ${plural(status.updates, 'update')}, ${plural(status.episodes, 'episode')}`],
    ...row('swarm', status.swarm && `${totalsText(status.swarm)} of all known peers together`),
    ...row('time', status.wholeRun && timeText(status.wholeRun)),
    ...row('gain', status.gain && gainText(status.gain)),
    [
      'mean return',
      `${bounded(status.returnMean, status.returnBound)} over the last 100 ${status.opponent === undefined ? 'episodes' : `games against ${terminalSafe(status.opponent)}`}`,
    ],
    ...row('success rate', status.successRate === undefined ? undefined : percent(status.successRate)),
    ...summaryRows(status.summary),
    ...infoTexts(status).map((text, i): [string, string] => [i === 0 ? 'info' : '', text]),
    status.search === undefined
      ? ['averaging', `${terminalSafe(status.averaging ?? status.strategy)}${agreementText(status.consensusDistance)}`]
      : ['search', spaceText(status.search.space)],
    ...row('sharing', status.cooperation),
    ...row('trusts', status.trusts && trustsText(status.trusts, status.search)),
    ['peer', status.peer],
    ...row('peer name', status.peerName),
    ...addressLines(status.addresses).map((address, i): [string, string] => [i === 0 ? 'addresses' : '', address]),
    ...reach(status),
    ['up', duration(status.uptimeSeconds)],
    ...Object.entries(status.choice ?? {}).flatMap(([name, text]) => row(name, text)),
    ...row('machine', status.machine?.summary),
    ...row('kernels', status.kernels?.summary),
    ...row('forecast', status.forecast),
    ['others', `${count(alive)} alive of ${count(status.peers.length)} known`],
  ]
  const lines = rows.map(([name, value]) => `${name.padEnd(12)} ${value}`)
  const tables = [candidateTable(status), ofPeers, status.peers.length === 0 ? [] : peerTable(status)]
  return [...lines, ...tables.flatMap((rows) => (rows.length === 0 ? [] : ['', ...rows]))]
}

/** The relative consensus distance in plain words, as a clause. Empty if the distance is not known. */
function agreementText(distance: number | null): string {
  if (distance === null) return ''
  return `; the peers' weights ${distance === 0 ? 'are identical' : `differ by ${Number((100 * distance).toPrecision(2))}%`}`
}

function runPeers({ wholeRun }: PeerStatus): string[] {
  return wholeRun === undefined ? [] : [...(wholeRun.peers.length > 1 ? runTable(wholeRun) : []), ...warningLines(wholeRun)]
}

/** The table of a search's best `most` candidates with their values. Empty if the run is not a search. */
export function candidateTable(status: PeerStatus, most = Number.POSITIVE_INFINITY): string[] {
  if (status.search === undefined) return []
  const [head = [], ...rows] = candidateRows(status.search, namesIn(status))
  const right = head.map((_, column) => column > 0)
  return [...table([head, ...rows.slice(0, most)], right), ...moreText(rows.length, most)]
}

/** The note under a table that shows only `most` of its `rows`. */
export function moreText(rows: number, most: number): string[] {
  return rows > most ? [`and ${count(rows - most)} more; grapevine status lists all`] : []
}

/** Returns `cells`, or nothing in a search. For the columns about averaging, which a search does not have. */
export function unlessSearch<T>({ search }: PeerStatus, ...cells: T[]): T[] {
  return search === undefined ? cells : []
}

export function summaryRows(summary: PeerStatus['summary']): [string, string][] {
  return summary?.lines.map((line, i) => [i === 0 ? 'summary' : '', terminalSafe(line)]) ?? []
}

function row(name: string, value: string | undefined): [string, string][] {
  return value === undefined ? [] : [[name, terminalSafe(value)]]
}

function gainText({ peers, factor, aloneStepsPerSecond }: Gain): string {
  return `${peers} peers make ${factor.toFixed(1)} times the steps per second of the fastest alone (${compact(aloneStepsPerSecond)}/s)`
}

/** The columns NAME and TRUSTED, headings first. */
export function nameColumns(peers: readonly { readonly name?: string | null; readonly trusted: boolean }[]): string[][] {
  return [['NAME', 'TRUSTED'], ...peers.map(({ name, trusted }) => [terminalSafe(name ?? '-'), trusted ? 'yes' : 'no'])]
}

function reach({ relayedOnly, reachable }: PeerStatus): [string, string][] {
  if (relayedOnly) return [['connection', RELAYED_ONLY]]
  if (reachable === null) return []
  return [
    ['connection', reachable ? 'others can dial this peer' : 'others cannot dial this peer; it dials them, or meets them through relays'],
  ]
}

function peerTable(status: PeerStatus): string[] {
  const { peers } = status
  const [named = [], ...names] = nameColumns(peers)
  const head = ['PEER', ...named, 'STATE', 'STEPS', 'RETURN', ...unlessSearch(status, 'MIXES'), 'REFUSED', 'CONDUCT', 'BECAUSE OF']
  const body = peers.map((peer, i) => [
    peer.id,
    ...names[i]!,
    stateOf(peer),
    count(peer.steps),
    mean(peer.returnMean),
    ...unlessSearch(status, count(peer.mixes)),
    count(peer.refused),
    trust(peer) === '1.00' ? 'good' : `score ${trust(peer)}`,
    causes(peer),
  ])
  return table([head, ...body], [false, ...named.map(() => false), false, true, true, ...unlessSearch(status, true), true, false, false])
}

/** The peer's state, with `observing` instead of `alive` for a peer that only follows the run. */
export function stateOf({
  state,
  observing,
  joinFailure,
}: Pick<PeerStatus['peers'][number], 'state' | 'observing' | 'joinFailure'>): string {
  if (state === 'left' && joinFailure !== undefined) return 'not joined'
  return observing === true && state === 'alive' ? 'observing' : state
}

/** The peer's trust score, and whether it is muted. */
export function trust(peer: PeerStatus['peers'][number]): string {
  return `${peer.trust.toFixed(2)}${peer.muted ? ' muted' : ''}`
}

/** Why the peer could not join, or else the reasons why its messages were refused, with their counts. */
export function causes(peer: PeerStatus['peers'][number]): string {
  if (peer.joinFailure !== undefined) return terminalSafe(peer.joinFailure.reason)
  return Object.entries(peer.causes)
    .map(([code, times]) => `${code} ${count(times)}`)
    .join(', ')
}
