/** The step of a start that prepares the locked data folder, and opens the sockets and threads. */

import type { DataFolder } from '../../platform/node/data-folder.ts'
import { bringBack } from '../../platform/node/rescue.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import { requireClearRun } from '../../saved/meant-run.ts'
import { resumeCommand } from '../../settings/machines/commands.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { caller, flagsText } from '../../util/advice.ts'
import { systemClock } from '../../util/system-clock.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { swarmKeyOf } from '../control/access-files.ts'
import { Bans } from '../control/bans.ts'
import { withRememberedAccess } from '../control/closed-run.ts'
import { PeerIndices } from '../peer-indices.ts'
import { type Opened, openPorts } from '../process/opening.ts'
import { watchFolder } from '../warnings/emptied-folder.ts'
import type { Starting } from './starting.ts'

/** All that a peer has before it has a run. */
export interface Place extends Opened {
  /** The path of the data folder. */
  readonly folder: string
  readonly indices: PeerIndices
  readonly bans: Bans
  readonly swarmKey: Uint8Array | null
}

/** `manifest` returns the run's manifest once there is one, for the command that resumes it if the folder is emptied. */
export async function openPlace(starting: Starting, owned: DataFolder, manifest: () => RunManifest | null): Promise<Place> {
  const { life, record, signal, warn } = starting
  const { path: folder, verify } = owned
  signal.throwIfAborted()
  await bringBack(folder)
  await requireNamedRun(starting.settings, folder)
  const storage = folderStorage(folder, undefined, verify)
  void watchFolder(owned, storage, warn, () => resumeCommand(starting.settings, folder, manifest()))
  life.closers.push(() => record.flush())
  const indices = new PeerIndices(starting.settings, storage, signal, warn)
  life.closers.push(() => indices.claim.release())
  await indices.beforeRun()
  const bans = await Bans.load(storage, systemClock)
  starting.settings = await withRememberedAccess(starting.settings, folder, signal)
  const swarmKey = await swarmKeyOf(starting.settings.swarmKey)
  return { ...(await openPorts(starting, storage, bans, swarmKey)), folder, indices, bans, swarmKey }
}

/** Refuses to take up a stored run if the folder has several, and it is not clear which of them is meant. */
async function requireNamedRun({ run, continues, rendezvous, dataDir }: PeerSettings, folder: string): Promise<void> {
  // A call of `train` cannot name a run, and a job at a rendezvous must start unattended.
  const isContinued = continues && rendezvous === undefined && caller() === 'shell'
  if ('resume' in run ? !run.runDigits : isContinued)
    await requireClearRun(folder, (digits) => flagsText({ resume: digits, 'data-dir': dataDir ?? folder }))
}
