/**
 * Completes a row of `grapevine runs` by asking the machines on which `start --hosts` launched the run's peers. The run counts as running
 * if any peer is running, and gets the highest step count and return of any peer.
 */

import { liveStatusOf } from '../../launch/asking/folder-hosts.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { Io } from '../../session/io.ts'
import { messageOf } from '../../util/errors.ts'
import { recordedRun } from '../pages/recorded-run.ts'
import type { ListedRun } from '../runs/listing.ts'
import { stateOf } from './status.ts'
import { hostsOf } from './whole-run.ts'

export async function withHosts(listed: ListedRun, io: Io): Promise<ListedRun> {
  const at = { path: listed.folder, run: listed.run }
  const run = await hostsOf(at, io).catch((error: unknown) => io.err.write(`grapevine: ${messageOf(error)}\n`))
  if (!run) return listed
  const live = await liveStatusOf(at)
  const hosts = await run.ask(live)
  const recorded = listed.steps === 0 ? null : await recordedRun(folderStorage(listed.folder), listed.run).catch(() => null)
  const ofHosts = stateOf(hosts, recorded?.record.lastStatus?.status)
  const state = listed.running && !(live?.observing && ofHosts === 'frozen') ? 'running' : ofHosts
  const peers = hosts.flatMap((host) => host.peers)
  const returns = [listed.bestReturn, ...peers.map(({ returnMean }) => returnMean)].filter((value) => value !== null)
  return {
    ...listed,
    steps: Math.max(listed.steps, ...peers.map(({ steps }) => steps)),
    bestReturn: returns.length === 0 ? null : Math.max(...returns),
    running: state === 'running',
    state,
    hosts,
  }
}
