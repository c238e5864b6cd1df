/**
 * The policies of all trusted peers of a run that a data folder holds. In a hyperparameter search, these are the peers' candidates. This
 * module only reads files. daemon/results/swarm-choice.ts updates the files first, and chooses the best policy.
 */

import { savedCandidates } from '../learn/search/saved.ts'
import { withinSpace } from '../learn/search/space.ts'
import { replicaState } from '../learn/state.ts'
import type { Storage } from '../ports/storage.ts'
import { type CandidatePolicy, candidatesIn } from '../store/candidate-policies.ts'
import { asOfEdit, type Checkpoint } from '../store/checkpoint-file.ts'
import { fetchedName, launchedPeers } from '../store/hosts.ts'
import { checkedPolicy, type KnownPeer, loadRoster, policyName, rivalName, shapeOf } from '../store/swarm-policies.ts'
import { GrapevineError } from '../util/errors.ts'
import { contendersOf, contendersOfPeer, type RunCheckpoint, type RunCheckpoints } from './run-checkpoints.ts'
import { manifestOf } from './saved-policy.ts'

export interface PeerContenders extends Omit<KnownPeer, 'addresses'> {
  /** True for the folder's own peer. */
  readonly isOwn: boolean
  /** The policies that may be the peer's best. */
  readonly contenders: readonly RunCheckpoint[]
  /** Why the peer's stored policy cannot be used. */
  readonly problem: string | null
}

/** The folder's own peer comes first. Throws `program_learns`, and `bad_checkpoint` if that peer's best checkpoint is damaged. */
export async function swarmContenders(storage: Storage, found: RunCheckpoints): Promise<PeerContenders[]> {
  const { run, peer: self, version } = found.own.facts
  const roster = await loadRoster(storage, run)
  const others: PeerContenders[] = []
  for (const { file, addresses: _, ...peer } of await withLaunched(roster.peers, storage, run)) {
    try {
      const contenders = peer.fetchedAtUnixSeconds === null ? [] : await ofPeer(storage, found, peer.id, file)
      others.push({ ...peer, isOwn: false, contenders, problem: null })
    } catch (error) {
      if (!(error instanceof GrapevineError && error.code === 'bad_checkpoint')) throw error
      others.push({ ...peer, isOwn: false, contenders: [], problem: `${file} cannot be used: ${error.data.problem}` })
    }
  }
  const candidates = ofCandidates(found.own, found.own.name, savedCandidates(found.own.state))
  // The folder of a peer that launched others with `--hosts` and only observed may still hold the untrained network, which is left out.
  const isUntrained = version === 0 && found.hosts.length > 0 && others.some(({ contenders }) => contenders.length > 0)
  if (candidates.length === 0 && isUntrained) return others
  const contenders = candidates.length > 0 ? candidates : await contendersOf(storage, { ...found, hosts: [], isLeftBehind: false })
  return [{ id: self, name: roster.name, fetchedAtUnixSeconds: null, isOwn: true, contenders, problem: null }, ...others]
}

async function ofPeer(storage: Storage, { own, hosts }: RunCheckpoints, id: string, file: string): Promise<RunCheckpoint[]> {
  const read = async (name: string): Promise<RunCheckpoint | null> => {
    const bytes = await storage.read(name)
    const checkpoint = bytes && { ...asOfEdit(checkedPolicy(bytes, shapeOf(own)), own.facts.edit), privateArguments: own.privateArguments }
    return checkpoint && { checkpoint, from: name, file: name, host: { summary: null } }
  }
  const [last, { search: space }] = [await read(file), manifestOf(own)]
  if (last === null) return []
  if (space !== undefined) return ofCandidates(last.checkpoint, file, candidatesIn(last.checkpoint.state, { ...shapeOf(own), space }))
  const best = last.checkpoint.facts.hasRival ? await read(rivalName(own.facts.run, id)) : null
  return contendersOfPeer(hosts.find((host) => host.best?.file === file) ?? { last, best })
}

function ofCandidates(checkpoint: Checkpoint, file: string, candidates: readonly CandidatePolicy[]): RunCheckpoint[] {
  const { search: space = {} } = manifestOf(checkpoint)
  return candidates.map(({ member, steps, values, ...acting }) => {
    const state = replicaState({ ...acting, target: null, version: checkpoint.facts.version, steps })
    return {
      checkpoint: { ...checkpoint, facts: { ...checkpoint.facts, steps, evaluation: null }, state },
      from: file,
      file,
      searchCandidate: { member, steps, values: withinSpace(space, values) },
    }
  })
}

/** Lists each peer with its policy file: either the file that the peer sent or the one fetched from its host, whichever is newer. */
async function withLaunched(known: readonly KnownPeer[], storage: Storage, run: string): Promise<(KnownPeer & { file: string })[]> {
  const peers = new Map(known.map((peer) => [peer.id, { ...peer, file: policyName(run, peer.id) }]))
  for (const { id, name, on } of await launchedPeers(storage, run)) {
    const { fetchedAtUnixSeconds } = on
    if ((fetchedAtUnixSeconds ?? 0) >= (peers.get(id)?.fetchedAtUnixSeconds ?? 0))
      peers.set(id, { id, name, addresses: [], fetchedAtUnixSeconds, file: fetchedName(run, id, 'policy') })
  }
  return [...peers.values()]
}
