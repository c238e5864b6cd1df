/**
 * Tells whether a run trained on for long after its latest saved policy. It looks at each peer's newest checkpoint and never at the best
 * one, which may rightly be early. Peers are compared by the run's time, because a late joiner has few steps but current weights. These
 * are pure functions.
 */
import { count, peerLabel } from '../../observe/format.ts'
import { describeRun, timedNow } from '../../observe/run-description.ts'
import { STANDING_WARNINGS } from '../../observe/standing-warnings.ts'
import type { HostRow } from '../../ports/hosts.ts'
import type { HeldLedger, PeerDescription } from '../../ports/ledger.ts'
import type { CheckpointFacts } from '../../store/checkpoint-file.ts'
import { STALE_SHARE, STALE_SHARE_WHILE_FAILING } from './limits.ts'

type Newest = Pick<CheckpointFacts, 'peer' | 'steps' | 'learned'>

/** A peer's description, with the run's training time when the peer last trained. */
type Timed = PeerDescription & { readonly runSeconds: number }

/**
 * A warning with both step counts and the cause, or null if the run's policy is recent. `newest` has the newest checkpoint that the folder
 * holds of each peer that trained.
 */
export function staleWarning(newest: readonly Newest[], held: HeldLedger, launched: readonly HostRow[]): string | null {
  const { trusted, guests } = held.ledger
  // A guest's figures are claims, so they count only if that guest's own checkpoint is here.
  const peers = describeRun(held, launched)
    .peers.filter(({ id, trusted: isTrusted }) => id !== null && (isTrusted || newest.some(({ peer }) => peer === id)))
    .map((peer): Timed => {
      const entry = trusted.byPeer[peer.id!] ?? guests.byPeer[peer.id!]
      return { ...peer, runSeconds: entry ? timedNow(entry).runSeconds : 0 }
    })
  const runSeconds = Math.max(0, ...peers.map((peer) => peer.runSeconds))
  const lags = newest.flatMap((saved) => {
    const peer = peers.find(({ id }) => id === saved.peer)
    return peer === undefined ? [] : { saved, peer, ...lagOf(saved, peer, runSeconds) }
  })
  const [least] = lags.toSorted((a, b) => a.unsaved + a.absent - (b.unsaved + b.absent))
  if (least === undefined || lags.length < newest.length) return null
  const { saved, peer, unsaved, absent } = least
  const furthest = unsaved >= absent ? peer : peers.find((other) => other.runSeconds === runSeconds)!
  const failing = failureOf(furthest)
  if (unsaved + absent < (failing === undefined ? STALE_SHARE : STALE_SHARE_WHILE_FAILING)) return null
  const [whose, other] = [peer, furthest].map(({ id, name }) => `peer ${peerLabel({ id: id!, name: name ?? undefined })}`)
  const isHere = furthest === peer && (peer.savedSteps ?? 0) <= saved.steps
  const cause =
    failing?.message ?? (isHere ? 'it ended or froze before it saved again' : 'its later checkpoints are not in this data folder')
  const reached = `${furthest === peer ? 'which' : `and ${other}`} trained on to its step ${count(furthest.steps)}`
  return `This policy is far older than its run. The latest checkpoint is from step ${count(saved.steps)} of ${whose}, ${reached}: ${cause}.`
}

/** The shares of the run that a checkpoint lacks: its own peer's later steps (`unsaved`), and the time after that peer ended (`absent`). */
function lagOf(saved: Newest, peer: Timed, runSeconds: number): { unsaved: number; absent: number } {
  const isPresent = peer.state === 'running' || peer.state === 'paused'
  // The ledger also counts the steps that the peer lost in earlier crashes.
  const later = peer.steps - saved.steps - (saved.learned?.lostSteps ?? 0)
  // A peer that is present has just been asked to save, so without a failure it is only a moment ahead.
  const isCurrent = isPresent && failureOf(peer) === undefined
  // A peer that is known only from its host's answer has no times.
  const isTimed = peer.seconds !== null && runSeconds > 0
  return {
    unsaved: isCurrent || later <= 0 ? 0 : (later / peer.steps) * (isTimed ? peer.seconds! / runSeconds : 1),
    absent: isPresent || !isTimed ? 0 : 1 - peer.runSeconds / runSeconds,
  }
}

/** The standing warning that says why the peer writes no checkpoints. */
function failureOf({ warnings }: PeerDescription): PeerDescription['warnings'][number] | undefined {
  return warnings.find(({ code }) => STANDING_WARNINGS[code]?.endsWith === 'checkpoint')
}
