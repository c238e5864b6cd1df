/**
 * Reads trained policies as they are stored. daemon/results/run-policy.ts finds the policy of a whole run. Throws `no_checkpoint`,
 * `bad_checkpoint`, `bad_policy`, `path`, or a registry error if the environment is not known on this machine.
 */

import { stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { layout } from '../engines/layout/layout.ts'
import { asSingle } from '../envs/host/life/single.ts'
import { withSealsOpened } from '../envs/identity/privacy/opening.ts'
import { afterMove } from '../envs/rehearsal/fit/moved.ts'
import { playedInstances } from '../learn/collect/instances.ts'
import { networkFor } from '../learn/evaluate/more-rows.ts'
import { singleOf } from '../learn/instance-limits.ts'
import { actorAlone } from '../learn/networks/actor-alone.ts'
import { savedCriticStatistics } from '../learn/networks/critic-statistics.ts'
import { normalisersOf } from '../learn/state.ts'
import { readTensorFile } from '../platform/node/bounded-file.ts'
import { folderStorage } from '../platform/node/storage.ts'
import { policyFacts } from '../policies/policy-facts.ts'
import { criticsOf } from '../policies/saved-critics.ts'
import type { PolicyFile } from '../ports/policy.ts'
import type { Storage } from '../ports/storage.ts'
import { type Checkpoint, decodeCheckpoint } from '../store/checkpoint-file.ts'
import { listCheckpoints, loadCheckpoint, readCheckpoint, withPrivateArguments } from '../store/checkpoints.ts'
import { decodeSafetensors } from '../store/formats/safetensors.ts'
import { sealIn } from '../store/formats/seal.ts'
import { badPolicy, decodePolicy, isPolicy, requireDigest } from '../store/policy-file.ts'
import { loadPrivateArguments } from '../store/private-arguments.ts'
import { actingState } from '../store/swarm-policies.ts'
import { GrapevineError } from '../util/errors.ts'
import { sha256Hex } from '../util/sha256.ts'
import { withEdit } from '../wire/edit.ts'
import { decodeManifest, isOrigin, type Manifest, requireOwn } from '../wire/manifest.ts'
import { type EnvironmentChoice, playedEnvironment, playedWrappers } from './played-environment.ts'
import { type RunCheckpoint, runCheckpoints } from './run-checkpoints.ts'

/** Which weights of a data folder to load: the run's best, its last (`self`), or the mean of the kept checkpoints. */
export const REPLICAS = ['best', 'self', 'mean'] as const
export type WhichReplica = (typeof REPLICAS)[number]

export interface SavedPolicy extends PolicyFile {
  /** Where the policy was read from, as text for the user. */
  readonly from: string
  /** The checkpoint's metadata, such as its peer id. Null for an exported policy. */
  readonly checkpoint: Checkpoint['facts'] | null
  /** Set for an export that has the private arguments of its own data folder. */
  readonly isOfFolder?: true
  /** Set if the policy is a candidate of a hyperparameter search. */
  readonly searchCandidate?: RunCheckpoint['searchCandidate']
}

/**
 * Reads an export, a checkpoint, or the last policy that a data folder holds.
 *
 * A checkpoint does not store its spaces, so they are read from the environment that `choice` selects, but the returned facts still name
 * the training environment. `run` is a prefix of the id of a run in the data folder; if empty, the most recently saved run is used.
 */
export async function loadSavedPolicy(path: string, choice: EnvironmentChoice = {}, run = ''): Promise<SavedPolicy> {
  const found = await stat(path).catch(() => null)
  if (found === null)
    throw new GrapevineError('path', 'local', `There is nothing at ${resolve(path)}; name a data folder, a checkpoint or an export.`)
  if (found.isDirectory()) {
    const { checkpoint, from } = (await runCheckpoints(folderStorage(resolve(path)), path, run)).last
    return fromCheckpoint(checkpoint, from, choice)
  }
  const bytes = await readTensorFile(path)
  if (isExport(bytes)) {
    requireWhole(bytes)
    return { ...decodeExport(bytes), from: path, checkpoint: null }
  }
  // A checkpoint that still lies in its data folder has the run's private arguments one level above it.
  const folder = folderStorage(dirname(dirname(resolve(path))))
  return fromCheckpoint(await withPrivateArguments(checkpointAt(path, bytes), folder), path, choice)
}

/** Throws `bad_policy`. */
export function decodeExport(bytes: Uint8Array): PolicyFile {
  const policy = decodePolicy(bytes, (network) => layout(network).slices)
  // Acting does not depend on the origin, so the small loader does not check it.
  if (!isOrigin(policy.facts.environment?.origin ?? {})) throw badPolicy('its description of the policy has a malformed environment')
  return policy
}

/** Gives an export the private arguments that the data folder at `path` keeps for its run, if it keeps any. */
export async function withArgumentsIn(path: string | undefined, policy: SavedPolicy): Promise<SavedPolicy> {
  const kept = path === undefined ? {} : await loadPrivateArguments(folderStorage(resolve(path)), policy.facts.run)
  return Object.keys(kept).length === 0 ? policy : { ...policy, facts: withSealsOpened(policy.facts, kept), isOfFolder: true }
}

/** Whether `path` is the data folder of a search. False for an unreadable folder, whose error is reported when its policy is loaded. */
export async function isSearchFolder(path: string, run = ''): Promise<boolean> {
  try {
    return 'search' in decodeManifest((await loadCheckpoint(folderStorage(resolve(path)), path, run)).manifestBytes)
  } catch (error) {
    if (error instanceof GrapevineError) return false
    throw error
  }
}

/** Throws `bad_policy` if an exported policy does not match its checksum. */
export function requireWhole(bytes: Uint8Array): void {
  const seal = sealIn(bytes)
  if (seal !== null) requireDigest(seal.sha256, sha256Hex(...seal.of))
}

/** Decodes the checkpoint `bytes` that were read from `path`. Throws `bad_checkpoint` with a message that names the path. */
export function checkpointAt(path: string, bytes: Uint8Array): Checkpoint {
  try {
    return decodeCheckpoint(bytes)
  } catch (error) {
    if (error instanceof GrapevineError && error.code === 'later_format') throw error
    const problem = error instanceof GrapevineError ? (error.data.problem ?? error.message) : String(error)
    const message = `${resolve(path)} is no checkpoint or export that can be used (${problem}); name a data folder, a checkpoint or an export.`
    throw new GrapevineError('bad_checkpoint', 'local', message, { path })
  }
}

/** The newest checkpoint, with its parameters replaced by the mean over all intact checkpoints of the run. */
export async function meanOf(storage: Storage, newest: Checkpoint): Promise<Checkpoint> {
  const parameters: Float32Array[] = []
  for (const { name, run } of await listCheckpoints(storage)) {
    if (!newest.facts.run.startsWith(run)) continue
    const state = (await readCheckpoint(storage, name, run)).checkpoint?.state
    if (state?.parameters instanceof Float32Array) parameters.push(state.parameters)
  }
  const mean = parameters[0]!.map((_, i) => parameters.reduce((sum, vector) => sum + vector[i]!, 0) / parameters.length)
  // Keep only the state that is needed to act, because the rest, such as the critics' statistics, does not fit the averaged parameters.
  const state = { ...actingState(newest.state), parameters: mean }
  return { ...newest, facts: { ...newest.facts, returnMean: null, evaluation: null }, state }
}

/** The manifest of a checkpoint's run, with the private arguments that its data folder keeps, and the checkpoint's edit. Throws `program_learns`. */
export function manifestOf({ manifestBytes, privateArguments, facts }: Checkpoint): Manifest {
  return withEdit(withSealsOpened(requireOwn(decodeManifest(manifestBytes)), privateArguments), facts.edit)
}

export function fromCheckpoint(checkpoint: Checkpoint, from: string, choice: EnvironmentChoice): SavedPolicy {
  const { facts, state } = checkpoint
  const returnMean = facts.evaluation?.mean ?? facts.returnMean
  return { ...policyOfState(manifestOf(checkpoint), state, { ...facts, returnMean }, choice), from, checkpoint: facts }
}

type Origin = Pick<Checkpoint['facts'], 'run' | 'version' | 'steps' | 'returnMean' | 'needsSampling'>

export function policyOfState(manifest: Manifest, state: Checkpoint['state'], origin: Origin, choice: EnvironmentChoice): PolicyFile {
  const actor = actorAlone({ ...manifest, normalisers: normalisersOf(state) })
  const { environment, algorithm, network, normalisers } = actor
  const parameters = state.parameters as Float32Array
  const { run, version, steps, returnMean, needsSampling } = origin
  const played = asSingle(singleOf(manifest), () => playedEnvironment(actor, choice, true))
  const described = policyFacts({
    environment: played,
    wrappers: playedWrappers(actor, played),
    algorithm: algorithm.id,
    ...playedInstances(environment, algorithm),
    network: networkFor(network, played.options),
    normalisers,
    run,
    version,
    steps,
    returnMean,
  })
  return {
    // Use the manifest's environment: options that are local to this machine do not belong in a policy.
    facts: { ...described, environment: afterMove(environment, played), ...(needsSampling && { needsSampling }) },
    // The critics' parameters follow those of the acting network, and are cut off here.
    parameters: parameters.slice(0, layout(described.network).parameterCount),
    ...criticsOf(network, parameters, savedCriticStatistics(state)),
  }
}

/** Whether these are the bytes of an exported policy. */
export function isExport(bytes: Uint8Array): boolean {
  try {
    return isPolicy(decodeSafetensors(bytes))
  } catch {
    // The error is reported later, when the file is read as a checkpoint.
    return false
  }
}
