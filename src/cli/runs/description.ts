/** Describes the run of a data folder for any command, whether or not a daemon runs there. */
import type { PeerStatus } from '../../observe/events.ts'
import type { RunRecord } from '../../observe/reports/run-record.ts'
import { describeRun } from '../../observe/run-description.ts'
import { ledgerOfFolder } from '../../platform/node/folder-ledger.ts'
import type { Entry, HostAnswers, Ledger, RunDescription } from '../../ports/ledger.ts'
import type { Storage } from '../../ports/storage.ts'
import { launchedRows } from '../../store/hosts.ts'
import { ledgerOf, merged, mergedHeld } from '../../wire/ledger/merge.ts'

export interface RunInFolder {
  readonly folder: string
  readonly storage: Storage
  /** The run's id, or its first digits. */
  readonly run: string
  /** The record that the folder's own peer keeps of the run. */
  readonly record: RunRecord | null
}

/** Without `answers`, the hosts' stored answers apply. */
export async function describeFolder({ folder, storage, run, record }: RunInFolder, answers?: HostAnswers): Promise<RunDescription> {
  const { rows, ledgers } = answers ?? { rows: await launchedRows(storage, run), ledgers: [] }
  const held = await ledgerOfFolder(folder, run, storage)
  const recorded = record === null ? [] : [{ ledger: ledgerOfRecord(record, held.ledger), heard: [] }]
  // Only this folder says whether its own peer runs, because the hosts still hear a killed peer for some seconds.
  const isOwn = (id: string | null) => id === record?.run?.peer
  const ofHosts = ledgers.map(({ ledger, heard }) => ({ ledger, heard: heard.filter((id) => !isOwn(id)) }))
  const description = describeRun(mergedHeld([held, ...recorded, ...ofHosts]), rows)
  return {
    ...description,
    peers: description.peers.map((peer) => (isOwn(peer.id) && peer.state === 'unknown' ? { ...peer, state: 'finished' } : peer)),
  }
}

/** The record stands in for a `stored` ledger that is missing or damaged. Otherwise it adds only its peer's last step count. */
function ledgerOfRecord({ lastStatus, curves, seconds: uptime }: RunRecord, stored: Ledger): Ledger {
  if (lastStatus === null) return ledgerOf('trusted', {})
  const { status } = lastStatus
  const steps = Math.max(status.steps, curves.points.at(-1)?.steps ?? 0)
  const side = (['trusted', 'guests'] as const).find((one) => stored[one].byPeer[status.peer]?.report)
  if (side === undefined) return ledgerOfStatus(status, steps, uptime)
  return ledgerOf(side, { [status.peer]: { steps } })
}

function ledgerOfStatus(status: PeerStatus, steps: number, uptime: number): Ledger {
  const { peer, peerName, peers, contributions = [], trainingSeconds = uptime, summary } = status
  type Figures = Pick<PeerStatus, 'returnMean'>
  const entryOf = (made: number, name: string | null | undefined, { returnMean }: Figures, hasLeft: boolean): Partial<Entry> => ({
    steps: made,
    name: name ? { incarnation: 0, text: name } : null,
    heartbeat: { incarnation: 0, clockMs: 0, state: hasLeft ? 'left' : 'running', stepsPerSecond: null, returnMean },
  })
  const own = {
    ...entryOf(steps, peerName, status, true),
    runSeconds: trainingSeconds,
    aloneStepsPerSecond: summary?.aloneStepsPerSecond ?? 0,
  }
  const heard = peers
    .filter(({ state, muted }) => state !== 'banned' && !muted)
    .map((one) => ledgerOf(one.trusted ? 'trusted' : 'guests', { [one.id]: entryOf(one.steps ?? 0, one.name, one, one.state === 'left') }))
  const counted = contributions.flatMap((one) =>
    one.id === null ? [] : ledgerOf('trusted', { [one.id]: entryOf(one.steps, one.name, one, one.state === 'finished') }),
  )
  return [...heard, ...counted].reduce(merged, ledgerOf('trusted', { [peer]: own }))
}
