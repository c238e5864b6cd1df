/**
 * Completes a row of `grapevine runs` with what all its peers did together, from the run's record and from what its hosts have answered.
 */
import { stepsOfRun } from '../../observe/whole-run.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { recordedRun } from '../pages/recorded-run.ts'
import type { ListedRun } from './listing.ts'

export async function withTotals(listed: ListedRun): Promise<ListedRun> {
  const { record } = (await recordedRun(folderStorage(listed.folder), listed.run).catch(() => null)) ?? {}
  const { status, seconds: recordedAt = 0 } = record?.lastStatus ?? {}
  const hosts = listed.hosts?.flatMap(({ peers }) => peers) ?? []
  const { steps = 0, peerSteps = [] } = status === undefined ? {} : stepsOfRun(status)
  const ofHosts = [status?.steps ?? 0, ...hosts.map((peer) => peer.steps)]
  const countOf = (made: readonly number[]): number => made.filter((each) => each > 0).length
  // Curve points are recorded more often than the status, so add the time since the last status. Records of earlier releases have no
  // training time, so the daemon's uptime is used instead.
  const since = listed.running && status?.paused === false && !status.observing ? record!.seconds - recordedAt : 0
  const own = status?.trainingSeconds === undefined ? record?.seconds : status.trainingSeconds + since
  const seconds = [own, ...hosts.map(({ summary }) => summary?.seconds)].filter((each) => each !== undefined)
  return {
    ...listed,
    totalSteps: Math.max(
      listed.steps,
      steps,
      record?.curves.points.at(-1)?.swarmSteps ?? 0,
      ofHosts.reduce((sum, made) => sum + made),
    ),
    peers: Math.max(1, countOf(peerSteps), countOf(ofHosts)),
    seconds: seconds.length === 0 ? null : Math.max(...seconds),
  }
}
