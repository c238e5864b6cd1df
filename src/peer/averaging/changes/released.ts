/** Lets peers of version 0.5.0 and earlier, which cannot read changes, take part: the manifest's strategy exchanges snapshots with them. */
import { sendsChanges, sendsOnlySnapshots } from '../../membership/authors.ts'
import type { Rule } from '../rule.ts'
import type { SnapshotAveraging } from '../snapshots/snapshots.ts'
import type { Changes } from './changes.ts'

/** With `pairwise`, a peer averages itself and about two others in a round: the partner that it asks, and one that asks it. */
const PAIRWISE_PEERS = 3

export function withReleasedPeers(changes: Changes, snapshots: SnapshotAveraging): Rule {
  const { authors, clock, run, minPeriodMs } = snapshots.context
  const { strategy } = run.manifest.averaging
  const weightAmong = (peers: number): number => 1 / Math.max(2, strategy === 'pairwise' ? Math.min(peers, PAIRWISE_PEERS) : peers)
  let nextSnapshotMs = 0
  snapshots.diversion = {
    leavesOut: (id) => sendsChanges(authors.get(id)),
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
      if (clock.now() < nextSnapshotMs || !authors.partners().some(sendsOnlySnapshots)) return
      nextSnapshotMs = clock.now() + minPeriodMs
      await snapshots.round(options)
    },
  }
}
