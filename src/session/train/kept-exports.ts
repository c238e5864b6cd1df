/**
 * The exports that `train` leaves in its data folder, so that the run's policies load without their environment (`keptExport`, and
 * _training/saved.py). The files are named after the newest checkpoint, so they are ignored once the run has been continued.
 */

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { alreadyChosen, type Chosen, policyOfChosen } from '../../daemon/results/run-policy.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { exportPolicy } from '../../saved/export-policy.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { runCheckpoints } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint, type SavedPolicy } from '../../saved/saved-policy.ts'
import { loadBest } from '../../store/checkpoints.ts'
import { launchedPeers } from '../../store/hosts.ts'
import { digitsOf } from '../../store/numbered-files.ts'
import { inTypeScript } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

const EXPORTS = 'exports'

/**
 * Exports the run's last policy, its best checkpoint and its chosen policy, and removes its earlier exports. `winner` is that of a search, and
 * also stands for its last policy. Errors are ignored here: the caller of `train` then loads the policy itself, and gets the error there.
 */
export async function keepExports(folder: string, choice: EnvironmentChoice, winner: SavedPolicy | null): Promise<void> {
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
      await keep(name, winner ?? fromCheckpoint(found.last.checkpoint, name, choice))
      const chosen = winner === null ? await alreadyChosen(folder) : null
      const best = winner ?? (chosen && (await policyOfChosen(chosen, { path: folder, choice })))
      if (best !== null) await keep(`winner-${name}`, best)
    }
    const all = await readdir(join(folder, EXPORTS)).catch(() => [])
    // The folder's other runs keep theirs, since the policy of a class loads only from its export.
    const ofRun = new RegExp(`^(winner-)?\\d+-${digitsOf(run)}\\.safetensors$`)
    const earlier = all.filter((other) => !other.endsWith(name) && ofRun.test(other))
    // A file that another program has open may not be removable. The next export tries again.
    await Promise.allSettled(earlier.map((other) => rm(join(folder, EXPORTS, other))))
    const best = await loadBest(storage, run)
    if (best !== null) await keep(basename(best.name), fromCheckpoint(best, best.name, choice))
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
  }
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

/** The path of an export of `policy`, which Python's `train` returns. It is written unless `keepExports` has left one. */
export async function returnedExport(folder: string, { isLast }: Chosen, policy: SavedPolicy, wantsLast: boolean): Promise<string> {
  const kept = await keptExport(folder, wantsLast)
  if (kept !== null && (isLast || basename(kept).startsWith('winner-'))) return kept
  const path = join(folder, EXPORTS, 'returned.safetensors')
  await exportPolicy(policy, 'safetensors', path, { engine: null, played: null })
  return path
}
