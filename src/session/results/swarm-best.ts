/**
 * Implements `--of swarm`: fetches the trusted peers' policies, evaluates them (daemon/results/swarm-best.ts), and reports each policy's result.
 */

import { stat } from 'node:fs/promises'
import { type RunRequest, updatedRun } from '../../daemon/results/run-policy.ts'
import { choosingPlay } from '../../daemon/results/search-result.ts'
import { type PeerResult, playSwarm, type SwarmBest, swarmPolicies } from '../../daemon/results/swarm-best.ts'
import { fetchSwarmPolicies } from '../../daemon/results/swarm-policies.ts'
import { count, duration, mean, peerLabel, percent, plural, terminalSafe } from '../../observe/format.ts'
import { table } from '../../observe/terminal/table.ts'
import type { Fetched } from '../../peer/policies/kept.ts'
import type { FetchedHosts } from '../../ports/hosts.ts'
import type { PolicyFile } from '../../ports/policy.ts'
import type { PolicyPlay } from '../../saved/evaluate-policy.ts'
import { usageError } from '../../util/errors.ts'
import type { Manifest } from '../../wire/manifest.ts'
import type { Output } from '../io.ts'
import { hinted, reportedPlay } from './hints.ts'
import { withProgress } from './progress.ts'

export interface ReportedBest extends SwarmBest {
  readonly manifest: Manifest
  /** The machines of `--hosts` that have a peer whose policy was not fetched just now, neither over ssh nor from that peer itself. */
  readonly hosts: FetchedHosts['hosts']
  readonly differences: readonly string[]
  /** `peers` as a text table. */
  readonly table: string
}

interface SwarmRequest {
  /**
   * Returns the evaluation options, given the folder's own policy as it is played here. If absent, the options with which a hyperparameter
   * search compares its candidates are used.
   */
  readonly how?: ((played: PolicyFile) => Promise<PolicyPlay>) | undefined
  /** True if the folder's peer has just stopped, and fetched the other peers' policies while stopping. */
  readonly isFresh?: true
  /** If true, the policies play in the environment that the user named, even if the run has an evaluation environment. */
  readonly playsNamed?: true
  /** Overrides the number of episodes that `how` returns. */
  readonly episodes?: number | undefined
  /** If true, no progress is shown. */
  readonly isQuiet?: boolean
}

/**
 * Compares the policies of all trusted peers and returns the best. Throws `usage` if the path is not a data folder, and passes on the
 * errors of loading and playing the folder's own policy.
 */
export async function bestOfSwarm(
  request: RunRequest,
  { how, isFresh, playsNamed, episodes, isQuiet }: SwarmRequest,
  err: Output,
): Promise<ReportedBest> {
  const { path, run, choice = {} } = request
  if ((await stat(path).catch(() => null))?.isDirectory() === false)
    throw usageError(`--of swarm needs the data folder of a peer, and ${path} is a file; leave --of out to use it.`)
  const hosts = isFresh ? undefined : (await updatedRun(request)).fetched
  const current = hosts?.current ?? new Map<string, boolean>()
  const { fetched: sent, failure } = isFresh ? { fetched: {}, failure: null } : await fetchSwarmPolicies(path, run, [...current.keys()])
  const fetched: Fetched = Object.fromEntries([
    ...Object.entries(sent).filter(([id]) => !current.has(id)),
    ...[...current].flatMap(([id, isNew]) => (isNew ? [[id, null]] : [])),
  ])
  const lacking = hosts?.hosts.filter(({ peers }) => peers.length === 0 || peers.some(({ id }) => fetched[id ?? ''] !== null))
  if (failure !== null) err.write(`grapevine: The other peers cannot be asked, so the policies kept from them are used. ${failure}\n`)
  const kept = await hinted(() => swarmPolicies(request), path)
  const { played, differences } = await reportedPlay(kept.own, choice, err)
  const named = playsNamed && played.facts.environment
  if (kept.peers.length === 0 && kept.members.length === 0)
    err.write(`grapevine: ${path} knows no trusted peer of this run, so its own best policy is the only one.\n`)
  const usual = (await how?.(played)) ?? choosingPlay(kept)
  const play = (progress?: PolicyPlay['progress']) =>
    hinted(() => playSwarm(kept, fetched, request, { ...usual, episodes: episodes ?? usual.episodes, progress }, named))
  const best = await (isQuiet ? play() : withProgress(err, play))
  return { ...best, manifest: kept.manifest, hosts: lacking ?? [], differences, table: tableOf(best.peers) }
}

function tableOf(peers: readonly PeerResult[]): string {
  const ofSuccess = <T>(cell: T) => (peers.some(({ successRate }) => successRate !== undefined) ? [cell] : [])
  const isSearch = peers.some(({ member }) => member !== undefined)
  const rows = peers.map((row) => {
    const { peer: id, name } = row
    const isShared = name !== null && peers.some((other) => other.name === name && other.peer !== id)
    const label = peerLabel({ id, name: name ?? undefined }) + (isShared ? ` ${peerLabel({ id })}` : '')
    const returned = row.mean === null ? '-' : `${mean(row.mean)} ± ${mean(row.deviation)}`
    return [
      label,
      ...(isSearch ? [count(row.member ?? null), count(row.steps ?? null)] : [count(row.version)]),
      returned,
      ...ofSuccess(row.successRate === undefined ? '-' : percent(row.successRate)),
      sourceText(row),
    ]
  })
  const head = ['PEER', ...(isSearch ? ['CANDIDATE', 'STEPS'] : ['VERSION']), 'RETURN', ...ofSuccess('SUCCESS'), 'POLICY']
  const isNumber = head.map((_, column) => column > 0 && column < head.length - 1)
  return `${table([head, ...rows], isNumber).join('\n')}\n`
}

function sourceText({ source, ageSeconds, problem }: PeerResult): string {
  if (source === 'own' || source === 'fetched') return source === 'own' ? "this folder's" : 'fetched now'
  const age = (seconds: number) => (seconds < 60 ? plural(seconds, 'second') : duration(seconds))
  const what = source === 'kept' ? `fetched ${age(ageSeconds!)} ago` : 'none'
  return problem === null ? what : `${what}; ${terminalSafe(problem)}`
}
