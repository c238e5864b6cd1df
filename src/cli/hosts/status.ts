/**
 * `status` for a run with hosts. It shows the daemon's status with the hosts' information added, or only the hosts' answers if no daemon
 * runs.
 */
import { LOGIN_PERIOD_MS } from '../../launch/asking/limits.ts'
import type { RunHosts } from '../../launch/asking/run-hosts.ts'
import { HostRecord } from '../../launch/record.ts'
import type { PeerStatus } from '../../observe/events.ts'
import { harmless, plural } from '../../observe/format.ts'
import { missingOf, standingsText, troubleLines } from '../../observe/terminal/host-standings.ts'
import { statusText } from '../../observe/terminal/status-text.ts'
import { systemClock } from '../../platform/node/clock.ts'
import { type HostStanding, hasEnded } from '../../ports/hosts.ts'
import { GrapevineError } from '../../util/errors.ts'
import { commandLine } from '../../util/shell/command.ts'
import type { Io } from '../io.ts'
import { programOf, withProgram } from '../program-words.ts'
import { type ListedRun, listRuns } from '../runs/listing.ts'
import { shortRun } from '../runs/texts.ts'
import { lackOf, tellProblems } from './whole-run.ts'

interface Flags {
  /** The data folder as the user typed it. */
  readonly dataDir?: string
  readonly watch?: boolean
  readonly json?: boolean
}

export async function showWithDaemon(run: RunHosts, live: PeerStatus, { json }: Flags, io: Io): Promise<void> {
  const hosts = await run.ask(live)
  const isHeard = (id: string | null) => live.peers.some((peer) => peer.id === id && peer.state === 'alive')
  const more = hosts.every(({ peers }) => peers.every(({ id }) => isHeard(id))) ? troubleLines(hosts) : standingsText(hosts)
  show(hosts, json ? live : [...statusText(live), ...(more.length === 0 ? [] : ['', ...more])], io)
}

/**
 * Shows the hosts' status; with `watch`, repeatedly until no peer runs. If the launcher itself trained and the run is stopped everywhere,
 * throws `no_daemon`, as for any stopped run.
 */
export async function showWithoutDaemon(run: RunHosts, folder: string, { dataDir = folder, watch, json }: Flags, io: Io): Promise<void> {
  const [own] = (await listRuns([folder])).runs
  const isOver = own?.steps !== 0 && (await HostRecord.load(folder)).hosts.length === 0
  for (let isWatching = !(isOver && json); isWatching; ) {
    const hosts = await run.ask()
    const facts = factsOf(own, hosts)
    const logs = withProgram(`on the hosts: ${commandLine(['logs'], { 'data-dir': dataDir })}`, programOf(io))
    const head = [
      ...(own === undefined ? [] : [`run          ${own.name} (${shortRun(own.run)}), ${own.environment} with ${own.algorithm}`]),
      `state        ${STATES[facts.state]}; no launcher runs here`,
      `swarm        ${plural(facts.swarm.steps, 'step')} of all peers together`,
      `logs         ${logs}`,
    ]
    show(hosts, json ? facts : [...head.map(harmless), '', ...standingsText(hosts)], io)
    isWatching = watch === true && (facts.state === 'running' || facts.state === 'unknown')
    if (isWatching) await systemClock.sleep(LOGIN_PERIOD_MS, new AbortController().signal)
  }
  if (isOver) throw new GrapevineError('no_daemon', 'local', `No daemon runs in ${folder}, and its peers on hosts have stopped.`)
}

const STATES = {
  running: 'its hosts are training',
  unknown: 'unknown',
  stopped: 'its peers have finished or were stopped',
  failed: 'all its peers have failed',
} as const

export function stateOf(hosts: readonly HostStanding[]): keyof typeof STATES {
  const peers = hosts.flatMap((host) => (host.problem === null ? host.peers : []))
  if (!peers.every(hasEnded)) return 'running'
  if (missingOf(hosts).length > 0) return 'unknown'
  return peers.length > 0 && peers.every(({ state }) => state === 'failed') ? 'failed' : 'stopped'
}

function factsOf(own: ListedRun | undefined, hosts: readonly HostStanding[]) {
  const { run, name, environment, algorithm, steps = 0 } = own ?? {}
  const swarm = { steps: hosts.flatMap(({ peers }) => peers).reduce((sum, peer) => sum + peer.steps, steps) }
  return { run, name, environment, algorithm, launcher: false, state: stateOf(hosts), swarm }
}

/** `answer` is either lines of text, or the fields of a JSON object. */
function show(hosts: readonly HostStanding[], answer: string[] | object, io: Io): void {
  const lack = lackOf(hosts)
  tellProblems(hosts, io)
  io.out.write(Array.isArray(answer) ? `${answer.join('\n')}\n${lack.text}` : `${JSON.stringify({ ...answer, hosts, ...lack.json })}\n`)
}
