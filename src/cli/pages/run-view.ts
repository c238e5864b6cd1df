/**
 * The dashboard's source for `grapevine dashboard`: a run as its data folder, its daemon and its hosts describe it. The hosts are the
 * machines of `start --hosts`. Their answers are kept in memory, so that nothing is written into the folder.
 */
import { loadHostRecords, pastOf } from '../../daemon/host-records.ts'
import { liveStatusOf } from '../../launch/asking/folder-hosts.ts'
import { LOGIN_PERIOD_MS } from '../../launch/asking/limits.ts'
import { newestPoint } from '../../launch/asking/points.ts'
import type { Point } from '../../observe/dashboard/history.ts'
import type { Observed } from '../../observe/dashboard/source.ts'
import type { PeerEvent, PeerStatus } from '../../observe/events.ts'
import { liveStatus } from '../../observe/terminal/terminal.ts'
import { exchangesOf } from '../../peer/gossip/exchange-graph.ts'
import { MemoryStorage } from '../../platform/inline/storage.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { Storage } from '../../ports/storage.ts'
import type { Io } from '../../session/io.ts'
import { launchedRows } from '../../store/hosts.ts'
import { GrapevineError } from '../../util/errors.ts'
import { systemClock } from '../../util/system-clock.ts'
import type { Manifest } from '../../wire/manifest.ts'
import { hostsOf, tellProblems } from '../hosts/whole-run.ts'
import { recordedRun, statusOfRun, withHostCurves } from './recorded-run.ts'
import { eventsOfRun } from './run-events.ts'

/** The interval between status requests to a running daemon, in milliseconds. The daemon emits its own statistics at the same interval. */
const LOOK_MS = 2_000

/** Keeps the view of the run up to date until `signal` aborts. Throws `no_run` if the folder has no record of a run. */
export async function viewRun(folder: string, typed: string, io: Io, signal: AbortSignal): Promise<Observed> {
  let storage = readOnly(folderStorage(folder))
  const found = await recordedRun(storage)
  // A daemon that has just started has recorded no status yet.
  const first = found?.record.lastStatus?.status ?? (found && (await liveStatusOf({ path: folder, run: found.run })))
  if (!found || !first || found.record.run === null)
    throw new GrapevineError('no_run', 'local', `There is no record of a run in ${folder}; name the data folder of one that has trained.`)
  const { run, record: own } = found
  const at = { path: folder, run }
  let hosts = await hostsOf(at, io, signal, storage)
  const fetchRecords = () =>
    hosts?.visit(
      hosts.hosts.filter(({ known }) => !known.isFinal),
      (host, link) => host.fetchRecords(link),
    )
  await fetchRecords()
  tellProblems(hosts?.hosts.map((host) => host.hostStatus()) ?? [], io)
  const { record: chosen, host: shownHost } = withHostCurves(own, await loadHostRecords(storage, run))
  const [record, peer] = [chosen ?? own, shownHost?.id ?? own.run!.peer]
  let latest = own
  const told = new Set<string>()
  const newEvents = async () => {
    const [records, rows] = [await loadHostRecords(storage, run), await launchedRows(storage, run)]
    const events = eventsOfRun(latest, records, rows, shownHost ?? { record, clockAheadSeconds: 0 }).filter(({ key }) => !told.has(key))
    for (const { key } of events) told.add(key)
    return events
  }
  let statistics = record.curves.points.at(-1)?.statistics ?? {}
  let [isLive, shownPeer, ownSeconds] = [false, peer, own.lastStatus?.seconds ?? 0]
  /** The newest point of the hosts' curves, unless the folder's own daemon supplies the curves (`isLive`). */
  let point: Point | undefined
  const askHosts = async (seconds = ownSeconds): Promise<void> => {
    // If the folder's record has a newer status, a launcher (`start --hosts`) has run meanwhile, and may have added or restarted hosts.
    if (seconds !== ownSeconds) {
      storage = readOnly(folderStorage(folder))
      hosts = await hostsOf(at, io, signal, storage)
      ownSeconds = seconds
    }
    const newest = hosts && (await newestPoint(hosts, shownPeer))
    point = newest?.point
    shownPeer = newest?.peer ?? shownPeer
    statistics = point?.statistics ?? statistics
  }
  const look = async (asksHosts: boolean): Promise<PeerStatus> => {
    point = undefined
    const live = await liveStatusOf(at)
    latest = (await recordedRun(storage))?.record ?? own
    isLive = live !== null && !(live.observing && hosts !== null)
    if (live !== null && !live.observing) statistics = latest.curves.points.at(-1)?.statistics ?? {}
    if (asksHosts && !isLive) await askHosts(latest.lastStatus?.seconds)
    if (live !== null) return live
    return {
      ...((await statusOfRun({ folder, storage, run, record: latest }, typed, hosts?.answers())) ?? first),
      stopped: true,
    }
  }
  let status = await look(false)
  const events = await newEvents()
  /** Changes when a peer comes, ends or warns. Only then are the hosts' records copied again, because they can have megabytes. */
  const standing = () =>
    JSON.stringify([latest.trouble.at(-1), status.wholeRun?.peers.map(({ id, state, warnings }) => [id, state, warnings])])
  let toldStanding = standing()
  const listeners = new Set<(event: PeerEvent) => void>()
  const follow = async () => {
    for (;;) {
      await systemClock.sleep(isLive ? LOOK_MS : LOGIN_PERIOD_MS, signal)
      // A folder or host that cannot be read just now keeps its last state on the page.
      status = await look(true).catch(() => status)
      const { bytesIn = 0, bytesOut = 0 } = status.counters
      if (isLive || point !== undefined)
        for (const listener of listeners) listener({ ...status, ...liveStatus(status), event: 'stats', bytesIn, bytesOut, ...point })
      if (toldStanding === standing()) continue
      toldStanding = standing()
      await fetchRecords()
      for (const { event } of await newEvents().catch(() => [])) for (const listener of listeners) listener(event)
    }
  }
  // The loop ends by rejecting when the signal aborts.
  follow().catch(() => undefined)
  return {
    status: () => status,
    statistics: () => statistics,
    learnerCpuMs: () => null,
    facts: { manifest: own.run!.manifest, settings: own.run!.settings },
    invitation: () => null,
    past: { ...pastOf(record, peer), events },
    links: null,
    exchanges: (now) => exchangesOf(now, (own.run!.manifest as Partial<Manifest>).averaging?.partner ?? 'all'),
    on(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    commands: {},
    watch: null,
  }
}

/** Reads from `folder`, and keeps all writes in memory. */
function readOnly(folder: Storage): Storage {
  const memory = new MemoryStorage()
  return {
    read: async (name) => (await memory.read(name)) ?? folder.read(name),
    list: async (name) => [...new Set([...(await folder.list(name)), ...(await memory.list(name))])].sort(),
    write: (...call) => memory.write(...call),
    append: (...call) => memory.append(...call),
    remove: (name) => memory.remove(name),
  }
}
