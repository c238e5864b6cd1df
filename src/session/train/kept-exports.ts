/**
 * The exports that `train` leaves in its data folder, so that the run's policies load without their environment (`keptExport`, and
 * _training/saved.py). The files are named after the newest checkpoint, so they are ignored once the run has been continued.
 */

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { refusalIn } from '../../daemon/results/refused.ts'
import { type Chosen, chosenCheckpoint, policyOfChosen, type RunRequest } from '../../daemon/results/run-policy.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { exportPolicy } from '../../saved/export-policy.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { contendersOf, runCheckpoints } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint, type SavedPolicy } from '../../saved/saved-policy.ts'
import { loadBest } from '../../store/checkpoints.ts'
import { launchedPeers } from '../../store/hosts.ts'
import { inTypeScript } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

const EXPORTS = 'exports'

/**
 * Exports the run's last and best policies, and removes earlier exports. Returns the last policy (`winner` in a search), or null if it was
 * not exported. Errors are ignored here: the caller of `train` then loads the policy itself, and gets the error there.
 */
export async function keepExports(folder: string, choice: EnvironmentChoice, winner: SavedPolicy | null): Promise<SavedPolicy | null> {
  let last: SavedPolicy | null = null
  const storage = folderStorage(folder)
  const keep = (name: string, policy: SavedPolicy): Promise<unknown> =>
    exportPolicy(
      inTypeScript() ? { ...policy, facts: { ...policy.facts, forms: 'own' } } : policy,
      'safetensors',
      join(folder, EXPORTS, name),
      { engine: null, played: null },
    )
  try {
    const found = await runCheckpoints(storage, folder)
    const [name, { run }] = [basename(found.own.name), found.own.facts]
    // Skip the last policy while a host's final results are missing, because that host may have a later policy.
    if (winner !== null || (await launchedPeers(storage, run)).every(({ on }) => on.isFinal)) {
      const policy = winner ?? fromCheckpoint(found.last.checkpoint, name, choice)
      await keep(name, policy)
      last = policy
      const [first, ...rivals] = await contendersOf(storage, found)
      if (winner !== null || rivals.length === 0) await keep(`winner-${name}`, winner ?? fromCheckpoint(first!.checkpoint, name, choice))
    }
    const all = await readdir(join(folder, EXPORTS)).catch(() => [])
    const earlier = all.filter((other) => !other.endsWith(name) && /^(winner-)?\d+-[0-9a-f]+\.safetensors$/.test(other))
    // A file that another program has open may not be removable. The next export tries again.
    await Promise.allSettled(earlier.map((other) => rm(join(folder, EXPORTS, other))))
    const best = await loadBest(storage, run)
    if (best !== null) await keep(basename(best.name), fromCheckpoint(best, best.name, choice))
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
  }
  return last
}

/**
 * The path of the export of the folder's last policy if `isLast`, and otherwise of its best policy. Null if `train` left no export for the
 * newest checkpoint.
 */
export async function keptExport(folder: string, isLast: boolean, run = ''): Promise<string | null> {
  const name = basename((await runCheckpoints(folderStorage(folder), folder, run)).own.name)
  const paths = [...(isLast ? [] : [`winner-${name}`]), name].map((one) => join(folder, EXPORTS, one))
  return paths.find((path) => existsSync(path)) ?? null
}

/**
 * For Python's `train`, which otherwise has another command choose its policy: that command would create an instance. If the run gets no
 * further one, the policy is chosen and exported here, where the environment's spaces are known. Returns null for other runs.
 */
export async function keepReturned(
  isBest: boolean,
  request: RunRequest,
): Promise<{ readonly path: string; readonly chosen: Chosen; readonly policy: SavedPolicy } | null> {
  const { own } = await runCheckpoints(folderStorage(request.path), request.path)
  if (refusalIn(request.path, own, 'comparing') === null) return null
  const chosen = await chosenCheckpoint(isBest ? 'best' : 'self', request)
  const [policy, path] = [await policyOfChosen(chosen, request), join(request.path, EXPORTS, 'returned.safetensors')]
  await exportPolicy(policy, 'safetensors', path, { engine: null, played: null })
  return { path, chosen, policy }
}
