/**
 * Prints the logs of the peers that `start --hosts` launched on other machines (hosts). If there are several peers, their lines are merged
 * in the order of time, and each begins with its peer's name. `--follow` ends when all the peers have ended.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { AskedHost } from '../../launch/asking/asked-host.ts'
import { ASK_PERIOD_MS, LOG_TAIL_BYTES } from '../../launch/asking/limits.ts'
import { PeerLog } from '../../launch/asking/logs.ts'
import { MergedLogs } from '../../launch/asking/merged-logs.ts'
import type { Link } from '../../launch/ssh.ts'
import { terminalSafe } from '../../observe/format.ts'
import type { RunAt } from '../../ports/hosts.ts'
import { type HostPeer, hasEnded } from '../../ports/hosts.ts'
import { DONE, FAILURE } from '../../session/exit.ts'
import type { Io } from '../../session/io.ts'
import { usageError } from '../../util/errors.ts'
import { listed } from '../../util/listed.ts'
import { hostsOf, missingHostsNote, tellProblems } from './whole-run.ts'

export interface LogsRequest {
  /** A peer's name or id, or a host's name. Undefined means all peers. */
  readonly wanted: string | undefined
  readonly follow: boolean
  readonly json: boolean
}

/** Prints the logs and resolves with the exit code. Throws `usage` if the run has no hosts, or no peer or host of the wanted name. */
export async function showLogs(at: RunAt, request: LogsRequest, io: Io, signal: AbortSignal): Promise<number> {
  const { wanted, json } = request
  const run = await hostsOf(at, io, signal)
  const none = `${at.path} holds no run that was started with --hosts, and other peers print to their own terminal; name a launcher's folder with --data-dir.`
  if (run === null) throw usageError(none)
  const isMeant = (host: AskedHost) => wanted === undefined || host.known.host.name === wanted || peersOf(host, wanted).length > 0
  // Ask the hosts, because the folder may not have stored the peers' names yet.
  if (!run.hosts.some(isMeant)) tellProblems(await run.ask(), io)
  const hosts = run.hosts.filter(isMeant)
  if (hosts.length === 0) {
    const names = run.hosts.flatMap(({ known: { host, peers } }) => (peers.length === 0 ? host.name : peers.map(({ name }) => name)))
    throw usageError(`This run has no peer "${wanted}"; it has ${listed(names)}. A folder is named with --data-dir.`)
  }
  const isOne = wanted !== undefined && hosts.flatMap((host) => peersOf(host, wanted)).length <= 1
  const show = (peer: string, line: string) =>
    io.out.write(`${json ? JSON.stringify({ peer, line }) : isOne ? line : `${terminalSafe(peer)} | ${line}`}\n`)
  const merged = new MergedLogs()
  // Nothing is shown until each host has sent what its peers had printed before, or has failed.
  const unread = new Set(hosts)
  const read = async (asked: AskedHost) => {
    const { host, failure, isFinal, peers } = asked.known
    const add = (peer: string, line: string) => (isOne ? show(peer, line) : merged.add(peer, line, asked.known.clockAheadSeconds))
    const caughtUp = () => {
      unread.delete(asked)
      if (unread.size === 0) for (const { peer, text } of merged.take()) show(peer, text)
    }
    if (failure !== null) for (const line of `failed to start: ${failure}`.split('\n')) show(host.name, terminalSafe(line))
    const hasLogs = !isFinal || peers.length > 0
    if (hasLogs) await run.visit([asked], (_, link) => readHost(asked, link, request, { add, caughtUp }, signal))
    caughtUp()
    if (hasLogs && !signal.aborted) tellProblems([asked.hostStatus()], io)
  }
  await Promise.all(hosts.map(read))
  const hostsNote = missingHostsNote(hosts.map((host) => host.hostStatus()))
  if (signal.aborted || hostsNote.text === '') return DONE
  io.out.write(json ? `${JSON.stringify(hostsNote.json)}\n` : hostsNote.text)
  return FAILURE
}

async function readHost(
  host: AskedHost,
  link: Link,
  { wanted, follow }: LogsRequest,
  { add, caughtUp }: { readonly add: (peer: string, line: string) => void; readonly caughtUp: () => void },
  signal: AbortSignal,
): Promise<void> {
  const logs = new Map<string, PeerLog>()
  for (;;) {
    const peers = peersOf(host, wanted)
    const isLast = !follow || peers.every(hasEnded)
    for (const { name, folder } of peers) {
      if (!logs.has(folder)) logs.set(folder, new PeerLog(folder, wanted === undefined ? -LOG_TAIL_BYTES : 0, (line) => add(name, line)))
      await logs.get(folder)!.read(link, isLast)
    }
    if (isLast) return
    caughtUp()
    await wait(ASK_PERIOD_MS, undefined, { signal })
    await host.ask(link)
  }
}

function peersOf({ known: { host, peers } }: AskedHost, wanted: string | undefined): readonly HostPeer[] {
  return peers.filter(({ name, id }) => wanted === undefined || [host.name, name, id].includes(wanted))
}
