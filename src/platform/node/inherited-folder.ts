/**
 * Opens the data folder of a job that was restarted, perhaps because a node failed. If another machine holds the lock, this waits until the
 * lock is stale. A lock that is renewed meanwhile belongs to a live peer, and the wait ends.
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

/** Opens the folder `named`, after waiting for another machine's lock on it to become stale. Fails as `openDataFolder` does. */
export async function inheritFolder(named: string, waiting: Waiting): Promise<DataFolder> {
  return (await firstStale([resolve(named)], waiting)) ?? openDataFolder(named)
}

/**
 * Opens a data folder for one of several peers that were all given the same path: that folder, or if it is in use, one of its subfolders
 * `peers/2`, `peers/3`, ... The folder of a failed node is preferred to a new one, in which the peer would count its steps from 0.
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

/** Waits until one of the folders can be locked, and opens it. Returns null if all of them have live holders. */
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
