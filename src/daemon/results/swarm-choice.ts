/**
 * Implements `--of swarm`, which is the default for a hyperparameter search. It fetches the policies of all trusted peers, enters them in
 * the run's comparison (comparison.ts), and lists each peer's result.
 */

import { resolve } from 'node:path'
import { peerLabel } from '../../observe/format.ts'
import type { Score } from '../../peer/evaluating/baselines.ts'
import type { Fetched } from '../../peer/policies/kept.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { FetchedHosts } from '../../ports/hosts.ts'
import type { SearchValues } from '../../ports/search-space.ts'
import { favouriteFirst, haveSameWeights, type RunCheckpoint, type RunCheckpoints } from '../../saved/run-checkpoints.ts'
import { type PeerContenders, swarmContenders } from '../../saved/swarm-checkpoints.ts'
import { systemClock } from '../../util/system-clock.ts'
import { type Compared, type Comparing, choiceAmong, comparedOf, rankOf } from './comparison.ts'
import { choosingEpisodes } from './search-result.ts'
import type { Choice, Field } from './stored-choice.ts'

/** The result of one peer or search candidate, as `--json` prints it. The numbers are null if its policy is unavailable. */
export interface PeerResult {
  readonly peer: string
  readonly name: string | null
  /** Where the policy came from. `kept` means an earlier fetch, `ageSeconds` ago. */
  readonly source: 'own' | 'fetched' | 'kept' | null
  readonly ageSeconds: number | null
  /** Why the policy was not fetched just now, or cannot be used. */
  readonly problem: string | null
  readonly version: number | null
  /** The mean and the standard deviation of the returns of `episodes` episodes. */
  readonly mean: number | null
  readonly deviation: number | null
  readonly episodes: number
  readonly successRate?: number
  /** In a search: the candidate's number on its peer, the training steps of its weights, and its last hyperparameter values. */
  readonly member?: number
  readonly steps?: number
  readonly values?: SearchValues
}

export interface SwarmRequest extends Comparing {
  /** The first digits of the run's id. By default, the most recently saved run is used. */
  readonly run?: string
  /** For `swarm`: the episodes of each policy. */
  readonly episodes?: number | undefined
  /** For `swarm`: true if the folder's peer has just stopped, and fetched the other peers' policies while stopping. */
  readonly isFresh?: boolean
}

interface SwarmChoice extends Compared {
  /** The results, with the winner's first. */
  readonly peers: readonly PeerResult[]
  /** The machines of `--hosts` that have a peer whose policy was not fetched just now, neither over ssh nor from that peer itself. */
  readonly hosts: FetchedHosts['hosts']
}

/** What the trusted peers of a data folder enter in a comparison. */
export function fieldOfSwarm(found: RunCheckpoints, peers: readonly PeerContenders[], episodes?: number): Field {
  const all = peers.flatMap(({ contenders }) => contenders)
  return { contenders: favouriteFirst(all, found), episodes: episodes ?? choosingEpisodes(all) }
}

/** `ofHosts` is what has just been fetched over ssh. Passes on the errors of playing. */
export async function bestOfSwarm(found: RunCheckpoints, ofHosts: FetchedHosts, request: SwarmRequest): Promise<SwarmChoice> {
  const fetched = request.isFresh ? {} : await fetchOthers(ofHosts, request)
  const known = await swarmContenders(folderStorage(resolve(request.path)), found)
  const field = fieldOfSwarm(found, known, request.episodes)
  if (known.every(({ isOwn }) => isOwn) && field.contenders[0]!.searchCandidate === undefined)
    request.warn(`${request.path} knows no trusted peer of this run, so its own best policy is the only one.`)
  const choice = await choiceAmong(field, { ...request, isAsked: true })
  const peers = resultsOf(known, choice, fetched)
  const { member, peer: id, name } = peers[0]!
  const from = `${member === undefined ? '' : `member ${member} of `}peer ${peerLabel({ id, name: name ?? undefined })}`
  const hosts = ofHosts.hosts.filter((host) => host.peers.length === 0 || host.peers.some((peer) => fetched[peer.id ?? ''] !== null))
  return { ...comparedOf(choice), from, peers, hosts }
}

async function fetchOthers({ current }: FetchedHosts, { path, run, warn }: SwarmRequest): Promise<Fetched> {
  const { fetchSwarmPolicies } = await import('./swarm-policies.ts')
  const { fetched, failure } = await fetchSwarmPolicies(path, run, [...current.keys()])
  if (failure !== null) warn(`The other peers cannot be asked, so the policies kept from them are used. ${failure}`)
  return Object.fromEntries([
    ...Object.entries(fetched).filter(([id]) => !current.has(id)),
    ...[...current].flatMap(([id, isNew]) => (isNew ? [[id, null]] : [])),
  ])
}

/** One result for each search candidate, and otherwise for each peer's better policy. */
function resultsOf(known: readonly PeerContenders[], { winner, scores }: Choice, fetched: Fetched): PeerResult[] {
  const scoreOf = (one?: RunCheckpoint): Score | undefined => one && [...scores].find(([other]) => haveSameWeights(one, other))?.[1]
  const place = (one?: RunCheckpoint): number => (one === undefined ? 0 : one === winner ? 3 : haveSameWeights(one, winner) ? 2 : 1)
  const bestFirst = (a?: RunCheckpoint, b?: RunCheckpoint): number => place(b) - place(a) || rankOf(scoreOf(b)) - rankOf(scoreOf(a))
  const entries = known.flatMap((peer) => {
    const shown = peer.contenders[0]?.searchCandidate ? peer.contenders : [peer.contenders.toSorted(bestFirst)[0]]
    return shown.map((policy) => ({ peer, policy }))
  })
  return entries
    .sort((a, b) => bestFirst(a.policy, b.policy))
    .map(({ peer: { id, name, isOwn, problem, fetchedAtUnixSeconds }, policy }) => {
      const source = isOwn ? 'own' : policy === undefined ? null : fetched[id] === null ? 'fetched' : 'kept'
      const ageSeconds = source === 'kept' ? Math.max(0, systemClock.unixSeconds() - fetchedAtUnixSeconds!) : null
      const { mean = null, std = null, count = 0, success } = scoreOf(policy) ?? {}
      return {
        ...{ peer: id, name, source, ageSeconds, problem: problem ?? fetched[id] ?? null },
        ...{ version: policy?.checkpoint.facts.version ?? null, mean, deviation: std, episodes: count },
        ...(success && { successRate: success.rate }),
        ...policy?.searchCandidate,
      }
    })
}
