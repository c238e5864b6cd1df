/**
 * Saves the earlier policies that a report's animations play (store/snapshots.ts). A failed save gives no warning, because the next
 * checkpoint will warn of the same cause, such as a full disk.
 */
import { sourceOf } from '../envs/identity/source.ts'
import type { Keeper } from '../peer/keeper.ts'
import type { Peer } from '../peer/peer.ts'
import type { PeerPorts } from '../peer/run/run.ts'
import { checkpointFile } from '../store/checkpoint-file.ts'
import { isSnapshotDue, listSnapshots, saveSnapshot } from '../store/snapshots.ts'
import { actingState } from '../store/swarm-policies.ts'
import { messageOf } from '../util/errors.ts'
import { SNAPSHOT_REST_MS } from './limits.ts'

/**
 * Starts saving snapshots. Call this before the peer starts training. The returned function stops the saving, and resolves when no write is
 * in progress.
 */
export async function keepSnapshots(
  peer: Pick<Peer, 'run' | 'recentSnapshot'>,
  keeper: Pick<Keeper, 'ofReplica'>,
  { storage, clock, workers, log }: Pick<PeerPorts, 'storage' | 'clock' | 'workers' | 'log'>,
): Promise<() => Promise<void>> {
  const { id, manifest, learner } = peer.run
  if (manifest.program || sourceOf(manifest.environment.id).kind === 'program') return async () => undefined
  let last = (await listSnapshots(storage, id).catch(() => []))[0]?.number ?? null
  let restsUntilMs = 0
  let hasEnded = false
  let writing: Promise<void> = Promise.resolve()

  const take = async (steps: number) => {
    const checkpoint = keeper.ofReplica(await peer.recentSnapshot(0), steps, null)
    const bytes = await workers.compute.sealTensors(checkpointFile({ ...checkpoint, state: actingState(checkpoint.state) }))
    if (!hasEnded) writing = saveSnapshot(storage, id, steps, bytes)
    await writing
  }
  const consider = ({ steps }: { readonly steps: number }) => {
    if (clock.now() < restsUntilMs || !isSnapshotDue(steps, last)) return
    last = steps
    restsUntilMs = Number.POSITIVE_INFINITY
    take(steps)
      .catch((error: unknown) => log.debug('a snapshot for reports was not kept', { reason: messageOf(error) }))
      .finally(() => {
        restsUntilMs = clock.now() + SNAPSHOT_REST_MS
      })
  }
  consider(learner.progress())
  const unsubscribe = learner.onProgress(consider)
  return async () => {
    hasEnded = true
    unsubscribe()
    await writing.catch(() => undefined)
  }
}
