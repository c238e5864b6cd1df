/**
 * Opens a daemon's resources: the data folder, then sockets and threads. The clean-up step of each is added to `life.closers` as soon as it
 * is open.
 */

import { createNetwork } from '../../network/host.ts'
import type { PeerEvent } from '../../observe/events.ts'
import { reportFailedJoin } from '../../peer/joining/report.ts'
import type { PeerPorts } from '../../peer/run/run.ts'
import { type DataFolder, openDataFolder, requireFolder } from '../../platform/node/data-folder.ts'
import { inheritFolder, openSharedFolder } from '../../platform/node/inherited-folder.ts'
import { defaultMemoryLimit, watchMemory } from '../../platform/node/memory-watchdog.ts'
import { type PatientClock, patientClock } from '../../platform/node/patient-clock.ts'
import { ProgramLearner } from '../../platform/node/program/learner.ts'
import { ProgramLink } from '../../platform/node/program/link.ts'
import { systemRandom } from '../../platform/node/random.ts'
import { SameUserFolder } from '../../platform/node/same-user.ts'
import { threadCpuMs } from '../../platform/node/threads/thread-cpu.ts'
import { threadWorkers } from '../../platform/node/workers.ts'
import type { Log } from '../../ports/log.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { loadIdentity } from '../../store/identity.ts'
import { loadPort } from '../../store/port.ts'
import { systemClock } from '../../util/system-clock.ts'
import { readAllowList } from '../control/access-files.ts'
import type { Bans } from '../control/bans.ts'
import { serveTabs, type Tabs } from '../tabs.ts'
import { withPort } from './free-port.ts'
import type { Life } from './life.ts'
import { outOfMemory } from './reasons-to-leave.ts'

/** The daemon that opens the resources. */
export interface Opener {
  readonly settings: PeerSettings
  readonly life: Life
  readonly log: Log
  readonly signal: AbortSignal
  readonly link?: ProgramLink | undefined
  on(listener: (event: PeerEvent) => void): () => void
  warn(code: string, message: string): void
  stop(reason: string): void
  fail(error: unknown, reason: string): void
}

export interface Opened {
  readonly ports: PeerPorts & { readonly clock: PatientClock }
  /** Null unless browsers may join. */
  readonly tabs: Tabs | null
  /** The connection to the user's training loop, or null if there is none. */
  readonly link: ProgramLink | null
  /** Enforces the allow-list in `file` from now on, also on open connections. Does nothing if a list applies already, or for null. */
  allowOnly(file: string | null): Promise<void>
}

/** Opens and locks the data folder, or uses `held` if the caller has done so. */
export async function openFolder({ settings, life, signal, warn, fail }: Opener, held?: DataFolder): Promise<DataFolder> {
  const { run, dataDir, rendezvous, continues } = settings
  signal.throwIfAborted()
  if ('resume' in run) await requireFolder(dataDir)
  const mayInherit = dataDir !== null && (rendezvous !== undefined || continues || 'resume' in run)
  const inherit = 'proposed' in run ? openSharedFolder : inheritFolder
  const folder = held ?? (await (mayInherit ? inherit(dataDir, { signal, warn }) : openDataFolder(dataDir)))
  life.closers.push(() => folder.release())
  void folder.lost.then((error) => fail(error, 'data folder lost'))
  return folder
}

/**
 * Creates the peer's ports, which are its interfaces to the outside: network, clock, storage and workers. On return the network is
 * listening, and the learner thread may already be loading.
 */
export async function openPorts(opener: Opener, storage: Storage, bans: Bans, swarmKey: Uint8Array | null): Promise<Opened> {
  const { settings, life, log, signal } = opener
  const { allow, run, announce, mdns, relay, upnp, program, threshold } = settings
  const random = systemRandom
  const identitySeed = await loadIdentity(storage, random)
  const listen = await withPort(settings.listen, await loadPort(storage))
  let allowed = allow === null ? null : await readAllowList(allow)
  const clock = patientClock({ ...systemClock, cpuMs: threadCpuMs })
  life.closers.push(() => clock.stop())
  // When memory runs short, write a checkpoint and exit. If the system killed the process instead, all training since the last checkpoint
  // would be lost.
  const limitBytes = settings.memoryLimitBytes ?? defaultMemoryLimit()
  life.closers.push(watchMemory(limitBytes, (usedBytes) => opener.fail(outOfMemory(usedBytes, limitBytes), 'out of memory')))
  const admits = (peer: PeerId) => (allowed === null || allowed.has(peer)) && !bans.has(peer)
  const isBanned = (peer: PeerId) => bans.has(peer)
  const tabs = settings.browsers ? await serveTabs() : null
  const web = tabs?.door ?? null
  const network = createNetwork({ identitySeed, listen, announce, mdns, relay, upnp, web, swarmKey, admits, isBanned, log, random, clock })
  life.closers.push(() => tabs?.close())
  life.closers.push(() => network.stop())
  life.closers.push(async () => {
    if (life.startFailure !== null) await reportFailedJoin(network, life.startFailure.error, settings.peerName ?? null)
  })
  const link = opener.link ?? (await reachProgram(opener))
  const workers = threadWorkers(
    link === null || program === null
      ? // A joiner connects first, because on a busy machine a loading thread would slow that down. An untried module is
        // loaded first too, because it may compile WebAssembly, which must not overlap with compiling the kernels.
        { early: !('join' in run) && settings.modules.every(({ untried }) => untried === undefined) }
      : { program: (spec) => new ProgramLearner(link, program, threshold, spec) },
  )
  life.closers.push(() => workers.stop())
  await network.start(signal)
  signal.throwIfAborted()
  const sameUser = new SameUserFolder(network.id, systemClock)
  life.closers.push(() => sameUser.close())
  const allowOnly = async (file: string | null) => {
    if (file === null || allowed !== null) return
    allowed = await readAllowList(file)
    await Promise.all(network.peers().flatMap(({ id }) => (admits(id) ? [] : network.hangUp(id))))
  }
  return { ports: { network, clock, random, log, storage, workers, sameUser }, tabs, link, allowOnly }
}

/** Connects to the user's training loop, if there is one. The loop gets this peer's events, and the peer stops when the loop ends. */
async function reachProgram({ settings: { program }, life, on, stop }: Opener): Promise<ProgramLink | null> {
  if (program === null) return null
  const link = await ProgramLink.connect(program)
  life.closers.push(() => link.close(life.reason))
  on((event) => link.tell(event))
  void link.ended.then(() => stop('its program has ended'))
  return link
}
