/** Completes a row of `grapevine runs` with what all its peers did together, and with the return that the run's summary gives. */
import { folderStorage } from '../../platform/node/storage.ts'
import { recordedRun, summaryOfFolder } from '../pages/recorded-run.ts'
import { describeFolder } from './description.ts'
import type { ListedRun } from './listing.ts'

/** The run's hosts must have been asked just before, which stores their answers. */
export async function withTotals(listed: ListedRun): Promise<ListedRun> {
  const [{ folder, run }, storage] = [listed, folderStorage(listed.folder)]
  const { record = null } = (await recordedRun(storage, run).catch(() => null)) ?? {}
  const { steps = 0, peerCount = 0, seconds = 0 } = (await describeFolder({ folder, storage, run, record }).catch(() => null)) ?? {}
  const summary = await summaryOfFolder({ path: folder, run })
  return {
    ...listed,
    ...(summary?.mean != null && {
      bestReturn: summary.mean,
      returnSource: summary.source,
      returnEpisodes: summary.episodes,
      returnStd: summary.std,
    }),
    totalSteps: Math.max(listed.steps, steps),
    peers: Math.max(1, peerCount),
    seconds: record === null && seconds === 0 ? null : seconds,
  }
}
