/**
 * Data folders of a job that was started again, perhaps because a node failed. That node's lock is waited for until it is stale. One that is renewed
 * meanwhile belongs to a live peer, and is not waited for.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type DataFolder, openDataFolder, openFirstFree, openIfFree } from './data-folder.ts'
import { LOCK_QUIET_MS, LOCK_STALE_MS, LOCK_WATCH_MS } from './limits.ts'
import { holderElsewhere } from './lock.ts'

interface Waiting {
  readonly signal: AbortSignal
  readonly warn: (code: string, message: string) => void
}

/** Fails as `openDataFolder` does. */
export async function inheritFolder(named: string, waiting: Waiting): Promise<DataFolder> {
  return (await firstStale([resolve(named)], waiting)) ?? openDataFolder(named)
}

/**
 * For peers that were all given the same folder: that one, or where it is in use one of `peers/2`, `peers/3`, ... in it. The folder of a failed node
 * comes before a new one, in which a peer would count its steps from 0.
 */
export async function openSharedFolder(named: string, waiting: Waiting): Promise<DataFolder> {
  const numbered = (number: number) => (number === 1 ? resolve(named) : resolve(named, 'peers', `${number}`))
  const quiet = []
  let next = 1
  for (; existsSync(numbered(next)); next++) {
    const free = await openIfFree(numbered(next))
    if (free !== null) return free
    if (((await holderElsewhere(numbered(next)))?.quietMs ?? 0) >= LOCK_QUIET_MS) quiet.push(numbered(next))
  }
  return (await firstStale(quiet, waiting)) ?? openFirstFree((number) => numbered(next - 1 + number), `data folders in ${named}`)
}

/** null: all are in use. */
async function firstStale(paths: readonly string[], { signal, warn }: Waiting): Promise<DataFolder | null> {
  const renewals = new Map<string, number | null>(paths.map((path) => [path, null]))
  let isReported = false
  while (renewals.size > 0) {
    for (const [path, before] of renewals) {
      const holder = await holderElsewhere(path)
      const free = holder === null ? await openIfFree(path) : null
      if (free !== null) return free
      if (holder === null || (before !== null && holder.renewedUnixMs !== before)) {
        renewals.delete(path)
        continue
      }
      renewals.set(path, holder.renewedUnixMs)
      if (isReported || holder.quietMs < LOCK_QUIET_MS) continue
      isReported = true
      const [quiet, left] = [holder.quietMs, LOCK_STALE_MS - holder.quietMs].map((ms) => Math.ceil(ms / 1_000))
      warn(
        'lock_waits',
        `The data folder ${path} is locked by ${holder.name}, which has been silent for ${quiet} s. This peer waits, and takes the folder in ${left} s if it stays silent.`,
      )
    }
    if (renewals.size > 0) await wait(LOCK_WATCH_MS, undefined, { signal })
  }
  return null
}
