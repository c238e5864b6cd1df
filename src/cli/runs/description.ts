/** Describes the run of a data folder for any command, whether or not a daemon runs there. */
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
  const recorded = record === null ? [] : [{ ledger: ledgerOfRecord(record), heard: [] }]
  const description = describeRun(mergedHeld([await ledgerOfFolder(folder, run, storage), ...recorded, ...ledgers]), rows)
  // The folder's own peer is not out of reach: no daemon runs here.
  const isOwn = (id: string | null) => id === record?.run?.peer
  return {
    ...description,
    peers: description.peers.map((peer) => (isOwn(peer.id) && peer.state === 'unknown' ? { ...peer, state: 'finished' } : peer)),
  }
}

/** What the record of a release without a ledger says about its run. A record of this version adds only its peer's last step count. */
function ledgerOfRecord({ lastStatus, curves, seconds: uptime }: RunRecord): Ledger {
  if (lastStatus === null) return ledgerOf('trusted', {})
  const { peer, peerName, peers, contributions = [], trusts, wholeRun, trainingSeconds = uptime, summary, ...status } = lastStatus.status
  const steps = Math.max(status.steps, curves.points.at(-1)?.steps ?? 0)
  if (wholeRun !== undefined) return ledgerOf(trusts === 'none' ? 'guests' : 'trusted', { [peer]: { steps } })
  const entryOf = (made: number, name: string | null | undefined, returnMean: number | null, hasLeft: boolean): Partial<Entry> => ({
    steps: made,
    name: name ? { incarnation: 0, text: name } : null,
    heartbeat: { incarnation: 0, clockMs: 0, state: hasLeft ? 'left' : 'running', stepsPerSecond: null, returnMean },
  })
  const own = {
    ...entryOf(steps, peerName, status.returnMean, true),
    runSeconds: trainingSeconds,
    aloneStepsPerSecond: summary?.aloneStepsPerSecond ?? 0,
  }
  const heard = peers
    .filter(({ state, muted }) => state !== 'banned' && !muted)
    .map((one) =>
      ledgerOf(one.trusted ? 'trusted' : 'guests', { [one.id]: entryOf(one.steps ?? 0, one.name, one.returnMean, one.state === 'left') }),
    )
  const counted = contributions.flatMap((one) =>
    one.id === null ? [] : ledgerOf('trusted', { [one.id]: entryOf(one.steps, one.name, one.returnMean, one.state === 'finished') }),
  )
  return [...heard, ...counted].reduce(merged, ledgerOf('trusted', { [peer]: own }))
}
