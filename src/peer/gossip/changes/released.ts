/**
 * Backward compatibility with "released peers": those of version 0.5.0 and earlier, which cannot read gossiped parameter deltas
 * ("changes"). While such a peer is present, this peer also exchanges whole parameter snapshots with it, using the manifest's strategy.
 */
import { sendsChanges, sendsOnlySnapshots } from '../../membership/remote-peers.ts'
import type { Rule } from '../rule.ts'
import type { SnapshotAveraging } from '../snapshots/snapshots.ts'
import type { Changes } from './changes.ts'

/** The number of peers in a typical round's average with `pairwise`: this peer, the partner it proposes to, and one that proposes to it. */
const PAIRWISE_PEERS = 3

export function withReleasedPeers(changes: Changes, snapshots: SnapshotAveraging): Rule {
  const { remotes, clock, run, minPeriodMs } = snapshots.context
  const { strategy } = run.manifest.averaging
  const weightAmong = (peers: number): number => 1 / Math.max(2, strategy === 'pairwise' ? Math.min(peers, PAIRWISE_PEERS) : peers)
  let nextSnapshotMs = 0
  // Peers that send changes get no snapshots. A received snapshot goes through the inbox of changes, which bounds it like a change.
  snapshots.diversion = {
    leavesOut: (id) => sendsChanges(remotes.get(id)),
    take(snapshot) {
      if (sendsChanges(snapshot.author)) return
      changes.take(snapshot, strategy, (sender, round) =>
        round.inbox.takeSnapshot(snapshot.author.id, sender, snapshot, weightAmong(round.peers), round),
      )
    },
  }
  return {
    pace: () => changes.pace(),
    skip: (reason) => changes.skip(reason),
    async round(options) {
      await changes.round()
      if (clock.now() < nextSnapshotMs || !remotes.partners().some(sendsOnlySnapshots)) return
      nextSnapshotMs = clock.now() + minPeriodMs
      await snapshots.round(options)
    },
  }
}
