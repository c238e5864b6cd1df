/**
 * The tables of a report as HTML cards. A table without data gives an empty string, except that of the warnings, which says "None." All
 * text is escaped.
 */
import type { RunDescription } from '../../ports/ledger.ts'
import type { PeerEvent } from '../events.ts'
import { compact, count, date, distance, duration, mean, peerLabel, percent, plural } from '../format.ts'
import type { SearchView } from '../search/view.ts'
import { causes, stateOf, trust } from '../terminal/status-text.ts'
import { evaluationsOf } from './charts.ts'
import type { PeerCurves } from './peer-curves.ts'
import type { Recorded, RunRecord } from './run-record.ts'
import type { ReportedCheckpoint } from './run-report.ts'
import { escaped } from './self-contained.ts'
import { type Cell, number, type Rows, tableMarkup } from './table-markup.ts'

/** An HTML section with a title and a table. Returns an empty string if there are no rows. */
export function card(title: string, about: string, head: readonly Cell[], rows: Rows): string {
  return rows.length === 0 ? '' : `<section><h2>${escaped(title)}</h2>${tableMarkup(title, about, head, rows)}</section>`
}

/** A card that shows only its title until it is clicked. */
function folded(title: string, about: string, head: readonly Cell[], rows: Rows): string {
  return rows.length === 0
    ? ''
    : `<details><summary>${escaped(title)}</summary><section>${tableMarkup(title, about, head, rows)}</section></details>`
}

export function searchCards({ cards }: SearchView): string {
  return cards.map(({ title, markup }) => `<section><h2>${escaped(title)}</h2>${markup}</section>`).join('\n')
}

export function evaluationTable(record: RunRecord): string {
  const all = evaluationsOf(record).reverse()
  const succeeds = all.some((event) => event.successRate !== undefined)
  const rows = all.map((event) => [
    number(count(event.steps)),
    number(mean(event.deterministic)),
    number(mean(event.stochastic)),
    ...(succeeds ? [number(event.successRate === undefined ? '-' : percent(event.successRate))] : []),
    number(count(event.episodes)),
  ])
  const about =
    'Whole episodes with the policy as it was, latest first. Each evaluation has its own episodes, so the highest is partly luck.'
  return card(
    'Evaluations',
    about,
    [number('Steps'), number('Greedy actions'), number('Sampled'), ...(succeeds ? [number('Success')] : []), number('Episodes each')],
    rows,
  )
}

export function checkpointTable(checkpoints: readonly ReportedCheckpoint[]): string {
  const rows = checkpoints.map(({ name, best, problem, facts, bytes }): Cell[] => {
    const label = `${name}${best ? ' (best)' : ''}`
    if (facts === null) return [label, `damaged: ${problem ?? ''}`, '', '', number(`${compact(bytes)}B`)]
    const score =
      facts.evaluation === null
        ? `${mean(facts.returnMean)}${facts.returnMean === null ? '' : ' in training'}`
        : `${mean(facts.evaluation.mean)} over ${facts.evaluation.episodes}`
    return [label, number(date(facts.savedAtUnixSeconds)), number(count(facts.steps)), number(score), number(`${compact(bytes)}B`)]
  })
  return card(
    'Checkpoints',
    'Stored in the data folder, newest first.',
    ['File', number('Saved'), number('Steps'), number('Return'), number('Size')],
    rows,
  )
}

export function warningTable({ trouble, damaged, peers }: RunRecord): string {
  const items = merged(
    trouble.filter(({ event }) => event.event !== 'refused'),
    peers,
  ).map(({ at, times, event, message }) => {
    const when = `${kindOf(event)}, ${times === 1 ? `at ${at}` : `${count(times)} times from ${at} on`}`
    return `<li>${escaped(message)} <small>${escaped(when)}</small></li>`
  })
  const note = damaged === 0 ? '' : ` ${plural(damaged, 'line')} of the record could not be read.`
  const about = items.length === 0 ? 'None.' : "What this peer's terminal showed, in that order."
  const list =
    items.length === 0 ? '' : `<div class="scroll" tabindex="0" role="region" aria-label="Warnings"><ul>${items.join('')}</ul></div>`
  return `<section><h2>Warnings</h2><p>${escaped(about + note)}</p>${list}</section>`
}

export function refusalTable({ trouble, peers }: RunRecord): string {
  const refusals = trouble.filter(({ event }) => event.event === 'refused')
  const rows = merged(refusals, peers).map(({ at, times, message }) => [number(at), message, number(count(times))])
  return folded('Refused messages', 'Of other peers; the latest ones.', [number('First at'), 'What was refused', number('Times')], rows)
}

export function runTable({ peers }: RunDescription): string {
  const rows = peers.map(({ id, name, trusted, state, steps, seconds, stepsPerSecond, returnMean }) => [
    `${peerLabel({ id: id ?? '', name: name ?? undefined })}${trusted ? '' : ' (guest)'}`,
    state,
    ...[count(steps), seconds === null ? '-' : duration(seconds), count(stepsPerSecond), mean(returnMean)].map(number),
  ])
  const head = ['Peer', 'State', ...['Steps', 'Time', 'Steps / s', 'Return'].map(number)]
  return card('All peers of the run', "A guest's figures are its own claims.", head, rows.length > 1 ? rows : [])
}

export function peerTable({ lastStatus, search }: RunRecord): string {
  if (lastStatus === null) return ''
  const { status, peersKnown, seconds } = lastStatus
  const mixed = (cell: Cell) => (search.all === null ? [cell] : [])
  const rows = status.peers.map((peer) => [
    peerLabel(peer),
    stateOf(peer),
    ...mixed(number(count(peer.mixes))),
    number(count(peer.refused)),
    number(trust(peer)),
    causes(peer),
  ])
  const about = `As this peer saw them at ${duration(seconds)}${peersKnown > rows.length ? `; of ${count(peersKnown)} those with the most mixes` : ''}.`
  const head = ['Peer', 'State', ...mixed(number('Mixes')), number('Refused'), number('Trust'), 'Refused for']
  return card('Peers', about, head, rows)
}

export function mixTable({ lastStatus, peers }: RunRecord): string {
  const rows = [...(lastStatus?.mixes ?? [])]
    .reverse()
    .map(({ seconds, event }) => [
      number(duration(seconds)),
      labelOf(event.with, peers),
      event.strategy,
      number(distance(event.distance)),
      number(event.staleness === null ? '-' : count(event.staleness)),
      number(event.stalenessMs === null ? '-' : `${count(event.stalenessMs)} ms`),
      number(`${compact(event.bytes)}B`),
    ])
  const head = [number('Time'), 'With', 'Strategy', number('Distance'), number('Updates since'), number('Age'), number('Frame')]
  return folded('The latest mixes', 'Snapshots or gradients of other peers that were averaged into this replica, latest first.', head, rows)
}

export function swarmTable({ swarm, peers }: RunRecord): string {
  const rows = [...swarm].reverse().map(({ seconds, event }) => [number(duration(seconds)), messageOf(event, peers)])
  return folded('Joins and departures', 'Latest first.', [number('Time'), 'What happened'], rows)
}

export function lifeTable({ lives }: RunRecord): string {
  if (lives.length < 2) return ''
  const rows = [...lives]
    .reverse()
    .map(({ unixSeconds, seconds, incarnation, steps }) => [
      date(unixSeconds),
      number(duration(seconds)),
      number(count(steps)),
      number(String(incarnation)),
    ])
  const head = ['Start', number('Uptime before'), number('Steps before'), number('Incarnation')]
  return folded('Starts of the daemon', 'Latest first. After a crash, the steps since the last checkpoint are repeated.', head, rows)
}

/** A nested value as a table of dotted names and values. */
export function factTable(title: string, about: string, value: unknown): string {
  return folded(title, about, ['Name', 'Value'], flattened(value, ''))
}

export function flattened(value: unknown, name: string): [string, string][] {
  if (value === null || value === undefined || typeof value !== 'object') return name === '' ? [] : [[name, plainly(value)]]
  const entries = Object.entries(value)
  if (entries.length === 0) return name === '' ? [] : [[name, 'none']]
  if (Array.isArray(value) && value.every((item) => typeof item !== 'object' || item === null))
    return [[name, value.map(plainly).join(', ')]]
  return entries.flatMap(([key, inner]) => flattened(inner, name === '' ? key : `${name}.${key}`))
}

function plainly(value: unknown): string {
  return value === null || value === undefined ? '-' : typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value)
}

/** Merges events with the same message into one entry, with the time of the first and their count. */
function merged(trouble: readonly Recorded[], peers: PeerCurves): { at: string; times: number; event: PeerEvent; message: string }[] {
  return [...Map.groupBy(trouble, ({ event }) => messageOf(event, peers))].map(([message, all]) => {
    const { seconds, event } = all[0]!
    return { at: duration(seconds), times: all.length, event, message }
  })
}

function kindOf(event: PeerEvent): string {
  return event.event === 'warning' || event.event === 'error' ? `${event.event} ${event.code}` : event.event
}

function labelOf(id: string, peers: PeerCurves): string {
  return peerLabel({ id, name: peers.nameOf(id) })
}

function messageOf(event: PeerEvent, peers: PeerCurves): string {
  switch (event.event) {
    case 'warning':
    case 'error':
      return event.message
    case 'refused':
      return `a message of ${labelOf(event.peer, peers)}: ${event.code}`
    case 'peer':
      return `peer ${labelOf(event.id, peers)} ${event.notJoined ? 'did not join' : `is ${event.state}`}`
    case 'joined':
    case 'caught_up':
      return `copied the weights of ${labelOf(event.from, peers)} at update ${count(event.version)}`
    case 'served':
      return `gave the weights of version ${count(event.version)} to ${labelOf(event.peer, peers)}`
    default:
      return event.event
  }
}
