/** Widens a peer's status to its whole run: all trusted peers, whether they are running or have finished. Pure functions. */
import { type HostRow, hasEnded } from '../ports/hosts.ts'
import type { Contribution, RunSummary } from '../ports/summary.ts'
import type { PeerStatus } from './events.ts'
import { withLines } from './summary-text.ts'

const STATES: Readonly<Partial<Record<HostRow['state'], Contribution['state']>>> = {
  stopped: 'finished',
  failed: 'failed',
  frozen: 'frozen',
}

/**
 * Lists what each trusted peer has contributed to the run. `stored` has the last known steps of other trusted peers, by id. A peer's
 * heartbeats replace that figure if they report more steps.
 */
export function contributionsOf(status: PeerStatus, stored: Readonly<Record<string, number>>): Contribution[] {
  const all = new Map<string, Contribution>()
  const add = (key: string, news: Contribution) => {
    const { name = null, steps = 0, returnMean = null } = all.get(key) ?? {}
    const isLater = news.steps >= steps
    all.set(key, {
      ...news,
      name: news.name ?? name,
      ...(!isLater && { steps }),
      returnMean: (isLater ? news.returnMean : null) ?? returnMean,
    })
  }
  const { peer, peerName = null, steps, returnMean, observing, launched = [] } = status
  if (!observing || steps > 0) add(peer, { id: peer, name: peerName, state: observing ? 'finished' : 'running', steps, returnMean })
  for (const [id, count] of Object.entries(stored))
    if (count > 0) add(id, { id, name: null, state: 'unknown', steps: count, returnMean: null })
  for (const { id, name, state, steps: made = 0, returnMean: last = null } of launched)
    add(id ?? name, { id, name, state: STATES[state] ?? 'unknown', steps: made, returnMean: last })
  for (const heard of status.peers) {
    if (!heard.trusted || heard.observing || heard.steps === null) continue
    const state = stateOfHeard(heard, all.get(heard.id)?.state ?? 'unknown')
    add(heard.id, { id: heard.id, name: heard.name ?? null, state, steps: heard.steps, returnMean: heard.returnMean })
  }
  return [...all.values()]
}

/**
 * Combines a peer's state from its heartbeats with the state that its host reports. The host's `frozen` or `failed` wins, because a host
 * notices those before the peer's heartbeats are overdue.
 */
function stateOfHeard({ state, connected }: PeerStatus['peers'][number], onHost: Contribution['state']): Contribution['state'] {
  if (onHost === 'frozen' || (onHost === 'failed' && !(state === 'alive' && connected))) return onHost
  return state === 'alive' ? 'running' : state === 'left' ? 'finished' : onHost
}

/**
 * Whether a run on hosts ended because its peers failed or were killed. A peer that stopped because the user released its host
 * (`givenBack`) is not counted. `launcher` is the last status of the process that was given `--hosts`. If that process trained too and
 * outlived its hosts, only its own outcome counts.
 */
export function hasRunFailed(peers: readonly Pick<HostRow, 'state' | 'givenBack'>[], launcher?: PeerStatus): boolean {
  if (launcher?.summary?.reason && !launcher.observing && launcher.launched?.every(hasEnded)) return launcher.summary.reason === 'failed'
  const counted = peers.filter(({ state, givenBack }) => !(givenBack && state === 'stopped'))
  return counted.length > 0 && counted.every(({ state }) => state === 'failed')
}

/** `status` with the contributions of all peers, and with totals that include those that have finished. */
export function ofWholeRun(status: PeerStatus, contributions: readonly Contribution[]): PeerStatus {
  if (contributions.every(({ id }) => id === status.peer)) return status
  const steps = Math.max(
    status.swarm?.steps ?? 0,
    contributions.reduce((sum, each) => sum + each.steps, 0),
  )
  return { ...status, contributions, swarm: { stepsPerSecond: status.swarm?.stepsPerSecond ?? null, steps } }
}

type RunSteps = Pick<RunSummary, 'steps' | 'peerSteps'>

/** The steps of the whole run and of each peer, including untrusted peers (guests). The status must come from `ofWholeRun`. */
export function stepsOfRun({ peer, steps, swarm, peers, contributions }: PeerStatus): RunSteps {
  const trusted = contributions ?? [{ id: peer, steps }]
  const guests = peers.filter(({ id, state, muted }) => state !== 'banned' && !muted && !trusted.some((each) => each.id === id))
  return { steps: swarm?.steps ?? steps, peerSteps: [...trusted, ...guests].map((each) => each.steps ?? 0) }
}

/**
 * The number of other peers that are training now. A peer whose host reports that it has ended is not counted, even if its heartbeats still
 * say that it is alive.
 */
export function othersTraining({ peers, launched = [] }: PeerStatus): number {
  const ended = launched.filter(hasEnded).map(({ id }) => id)
  return peers.filter(({ id, state, observing, paused }) => state === 'alive' && !observing && !paused && !ended.includes(id)).length
}

/** Whether a peer launched with `--hosts` has made so many more steps than its launcher that its results are shown as those of the run. */
export function isFarAhead(hostSteps: number, launcherSteps: number): boolean {
  return hostSteps > 2 * launcherSteps
}

/**
 * The summary of a `--hosts` run in which only the hosts train. It is the summary of the peer with the most steps, but with the whole run's
 * `steps`. It says why the run ended only if `isOver`. `taking` tells the user how to get the best policy. Undefined if no peer has a
 * summary.
 */
export function summaryOfHosts(
  peers: readonly Pick<HostRow, 'state' | 'givenBack' | 'steps' | 'summary'>[],
  steps: RunSteps,
  isOver: boolean,
  taking: string,
): RunSummary | undefined {
  const ranked = peers.filter(({ summary }) => summary).sort((a, b) => b.steps! - a.steps!)
  const [furthest] = ranked
  if (furthest === undefined) return undefined
  const ended = ranked.find(({ state, givenBack }) => state !== 'failed' && !givenBack) ?? furthest
  const reason = hasRunFailed(peers) ? 'failed' : (ended.summary!.reason ?? 'stopped')
  const seconds = Math.max(...ranked.map(({ summary }) => summary!.seconds ?? 0))
  const ofRun = { ...steps, ...(seconds > 0 && { seconds }) }
  const widened = ({ lines, last, continuingPeers: _, ...theirs }: RunSummary): RunSummary =>
    withLines({ ...theirs, ...(last && { last: widened(last) }), ...ofRun, reason: isOver ? reason : null }, lines[0] ?? '', taking)
  return widened(furthest.summary!)
}
