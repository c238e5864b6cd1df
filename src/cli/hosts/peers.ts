/** `peers` for a run on hosts whose launcher (the process that was given `--hosts`) has left. */
import { hostStatusText } from '../../observe/terminal/host-status.ts'
import { lockHolder } from '../../platform/node/lock.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { Io } from '../../session/io.ts'
import { recordedRun } from '../pages/recorded-run.ts'
import { describeFolder } from '../runs/description.ts'
import { hostsOf, missingHostsNote, tellProblems } from './whole-run.ts'

/** Prints the peers of the run's description. Prints nothing and returns false if a daemon holds the folder, or if the run has no hosts. */
export async function showDetachedPeers(folder: string, json: boolean, io: Io): Promise<boolean> {
  const storage = folderStorage(folder)
  const run = (await lockHolder(folder)) === null ? await hostsOf({ path: folder, run: '' }, io) : null
  if (run === null) return false
  const hosts = await run.ask()
  const record = (await recordedRun(storage, run.run))?.record ?? null
  const wholeRun = await describeFolder({ folder, storage, run: run.run, record }, run.answers())
  const note = missingHostsNote(hosts)
  tellProblems(hosts, io)
  io.out.write(
    json
      ? `${JSON.stringify({ peers: wholeRun.peers, launcher: false, ...note.json })}\n`
      : `${hostStatusText(wholeRun, hosts).join('\n')}\n${note.text}`,
  )
  return true
}
