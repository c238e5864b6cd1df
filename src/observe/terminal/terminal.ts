/**
 * A daemon's terminal output, as pure functions from events and settings to lines of text. The caller decides where and when to print them.
 */

import { renderUnicodeCompact } from 'uqr'
import { isLoopback } from '../../util/addresses/address.ts'
import type { PeerEvent, PeerStatus } from '../events.ts'
import {
  bounded,
  compact,
  count,
  duration,
  mean,
  peerLabel,
  percent,
  plural,
  shownSpeed,
  terminalSafe,
  terminalSafeLines,
} from '../format.ts'
import { MAX_INFOS_IN_LINE, MAX_NAMES_IN_LINE } from '../limits.ts'
import { copyText, latestScore, spaceText } from '../search/text.ts'
import { bestAddress } from './addresses-text.ts'
import { infoTexts, successText } from './info-text.ts'

type EventNamed<Name extends PeerEvent['event']> = Extract<PeerEvent, { event: Name }>

export interface Greeting
  extends Pick<PeerStatus, 'environment' | 'algorithm' | 'choice' | 'graph' | 'search'>,
    Pick<PeerStatus, 'peerName' | 'addresses' | 'averaging' | 'observing' | 'machine'> {
  readonly version: string
  readonly dataDir: string
  /** The shell command that starts this program: `grapevine`, or its equivalent on this machine. */
  readonly program: string
  /** The command that starts this program on another machine. The default is `program`. */
  readonly remoteProgram?: string
  /** True if the peer listens beyond loopback, which the addresses that it announces need not show. */
  readonly isExposed?: boolean
  /** The invite token, which replaces the address in the line to paste. Absent or null if there is none. */
  readonly invitation?: string | null
  /** The flags that a joiner on this machine must add, quoted for a shell. */
  readonly joinFlags: readonly string[]
  /** The dashboard's URL and token, or null without a dashboard. `token` is null if it must not be printed. */
  readonly dashboard: { readonly url: string; readonly token: string | null } | null
  /** The link that lets a browser join. Absent or null if browsers cannot join. */
  readonly tabLink?: string | null
  /** The command that the user gave, which the advice on reaching other machines repeats. */
  readonly command: 'start' | 'join'
  /**
   * In meta-learning, the number of episodes on one variant of the environment that form a trial. Absent in other runs, or if the number is
   * unknown.
   */
  readonly trialEpisodes?: unknown
  /** This peer's steps so far. Above 0, it is resuming a run. */
  readonly steps: number
}

/** The first lines of a start: what is trained, where, and how others join. `grapevine status` has the details and the reasons. */
export function greeting(facts: Greeting): string[] {
  const best = bestAddress(facts.addresses)
  const isAnnouncedLocally = facts.addresses.every(isLoopback)
  const isLocal = isAnnouncedLocally && !facts.isExposed
  const program = isLocal ? facts.program : (facts.remoteProgram ?? facts.program)
  const namesFiles = facts.joinFlags.some((word) => ['--env', '--network', '--swarm-key', '--allow'].includes(word))
  const others = `other machines that reach ${isAnnouncedLocally ? 'the addresses of --listen' : best}${namesFiles ? ', and have their own copy of each file in the command below' : ''}`
  const trials = facts.trialEpisodes === undefined ? [] : [`a trial of ${facts.trialEpisodes} episodes counts as one episode`]
  const settings = [facts.choice?.settings ?? [], trials].flat().join('; ')
  return [
    `Grapevine ${facts.version}: ${doing(facts)} ${terminalSafe(facts.environment)} with ${facts.algorithm}${facts.steps === 0 ? '' : `, resuming from step ${facts.steps.toLocaleString('en-US')}`}`,
    ...(settings === '' ? [] : [`  settings     ${settings}`]),
    ...(facts.choice?.observation === undefined ? [] : [`  observation  ${terminalSafe(facts.choice.observation)}`]),
    ...(facts.machine?.gpuText === undefined ? [] : [`  device       ${terminalSafe(facts.machine.gpuText)}`]),
    ...cooperationLines(facts),
    `  data folder  ${facts.dataDir}${facts.peerName === undefined ? '' : ` (peer name ${terminalSafe(facts.peerName)})`}`,
    `  open to      ${isLocal ? `this machine only; for others: ${facts.command} --lan` : others}`,
    ...dashboardLines(facts),
    ...(best === undefined
      ? []
      : ['Paste this to join:', `  ${[program, 'join', facts.invitation ?? best, ...facts.joinFlags].join(' ')}`]),
    ...(facts.tabLink == null
      ? []
      : ['Open this in a browser to join:', `  ${facts.tabLink}`, ...renderUnicodeCompact(facts.tabLink).split('\n')]),
  ]
}

function doing({ command, observing }: Greeting): string {
  if (observing === true) return 'following, without learning, a run that trains'
  return command === 'start' ? 'training' : 'joined a run that trains'
}

function cooperationLines({ search, averaging, graph }: Greeting): string[] {
  if (search !== undefined) return [`  searches     ${spaceText(search.space)}`]
  return averaging === undefined ? [] : [`  averaging    ${averaging}${graph ? `, over a graph of ${graph}` : ''}`]
}

function dashboardLines({ dashboard, dataDir }: Greeting): string[] {
  if (dashboard === null) return []
  if (new URL(dashboard.url).pathname !== '/') return [`  dashboard    ${dashboard.url}`]
  const where = `${dataDir}${dataDir.startsWith('/') ? '/' : '\\'}http-token`
  return [`  dashboard    ${dashboard.url} (token ${dashboard.token ?? `in ${where}`})`]
}

/** A peer's progress: the fields that a `stats` event and a status have in common. */
export type LiveStatus = Pick<EventNamed<'stats'>, 'steps' | 'stepsPerSecond' | 'returnMean' | 'episodes' | 'peers'> &
  Pick<PeerStatus, 'steadyStepsPerSecond' | 'observing' | 'returnBound' | 'swarm' | 'successRate' | 'info' | 'infoSums' | 'search'> & {
    /** The names of the other peers, for those that have a name. */
    readonly names?: readonly string[]
  }

export function liveStatus(status: PeerStatus): LiveStatus {
  const names = status.peers.flatMap(({ state, observing, name }) => (state === 'alive' && observing !== true ? (name ?? []) : []))
  return { ...status, peers: partnerCount(status), names: names.sort() }
}

/** The number of other live peers that train and average. */
function partnerCount({ peers }: Pick<PeerStatus, 'peers'>): number {
  return peers.filter(({ state, observing }) => state === 'alive' && observing !== true).length
}

/** The line that a terminal keeps updating, at most `columns` wide. */
export function liveLine(progress: LiveStatus, curve: string, columns: number): string {
  const { steps, returnMean, successRate, peers } = progress
  const stepsPerSecond = shownSpeed(progress)
  const learned = [
    `${compact(steps)} steps`,
    ...(stepsPerSecond === null ? [] : [`${compact(stepsPerSecond)}/s`]),
    `return ${bounded(returnMean, progress.returnBound)}${curve === '' ? '' : ` ${curve}`}`,
    ...(successRate === undefined ? [] : [`success ${percent(successRate)}`]),
  ]
  const parts = [
    ...(progress.observing === true ? ['following'] : learned),
    ...searchText(progress),
    plural(peers, 'other peer'),
    ...swarmText(progress, (total, rate) => `swarm ${compact(total)}${rate === null ? '' : ` ${compact(rate)}/s`}`),
    ...namesText(progress),
  ]
  let line = parts.join('  ').slice(0, Math.max(0, columns))
  // Add each metric only if it fits completely. A non-ASCII character may take two columns.
  let room = columns - line.length
  for (const text of infoTexts(progress, MAX_INFOS_IN_LINE)) {
    room -= 2 + text.length + text.replace(/[ -~]/g, '').length
    if (room >= 0) line += `  ${text}`
  }
  return line
}

/** The progress line for a file or a pipe, with unabbreviated numbers and no curve. */
export function plainLine(progress: LiveStatus): string {
  const { steps, returnMean, episodes, peers } = progress
  const stepsPerSecond = shownSpeed(progress)
  const rate = stepsPerSecond === null ? '' : ` (${count(stepsPerSecond)}/s)`
  const learned = [
    `mean return ${bounded(returnMean, progress.returnBound)}`,
    ...successText(progress),
    ...infoTexts(progress, MAX_INFOS_IN_LINE),
  ]
  const own =
    progress.observing === true ? 'following' : `${plural(steps, 'step')}${rate}, ${plural(episodes, 'episode')}, ${learned.join(', ')},`
  const swarm = swarmText(progress, (total, rate) => `swarm ${plural(total, 'step')}${rate === null ? '' : ` (${count(rate)}/s)`}`)
  return [`${own} ${plural(peers, 'other peer')}`, ...searchText(progress), ...swarm, ...namesText(progress)].join('; ')
}

/** The swarm's totals, or an empty list if this peer made all the steps. */
function swarmText({ swarm, steps }: LiveStatus, text: (steps: number, perSecond: number | null) => string): string[] {
  return swarm === undefined || swarm.steps === steps ? [] : [text(swarm.steps, swarm.stepsPerSecond)]
}

function searchText({ search }: LiveStatus): string[] {
  if (search === undefined) return []
  const scores = search.members.flatMap((member) => latestScore(member) ?? [])
  return [`${scores.length === 0 ? '' : `best ${mean(Math.max(...scores))} of `}${plural(search.members.length, 'candidate')}`]
}

function namesText({ names = [] }: LiveStatus): string[] {
  const more = names.length > MAX_NAMES_IN_LINE ? ` and ${names.length - MAX_NAMES_IN_LINE} more` : ''
  return names.length === 0 ? [] : [`with ${terminalSafe(names.slice(0, MAX_NAMES_IN_LINE).join(', '))}${more}`]
}

/** The line that announces that the threshold was reached. `afterwards` says what happens next, and is empty if the daemon exits. */
export function solvedLine(solved: EventNamed<'solved'>, environment: string, afterwards: string): string {
  const whose = solved.pooled ? ' of the swarm, when this peer had made' : ' after'
  const facts = `mean return ${bounded(solved.returnMean, solved.returnBound)} over 100 episodes${whose} ${plural(solved.steps, 'step')} in ${duration(solved.seconds)}`
  return `solved ${terminalSafe(environment)}: ${facts}${afterwards === '' ? '' : `; ${afterwards}`}`
}

/** The text for an event that the user should see. Returns null for events that other functions show, or that only programs read. */
export function eventLine(event: PeerEvent, nameOf: (peer: string) => string | undefined = () => undefined): string | null {
  switch (event.event) {
    // `joined` and `served` come before peers know each other's names. Their lines show no id, which would look like a different peer
    // later.
    case 'joined':
      return `copied the run's current weights (${plural(event.version, 'update')} so far)`
    case 'caught_up':
      return `took over the weights of peer ${peerLabel({ id: event.from, name: nameOf(event.from) })}, which was ${count(event.version - event.before)} updates ahead; the former weights are in the data folder as ${event.kept}`
    case 'served':
      return `gave the weights to ${nameOf(event.peer) === undefined ? 'a joining peer' : `peer ${terminalSafe(nameOf(event.peer)!)}`}`
    case 'peer':
      // The warning `join_failed` speaks of a peer that could not join.
      if (event.state === 'connecting' || event.notJoined) return null
      return `peer ${peerLabel({ id: event.id, name: nameOf(event.id) })} ${PEER_STATES[event.state]}`
    case 'copy':
      return copyText(event, nameOf)
    case 'host':
      return `host ${terminalSafe(event.host)}: ${event.message
        .split(/\n(?= )/)
        .map(terminalSafe)
        .join('\n')}`
    case 'awake':
    case 'cloned':
      return event.message
    case 'note':
      return terminalSafe(event.message)
    case 'warning':
      return `warning: ${terminalSafe(event.message)}${event.traceback === undefined ? '' : `\n${terminalSafeLines(event.traceback)}`}`
    case 'error':
      return `error: ${terminalSafe(event.message)}`
    case 'stopped':
      return `this peer stopped after ${plural(event.steps, 'step')} (${event.reason})`
    case 'summary':
      return event.lines.map(terminalSafe).join('\n')
    case 'evaluation': {
      if (event.automatic) return null
      const { stochastic } = event
      const sampled = stochastic === null ? '' : `, ${mean(stochastic)} with sampled actions`
      const success = event.successRate === undefined ? '' : `; success rate ${percent(event.successRate)} with greedy actions`
      return `evaluated after ${plural(event.steps, 'step')}: mean return ${mean(event.deterministic)}${sampled}${success}`
    }
    default:
      return null
  }
}

const PEER_STATES = { alive: 'is here', silent: 'has fallen silent', left: 'has left', banned: 'is banned' } as const
