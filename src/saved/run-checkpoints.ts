/**
 * The checkpoints of a whole run that a data folder holds: those of the folder's own peer, and those fetched from the peers of `--hosts`.
 * This module only reads files. daemon/results/run-policy.ts updates the files first, and chooses the best policy.
 */
import type { Storage } from '../ports/storage.ts'
import type { RunSummary } from '../ports/summary.ts'
import type { CandidatePolicy } from '../store/candidate-policies.ts'
import { asOfEdit, type Checkpoint } from '../store/checkpoint-file.ts'
import { isSettled, type LoadedCheckpoint, loadBest, loadCheckpoint, readCheckpoint, startName } from '../store/checkpoints.ts'
import { fetchedName, launchedPeers } from '../store/hosts.ts'
import { digitsOf } from '../store/numbered-files.ts'

/**
 * The peer that launched others with `--hosts` counts as left behind once a launched peer has made this many times its steps. That happens
 * if the launching peer only observed the run, or detached from it.
 */
const LEFT_BEHIND_FACTOR = 2

/** A peer has trained to the end of the run if it has this share of the latest policy's updates. Peers end a few iterations apart. */
const TO_THE_END = 0.9

export interface RunCheckpoint {
  readonly checkpoint: Checkpoint
  /** Where the checkpoint was read from, as text for the user. */
  readonly from: string
  /** The checkpoint's file, relative to the data folder. */
  readonly file: string
  /**
   * Set if the checkpoint was fetched from another peer. `summary` is that peer's summary, or null if the folder does not have it.
   */
  readonly host?: { readonly summary: RunSummary | null }
  /** Set for the trained policy that the run began or resumed with. */
  readonly isStart?: true
  /** Set if the checkpoint holds a candidate of a hyperparameter search. */
  readonly searchCandidate?: Pick<CandidatePolicy, 'member' | 'steps' | 'values'> | undefined
}

interface PeerCheckpoints {
  readonly last: RunCheckpoint
  readonly best: RunCheckpoint | null
}

export interface RunCheckpoints {
  /** The newest checkpoint of the folder's own peer. */
  readonly own: LoadedCheckpoint
  readonly hosts: readonly PeerCheckpoints[]
  readonly isLeftBehind: boolean
  /** The run's last policy: the one with the most updates. */
  readonly last: RunCheckpoint
}

/**
 * Reads the checkpoints of a run. `path` names the folder in messages, and `digits` is a prefix of the run's id. Throws `no_checkpoint` and
 * `bad_checkpoint`.
 */
export async function runCheckpoints(storage: Storage, path: string, digits = ''): Promise<RunCheckpoints> {
  const own = await loadCheckpoint(storage, path, digits)
  const { run, steps, version, edit } = own.facts
  const hosts: PeerCheckpoints[] = []
  for (const { id, name, summary = null } of await launchedPeers(storage, run)) {
    const read = async (file: string): Promise<RunCheckpoint | null> => {
      const { checkpoint } = await readCheckpoint(storage, file, run)
      const host = { summary: checkpoint?.facts.edit?.id === edit?.id ? summary : null }
      return checkpoint && { checkpoint: asOfEdit(checkpoint, edit), from: `peer ${name}`, file, host }
    }
    const best = await read(fetchedName(run, id, 'policy'))
    const last = (await read(fetchedName(run, id, 'newest'))) ?? best
    if (last !== null) hosts.push({ last, best })
  }
  const lasts = hosts.map(({ last }) => last)
  const isLeftBehind = lasts.some(({ checkpoint: { facts } }) => facts.steps > LEFT_BEHIND_FACTOR * steps && facts.version >= version)
  return { own, hosts, isLeftBehind, last: latestFirst(isLeftBehind ? lasts : [ofOwn(own), ...lasts])[0]! }
}

/**
 * The policies that may be the run's best, in the order of `favouriteFirst`. Throws `bad_checkpoint` if the best checkpoint of
 * the folder's own peer is damaged.
 */
export async function contendersOf(storage: Storage, found: RunCheckpoints): Promise<RunCheckpoint[]> {
  const { own, hosts, isLeftBehind } = found
  const stored = await loadBest(storage, own.facts.run)
  const [best, ofHosts] = [stored && ofOwn(stored), hosts.flatMap(unbeaten)]
  const trained = isLeftBehind ? [...ofHosts, ...(best ? [best] : [])] : [...unbeaten({ last: ofOwn(own), best }), ...ofHosts]
  const start = stored && isSettled(stored.facts, own.facts) ? null : await startOf(storage, own)
  if (start === null || haveSameWeights(start, found.last)) return favouriteFirst(trained, found)
  // The best checkpoint may hold the starting policy too, and then also says whether the last one has fallen.
  const twin = trained.find((one) => haveSameWeights(one, start))
  return favouriteFirst([...trained.filter((one) => one !== twin), { ...(twin ?? start), isStart: true }], found)
}

/** The run's starting policy, unless it has none that awaits a comparison. */
async function startOf(storage: Storage, { facts: { run, edit } }: Checkpoint): Promise<RunCheckpoint | null> {
  const name = startName(digitsOf(run))
  const { checkpoint } = await readCheckpoint(storage, name, run)
  return checkpoint && ofOwn({ ...asOfEdit(checkpoint, edit), name })
}

/**
 * Removes duplicates, and puts first the policy that wins a tie. That is the one which the summary of the folder's own peer describes, if
 * that peer has trained to the end, and otherwise the latest.
 */
export function favouriteFirst(all: readonly RunCheckpoint[], { own, last }: RunCheckpoints): RunCheckpoint[] {
  const hasEnded = own.facts.version >= TO_THE_END * last.checkpoint.facts.version
  const isDescribed = ({ host, checkpoint }: RunCheckpoint): boolean => hasEnded && !host && isSettled(checkpoint.facts, own.facts)
  return distinct(all).sort((a, b) => Number(isDescribed(b)) - Number(isDescribed(a)))
}

/** The policies that may be one peer's best, without duplicates, and with the latest first. */
export function contendersOfPeer(peer: PeerCheckpoints): RunCheckpoint[] {
  return distinct(unbeaten(peer))
}

export function haveSameWeights(a: RunCheckpoint, b: RunCheckpoint): boolean {
  const others = b.checkpoint.state.parameters!
  return a === b || a.checkpoint.state.parameters!.every((value, i) => value === others[i])
}

function unbeaten({ last, best }: PeerCheckpoints): RunCheckpoint[] {
  if (best === null) return [last]
  // A best policy that no final evaluation has judged was saved without a verdict on sampling.
  if (last.checkpoint.facts.needsSampling && !best.checkpoint.facts.needsSampling && haveSameWeights(best, last)) return [last]
  const hasDiverged = !last.checkpoint.state.parameters!.every(Number.isFinite)
  return hasDiverged || haveSameWeights(best, last) || isSettled(best.checkpoint.facts, last.checkpoint.facts) ? [best] : [last, best]
}

function distinct(all: readonly RunCheckpoint[]): RunCheckpoint[] {
  return latestFirst(all).filter((one, i, sorted) => sorted.findIndex((other) => haveSameWeights(one, other)) === i)
}

function latestFirst(all: readonly RunCheckpoint[]): RunCheckpoint[] {
  const learned = ({ searchCandidate, checkpoint }: RunCheckpoint): number => searchCandidate?.steps ?? checkpoint.facts.version
  return all.toSorted((a, b) => learned(b) - learned(a))
}

function ofOwn(checkpoint: Checkpoint & { readonly name: string }): RunCheckpoint {
  return { checkpoint, from: checkpoint.name, file: checkpoint.name }
}
