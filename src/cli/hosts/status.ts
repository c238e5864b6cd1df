/**
 * `status` for a run with hosts. It shows the daemon's status with the hosts' information added, or only the hosts' answers if no daemon
 * runs. "Hosts" are the machines on which `start --hosts` launched peers over ssh, and the "launcher" is the process that did so.
 */
import { LOGIN_PERIOD_MS } from '../../launch/asking/limits.ts'
import type { RunHosts } from '../../launch/asking/run-hosts.ts'
import { HostRecord } from '../../launch/record.ts'
import { loadRestartAdvice } from '../../launch/restart-advice.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { count, plural, terminalSafe } from '../../observe/format.ts'
import { hostStatusText, missingOf } from '../../observe/terminal/host-status.ts'
import { timeText, totalsText } from '../../observe/terminal/run-text.ts'
import { statusText, summaryRows } from '../../observe/terminal/status-text.ts'
import { hasRunFailed, isFarAhead, runFields, summaryOfHosts } from '../../observe/whole-run.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { HostStatus, RunState } from '../../ports/hosts.ts'
import type { RunDescription } from '../../ports/ledger.ts'
import type { Io } from '../../session/io.ts'
import { programOf, withProgram } from '../../session/program-words.ts'
import { chosenSummary } from '../../session/results/chosen-summary.ts'
import { GrapevineError } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import { systemClock } from '../../util/system-clock.ts'
import { exportAdvice, recordedRun } from '../pages/recorded-run.ts'
import { describeFolder } from '../runs/description.ts'
import { type ListedRun, listRuns } from '../runs/listing.ts'
import { shortRun } from '../runs/texts.ts'
import { missingHostsNote, tellProblems } from './whole-run.ts'

interface Flags {
  /** The data folder as the user typed it. */
  readonly dataDir?: string
  readonly watch?: boolean
  readonly json?: boolean
}

export async function showWithDaemon(run: RunHosts, live: PeerStatus, folder: string, { json }: Flags, io: Io): Promise<void> {
  const hosts = await run.ask(live)
  const storage = folderStorage(folder)
  const record = (await recordedRun(storage, live.run))?.record ?? null
  // The hosts may know more than the daemon.
  const wholeRun = await describeFolder({ folder, storage, run: live.run, record }, run.answers())
  const status = { ...live, ...runFields(wholeRun, live.peer) }
  show(
    hosts,
    json ? status : [...statusText(status, hostStatusText(wholeRun, hosts)), ...(await restartLines(run, folder, live.run, io))],
    io,
  )
}

/**
 * Shows the hosts' status; with `watch`, repeatedly until no peer runs. Throws `no_daemon` if the launcher itself trained and all hosts
 * have been stopped, because `status` does the same for a stopped run without hosts.
 */
export async function showWithoutDaemon(run: RunHosts, folder: string, { dataDir = folder, watch, json }: Flags, io: Io): Promise<void> {
  const [own] = (await listRuns([folder])).runs
  const isOver = own?.steps !== 0 && (await HostRecord.load(folder)).hosts.length === 0
  const storage = folderStorage(folder)
  const record = (await recordedRun(storage))?.record ?? null
  const launcher = own?.steps ? record?.lastStatus?.status : undefined
  for (let isWatching = !(isOver && json); isWatching;) {
    const hosts = await run.ask()
    const wholeRun = await describeFolder({ folder, storage, run: own?.run ?? '', record }, run.answers())
    const told = factsOf(own, launcher, hosts, wholeRun, await exportAdvice(storage, own?.run, dataDir))
    const facts = own && told.summary ? { ...told, summary: await chosenSummary({ path: folder, run: own.run }, told.summary) } : told
    const logs = withProgram(`on the hosts: ${commandLine(['logs'], { 'data-dir': dataDir })}`, programOf(io))
    const head = [
      ...(own === undefined ? [] : [`run          ${own.name} (${shortRun(own.run)}), ${own.environment} with ${own.algorithm}`]),
      `state        ${stateText(facts.state, hosts)}; no launcher runs here`,
      `swarm        ${totalsText(wholeRun)} of all peers together${own?.steps ? `, ${count(own.steps)} of them by the launcher` : ''}`,
      `time         ${timeText(wholeRun)}`,
      ...summaryRows(facts.summary).map(([name, line]) => `${name.padEnd(12)} ${withProgram(line, programOf(io))}`),
      `logs         ${logs}`,
    ]
    show(
      hosts,
      json
        ? facts
        : [...head.map(terminalSafe), '', ...hostStatusText(wholeRun, hosts), ...(await restartLines(run, folder, own?.run, io))],
      io,
    )
    isWatching = watch === true && facts.state !== 'stopped' && facts.state !== 'failed'
    if (isWatching) await systemClock.sleep(LOGIN_PERIOD_MS, new AbortController().signal)
  }
  if (isOver) throw new GrapevineError('no_daemon', 'local', `No daemon runs in ${folder}, and its peers on hosts have ended.`)
}

function stateText(state: RunState, hosts: readonly HostStatus[]): string {
  const peers = hosts.flatMap((host) => (host.problem === null ? host.peers : []))
  const troubles = (['frozen', 'failed'] as const).flatMap((trouble) => {
    const { length } = peers.filter((peer) => peer.state === trouble)
    return length === 0 ? [] : `${plural(length, 'peer')} ${trouble}`
  })
  const note = troubles.length === 0 ? '' : ` (${troubles.join(', ')})`
  return {
    running: `its hosts are training${note}`,
    frozen: `no peer answers${note}`,
    unknown: `unknown${note}`,
    stopped: note === '' ? 'its peers have finished or were stopped' : `its peers have ended${note}`,
    failed: peers.every((peer) => peer.state === 'failed') ? 'all its peers have failed' : `it has failed${note}`,
  }[state]
}

/** Derives the state of the whole run from the states of the hosts' peers. `launcher` is the last status that the launcher recorded. */
export function stateOf(hosts: readonly HostStatus[], launcher?: PeerStatus): RunState {
  const peers = hosts.flatMap((host) => (host.problem === null ? host.peers : []))
  if (peers.some(({ state }) => state === 'starting' || state === 'running')) return 'running'
  if (missingOf(hosts).length > 0) return 'unknown'
  if (peers.some(({ state }) => state === 'frozen')) return 'frozen'
  return hasRunFailed(peers, launcher) ? 'failed' : 'stopped'
}

/**
 * Gathers the run's state, totals and summary for `status`. The summary is the launcher's once the run has stopped, unless a launched peer
 * made far more steps. `taking` is the advice on how to export the best policy.
 */
function factsOf(
  own: ListedRun | undefined,
  launcher: PeerStatus | undefined,
  hosts: readonly HostStatus[],
  wholeRun: RunDescription,
  taking: string,
) {
  const { run, name, environment, algorithm, steps = 0 } = own ?? {}
  const [peers, state] = [hosts.flatMap((host) => host.peers), stateOf(hosts, launcher)]
  const swarm = { steps: wholeRun.steps, stepsPerSecond: wholeRun.stepsPerSecond }
  const speaksForRun = launcher?.summary?.reason && state === 'stopped' && !peers.some((peer) => isFarAhead(peer.steps, steps))
  const isOver = state === 'stopped' || state === 'failed'
  const summary = summaryOfHosts(speaksForRun ? [{ state, steps, summary: launcher.summary }] : peers, wholeRun, isOver, taking)
  return { run, name, environment, algorithm, launcher: false, state, swarm, wholeRun, ...(summary && { summary }) }
}

/**
 * Returns a line that says how to restart the failed peers. The list is empty if no peer has failed, not counting the peers on hosts that
 * the user removed from the run with `stop --host`.
 */
async function restartLines({ hosts }: RunHosts, folder: string, run: string | undefined, io: Io): Promise<string[]> {
  const isGivenBack = await Promise.all(hosts.map((host) => host.isGivenBack()))
  const failed = hosts.flatMap(({ known }, i) => (!isGivenBack[i] && known.peers.some(({ state }) => state === 'failed') ? known.host : []))
  if (run === undefined || failed.length === 0) return []
  const givenBack = hosts.filter((_, i) => isGivenBack[i]).map(({ known }) => known.host.name)
  const advice = await loadRestartAdvice(folderStorage(folder), run, givenBack, failed)
  return [withProgram(terminalSafe(`To restart the failed peers, ${advice}`), programOf(io))]
}

/** Prints `answer` and reports the hosts that could not be reached. `answer` is either lines of text, or the fields of a JSON object. */
function show(hosts: readonly HostStatus[], answer: string[] | object, io: Io): void {
  const hostsNote = missingHostsNote(hosts)
  tellProblems(hosts, io)
  io.out.write(
    Array.isArray(answer) ? `${answer.join('\n')}\n${hostsNote.text}` : `${JSON.stringify({ ...answer, hosts, ...hostsNote.json })}\n`,
  )
}
