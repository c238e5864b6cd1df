/** Puts a run's description (run-description.ts) into a status and a summary. These are pure functions. */
import { type HostRow, hasEnded } from '../ports/hosts.ts'
import type { RunDescription } from '../ports/ledger.ts'
import type { Contribution, RunSummary } from '../ports/summary.ts'
import { isLeaving } from '../util/findings/apply.ts'
import type { PeerStatus } from './events.ts'
import { withLines } from './summary-text.ts'

type RunFields = Pick<PeerStatus, 'wholeRun' | 'swarm' | 'contributions' | 'trainingSeconds'>

/** The fields of the status of the peer `self` that are about its whole run. All but `wholeRun` repeat a part of that description. */
export function runFields(wholeRun: RunDescription, self: string): RunFields {
  const { steps, stepsPerSecond, seconds, peers } = wholeRun
  const contributions = peers
    .filter(({ id, trusted }) => trusted || id === self)
    .sort((a, b) => Number(b.id === self) - Number(a.id === self))
    .map(
      ({ id, name, state, steps, returnMean }): Contribution => ({
        id,
        name,
        state: state === 'paused' ? 'running' : state,
        steps,
        returnMean,
      }),
    )
  const isAlone = contributions.every(({ id }) => id === self)
  return { wholeRun, swarm: { steps, stepsPerSecond }, trainingSeconds: seconds, ...(isAlone ? {} : { contributions }) }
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

/** The figures of a summary that are about the whole run. */
export function runFigures(run: RunDescription): Pick<RunSummary, 'steps' | 'peerSteps' | 'seconds' | 'aloneStepsPerSecond'> {
  const { steps, peers, seconds, aloneStepsPerSecond } = run
  const peerSteps = peers.map((peer) => peer.steps)
  return { steps, peerSteps, ...(seconds > 0 && { seconds }), ...(aloneStepsPerSecond !== null && { aloneStepsPerSecond }) }
}

/** A launched peer with what its host says about it. */
type Launched = Pick<HostRow, 'state' | 'givenBack' | 'steps' | 'summary' | 'code'> & { readonly name?: string }

/** The field of a summary that names the `launched` peers whose environments differ, and the peers that have `reported` that themselves. */
export function leftOutOf(launched: readonly Launched[], reported: readonly string[] = []): Pick<RunSummary, 'leftOut'> {
  const ofHosts = launched.flatMap(({ name, state, code }) => (name && state === 'failed' && isLeaving(code) ? name : []))
  const leftOut = [...new Set([...ofHosts, ...reported])].sort()
  return leftOut.length > 0 ? { leftOut } : {}
}

/** Whether a peer launched with `--hosts` has made so many more steps than its launcher that its results are shown as those of the run. */
export function isFarAhead(hostSteps: number, launcherSteps: number): boolean {
  return hostSteps > 2 * launcherSteps
}

/**
 * The summary of a `--hosts` run in which only the hosts train. It is the summary of the peer with the most steps, among the running ones
 * while there are any, with the figures of the whole `run`. It says why the run ended only if `isOver`. `taking` tells the user how to get
 * the best policy. Undefined if no such peer has a summary.
 */
export function summaryOfHosts(peers: readonly Launched[], run: RunDescription, isOver: boolean, taking: string): RunSummary | undefined {
  const running = peers.filter(({ state }) => state === 'running')
  const ranked = (running.length > 0 ? running : peers).filter(({ summary }) => summary).sort((a, b) => b.steps! - a.steps!)
  const [furthest] = ranked
  if (furthest === undefined) return undefined
  const ended = ranked.find(({ state, givenBack }) => state !== 'failed' && !givenBack) ?? furthest
  const reason = hasRunFailed(peers) ? 'failed' : (ended.summary!.reason ?? 'stopped')
  const widened = ({ lines, last, continuingPeers: _, aloneStepsPerSecond: __, ...theirs }: RunSummary): RunSummary => {
    // A command in a host's summary has that host's paths.
    const result = (lines[0] ?? '').replace(/ For a verdict\b.*$/, '')
    return withLines(
      { ...theirs, ...(last && { last: widened(last) }), ...runFigures(run), ...leftOutOf(peers), reason: isOver ? reason : null },
      result,
      taking,
    )
  }
  return widened(furthest.summary!)
}
