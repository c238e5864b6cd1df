/**
 * Loads the policy of a data folder. All commands and both libraries use this module, which covers the whole run:
 *
 * 1. A running peer saves a checkpoint, and the results of `--hosts` are fetched.
 * 2. The last policy is the one with the most updates, whichever peer has it.
 * 3. The best policy is chosen by a comparison (comparison.ts), unless the run's final evaluation or an earlier command has already
 *    chosen it.
 *
 * Whatever is missing from the result is reported to `warn`.
 */

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { COPIES_FOLDER } from '../../envs/identity/role.ts'
import { copyFirst } from '../../envs/loading/records/copies.ts'
import { keepCopiesIn } from '../../envs/python/file-copies.ts'
import { plural } from '../../observe/format.ts'
import { missingOf } from '../../observe/terminal/host-status.ts'
import type { Score } from '../../peer/evaluating/baselines.ts'
import { askDaemon } from '../../platform/node/control.ts'
import { ledgerOfFolder } from '../../platform/node/folder-ledger.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { FetchedHosts, FetchHosts } from '../../ports/hosts.ts'
import { contendersOf, haveSameWeights, type RunCheckpoint, type RunCheckpoints, runCheckpoints } from '../../saved/run-checkpoints.ts'
import { fromCheckpoint, loadSavedPolicy, meanOf, type SavedPolicy, type WhichReplica } from '../../saved/saved-policy.ts'
import { swarmContenders } from '../../saved/swarm-checkpoints.ts'
import { launchedRows } from '../../store/hosts.ts'
import { GrapevineError } from '../../util/errors.ts'
import { decodeManifest } from '../../wire/manifest.ts'
import { notedFile } from '../files/noted.ts'
import { type Compared, choiceAmong, comparedOf } from './comparison.ts'
import { staleWarning } from './staleness.ts'
import { storeChoice, storedChoice } from './stored-choice.ts'
import { bestOfSwarm, fieldOfSwarm, type PeerResult, type SwarmRequest } from './swarm-choice.ts'

export interface RunRequest extends SwarmRequest {
  /** Fetches the results of the peers launched with `--hosts`. If undefined, the results that are already in the folder are used. */
  readonly fetchHosts: FetchHosts | undefined
}

interface UpdatedRun extends RunCheckpoints {
  readonly fetched: FetchedHosts
}

export interface Chosen extends Compared {
  /** Whether these are the weights of the run's last policy. */
  readonly isLast: boolean
  readonly hosts: FetchedHosts['hosts']
  /** For `swarm`: the result of each peer or search candidate, with the winner's first. */
  readonly peers?: readonly PeerResult[]
}

/** If a daemon runs in the folder, asks it to write a checkpoint now. */
export async function saveNow({ path, warn }: Pick<RunRequest, 'path' | 'warn'>): Promise<void> {
  await askDaemon(path, 'checkpoint').catch((error: unknown) => {
    if (error instanceof GrapevineError && error.code === 'timeout') warn(`${error.message} Its last checkpoint is taken.`)
  })
}

/**
 * Fetches the hosts' results, has a running daemon save, and returns the run's checkpoints. Throws `bad_checkpoint` and `no_checkpoint`,
 * the latter also if only unreachable hosts have trained.
 */
export async function updatedRun(request: RunRequest): Promise<UpdatedRun> {
  const { path, run = '', fetchHosts, warn } = request
  const fetched = (await fetchHosts?.({ path, run })) ?? { hosts: [], current: new Map() }
  await saveNow(request)
  const found = await runCheckpoints(folderStorage(resolve(path)), path, run)
  for (const { name, problem } of found.own.damaged) warn(`The checkpoint ${name} cannot be used (${problem}); an older one is taken.`)
  const { version, steps } = found.last.checkpoint.facts
  const problems = missingOf(fetched.hosts).map(({ host, problem }) => `host ${host}: ${problem}`)
  const lack = `Not all hosts could be asked (${problems.join('; ')})`
  if (problems.length > 0 && version === 0) {
    const message = `${lack}, and ${path} has only the untrained starting weights (${plural(steps, 'step')}); try again when the hosts can be reached.`
    throw new GrapevineError('no_checkpoint', 'network', message, { folder: path })
  }
  const whose = found.last.host ? `${found.last.from}'s` : "this machine's own"
  if (problems.length > 0)
    warn(`${lack}, so this may not be the run's result: the latest policy here is ${whose}, after ${plural(steps, 'step')}.`)
  else if (fetched.hosts.length > 0 && version === 0) warn('No host has saved an update, so this policy is untrained.')
  if (problems.length === 0) await warnIfStale(found, request)
  return { ...found, fetched }
}

async function warnIfStale({ own, hosts }: RunCheckpoints, { path, warn }: RunRequest): Promise<void> {
  const [folder, { run, steps }] = [resolve(path), own.facts]
  // A launcher that only observed has a current checkpoint, but of weights that it did not train.
  const newest = [...(steps === 0 && hosts.length > 0 ? [] : [own.facts]), ...hosts.map(({ last }) => last.checkpoint.facts)]
  const warning = staleWarning(newest, await ledgerOfFolder(folder, run), await launchedRows(folderStorage(folder), run))
  if (warning !== null) warn(warning)
}

/**
 * Returns the checkpoint that `of` selects in a data folder. The environment is created only if policies must be compared. Throws as
 * `updatedRun` does, and for `swarm` passes on the errors of playing.
 */
export async function chosenCheckpoint(of: WhichReplica | 'swarm', request: RunRequest): Promise<Chosen> {
  keepCopiesIn(request.path)
  const storage = folderStorage(resolve(request.path))
  const found = await updatedRun(request)
  const { last, own, isLeftBehind, fetched } = found
  const chosen = (one: Compared): Chosen => ({ hosts: fetched.hosts, ...besideLast(one, last) })
  if (of === 'self') return chosen(last)
  if (of === 'best') return chosen(comparedOf(await choiceAmong({ contenders: await contendersOf(storage, found) }, request)))
  if (of === 'swarm') return chosen(await bestOfSwarm(found, fetched, request))
  if (!isLeftBehind) return chosen({ checkpoint: await meanOf(storage, own), from: 'the mean of the checkpoints kept', file: own.name })
  request.warn("This machine did not train with its hosts, so the run's last policy is taken in place of the mean of its checkpoints.")
  return chosen(last)
}

/** A best checkpoint lacks the statistics of SAC's critics, so it gets them from the `last` checkpoint if that has the same weights. */
function besideLast<One extends Compared>(one: One, last: RunCheckpoint): One & Pick<Chosen, 'isLast'> {
  if (!haveSameWeights(one, last)) return { ...one, isLast: false }
  return { ...one, checkpoint: { ...one.checkpoint, state: { ...last.checkpoint.state, ...one.checkpoint.state } }, isLast: true }
}

/**
 * The policy that the data folder at `path` stands for by default, or null if a comparison has yet to choose it. Nothing is fetched, played
 * or written. Throws `no_checkpoint` and `bad_checkpoint`.
 */
export async function alreadyChosen(path: string, run = ''): Promise<Omit<Chosen, 'hosts'> | null> {
  const storage = folderStorage(resolve(path))
  const found = await runCheckpoints(storage, path, run)
  const isSearch = 'search' in decodeManifest(found.own.manifestBytes)
  const field = isSearch ? fieldOfSwarm(found, await swarmContenders(storage, found)) : { contenders: await contendersOf(storage, found) }
  const stored = field.contenders.length === 1 && !isSearch ? { winner: field.contenders[0]! } : await storedChoice(path, field)
  return stored && besideLast(comparedOf(stored), found.last)
}

/** Stores the `score` of the run's last policy, as a comparison in which it played alone. This leaves the best policy open. */
export async function storeLastScore(path: string, score: Score): Promise<void> {
  const { last } = await runCheckpoints(folderStorage(resolve(path)), path, '')
  await storeChoice(path, { contenders: [last] }, { winner: last, scores: new Map([[last, score]]), isComplete: true })
}

/** The run's last policy with the score of `storeLastScore`, or null if it has none. Throws as `alreadyChosen` does. */
export async function scoredLast(path: string, run: string): Promise<Compared | null> {
  const { last } = await runCheckpoints(folderStorage(resolve(path)), path, run)
  const stored = await storedChoice(path, { contenders: [last] })
  return stored && comparedOf(stored)
}

/**
 * Like `chosenCheckpoint`, but null if the path is not a folder. A file of training that the named environment empties is copied first,
 * because reading the environment's spaces takes an instance.
 */
export async function chosenIfFolder(of: WhichReplica | 'swarm', request: RunRequest): Promise<Chosen | null> {
  const { path, choice, warn } = request
  if (!(await stat(path).catch(() => null))?.isDirectory()) return null
  const file = choice?.id === undefined ? null : notedFile(path)
  const copy = file && copyFirst(file, resolve(path, COPIES_FOLDER))
  if (copy) warn(`The environment overwrites or removes ${file} when it is created, so the file was first copied to ${copy}.`)
  return chosenCheckpoint(of, request)
}

/** The policy of `chosen`, or else of the file at the path. Throws as `loadSavedPolicy` does. */
export async function policyOfChosen(
  chosen: Compared | null,
  { path, choice = {} }: Pick<RunRequest, 'path' | 'choice'>,
): Promise<SavedPolicy> {
  if (chosen === null) return loadSavedPolicy(path, choice)
  const { checkpoint, from, score, searchCandidate } = chosen
  const policy = { ...fromCheckpoint(checkpoint, from, choice), searchCandidate }
  // A policy keeps the return of its peer's final evaluation, which the summary shows.
  const isJudged = checkpoint.facts.evaluation?.lastVersion !== undefined
  return score && !isJudged ? { ...policy, facts: { ...policy.facts, returnMean: score.mean } } : policy
}

/** The policy of a data folder, a checkpoint or an export. `of` applies to a folder. */
export async function runPolicy(of: WhichReplica, request: RunRequest): Promise<SavedPolicy> {
  return policyOfChosen(await chosenIfFolder(of, request), request)
}
