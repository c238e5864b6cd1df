/**
 * The table of peers for a run that was started with `--hosts`: this peer, those that it launched on the hosts, and any others that have
 * joined.
 */
import type { HostRow } from '../../ports/hosts.ts'
import type { PeerStatus } from '../events.ts'
import { count, mean, peerLabel, terminalSafe } from '../format.ts'
import { candidateTable, moreText } from './status-text.ts'
import { table } from './table.ts'

/**
 * Shows at most `most` rows of peers and search candidates. A running peer's state comes from its heartbeats, which show whether it really
 * takes part.
 */
export function hostsText(status: PeerStatus, launched: readonly HostRow[], most = Number.POSITIVE_INFINITY): string[] {
  type Heard = PeerStatus['peers'][number]
  const stateOf = (heard?: Heard) => (heard === undefined || heard.state === 'connecting' ? 'joining' : STATE_LABELS[heard.state])
  const row = (name: string, state: string, figures?: Pick<Heard, 'steps' | 'returnMean'>) => [
    terminalSafe(name),
    state,
    count(figures?.steps ?? null),
    mean(figures?.returnMean ?? null),
  ]
  // A launched peer's heartbeat may arrive before its host has reported its id, so a starting peer is also matched by name.
  const isLaunched = ({ id, name }: Heard) => launched.some((peer) => peer.id === id || (peer.state === 'starting' && peer.name === name))
  const others = status.peers.filter((heard) => heard.state === 'alive' && !isLaunched(heard))
  const rows = [
    row('this peer', status.observing === true ? 'observing' : status.paused ? 'paused' : 'running', status),
    ...launched.map(({ name, id, state }) => {
      const heard = status.peers.find((peer) => peer.id === id)
      return row(name, state === 'running' ? stateOf(heard) : state, heard)
    }),
    ...others.map((heard) => row(peerLabel(heard), stateOf(heard), heard)),
  ]
  const ofPeers = status.search === undefined ? most : Math.min(rows.length, Math.floor(most / 2))
  const members = candidateTable(status, most - ofPeers - CANDIDATE_TABLE_FRAME)
  return [
    ...table([['PEER', 'STATE', 'STEPS', 'RETURN'], ...rows.slice(0, ofPeers)], [false, false, true, true]),
    ...moreText(rows.length, ofPeers),
    ...members,
  ]
}

/** The lines of the candidates' table besides its rows: the headings, and the note on how many more there are. */
const CANDIDATE_TABLE_FRAME = 2

const STATE_LABELS = { alive: 'running', silent: 'silent', left: 'left', banned: 'banned' } as const
