/**
 * Decides which run a data folder stands for. That is its newest run, unless the newest is untrained and an earlier one is not, as after a
 * `start` that lacked `--resume` and was stopped at once. Nothing is guessed then: the runs are listed in a `usage` error.
 */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { readTensorMetadata } from '../platform/node/bounded-file.ts'
import { rescueOf } from '../platform/node/rescue.ts'
import { folderStorage } from '../platform/node/storage.ts'
import type { RunAt } from '../ports/hosts.ts'
import { type CheckpointFacts, checkpointHeader } from '../store/checkpoint-file.ts'
import { bestName, listCheckpoints } from '../store/checkpoints.ts'
import { launchedPeers } from '../store/hosts.ts'
import { loadLedger } from '../store/ledger.ts'
import { digitsOf } from '../store/numbered-files.ts'
import { usageError } from '../util/errors.ts'
import { decodeManifest, type RunManifest, taskOf } from '../wire/manifest.ts'

/**
 * A run that was cut short counts as untrained if it trained for less than `seconds`, in which a user notices a wrong command, and made
 * less than `share` of an earlier run's steps.
 */
const STRAY = { seconds: 15, share: 0.25 }

/** The most runs that the error lists. */
const MAX_LISTED = 10

interface StoredRun {
  readonly facts: CheckpointFacts
  readonly manifest: RunManifest
  /** The path of the run's newest checkpoint. */
  readonly file: string
  readonly hasOnlyBest: boolean
}

/** The words with which the user chooses a run, given the first digits of its id and the path of its best checkpoint. */
export type Choosing = (digits: string, checkpoint: string) => string

/** Follows `at` to a rescued checkpoint, and tells `warn` of that. Throws `usage` if `at` names no run and the folder's run is unclear. */
export async function meantRun(at: RunAt, choosing: Choosing, warn: (message: string) => void): Promise<RunAt> {
  const rescued = await rescueOf(at.path, at.run)
  if (rescued !== null) warn(`The last checkpoint of ${at.path} was saved in ${rescued}, and is taken from there.`)
  const path = rescued ?? at.path
  if (at.run === '') await requireClearRun(path, choosing)
  return { ...at, path }
}

/** Throws `usage` if it is unclear which run of `folder` is meant. What cannot be read is left to the caller, which reports it. */
export async function requireClearRun(folder: string, choosing: Choosing): Promise<void> {
  const runs = await runsIn(folder)
  const [newest, ...earlier] = runs
  if (newest === undefined || earlier.length === 0) return
  // A run without numbered checkpoints has no place in the folder's order.
  const isUnordered = earlier.some(({ hasOnlyBest, facts }) => hasOnlyBest && facts.savedAtUnixSeconds > newest.facts.savedAtUnixSeconds)
  if (!isUnordered && !(await isStray(folder, newest, earlier))) return
  const lines = runs.slice(0, MAX_LISTED).map(({ facts, manifest, file }) => {
    const best = join(folder, bestName(digitsOf(facts.run)))
    const words = choosing(digitsOf(facts.run), existsSync(best) ? best : file)
    return `  ${words}  (${taskOf(manifest)}, ${facts.steps.toLocaleString('en-US')} steps, return ${facts.returnMean?.toFixed(2) ?? 'unknown'})`
  })
  const more = runs.length > MAX_LISTED ? [`and ${runs.length - MAX_LISTED} more, which grapevine runs lists`] : []
  const why = isUnordered ? 'its newest has only a best checkpoint' : 'its newest has hardly trained, unlike an earlier one'
  throw usageError([`${folder} holds ${runs.length} runs, and ${why}. Say which you mean:`, ...lines, ...more].join('\n'))
}

async function isStray(folder: string, { facts, manifest, file }: StoredRun, earlier: readonly StoredRun[]): Promise<boolean> {
  const storage = folderStorage(folder)
  const hasHosts = async (run: string): Promise<boolean> => (await launchedPeers(storage, run)).length > 0
  const { terms, trusted } = (await loadLedger(storage, facts.run)).ledger
  // The user meant a run that reached its own goal or limit, that `train` returned, or that trains on hosts.
  if (terms?.ended || existsSync(join(folder, 'exports', basename(file))) || (await hasHosts(facts.run))) return false
  if (facts.version === 0) {
    for (const other of earlier) if (other.facts.version > 0 || (await hasHosts(other.facts.run))) return true
    return false
  }
  // A joiner has the weights of its swarm, a training loop ends when it likes, and without the ledger's terms no times are known.
  const seconds = trusted.byPeer[facts.peer]?.seconds
  if (facts.joined || manifest.program || terms === null || (seconds ?? 0) >= STRAY.seconds) return false
  return earlier.some((other) => {
    const isAsGood =
      taskOf(other.manifest) === taskOf(manifest) && (facts.returnMean ?? Number.NaN) >= (other.facts.returnMean ?? Number.NaN)
    return facts.steps < STRAY.share * other.facts.steps && !isAsGood
  })
}

/** The runs that have a readable checkpoint, newest first. Empty if the newest has none, or the folder holds only one run. */
async function runsIn(folder: string): Promise<StoredRun[]> {
  const saved = await listCheckpoints(folderStorage(folder)).catch(() => [])
  if (saved.every(({ run }) => run === saved[0]!.run)) return []
  const runs = new Map<string, StoredRun>()
  for (const { name, number, run } of saved) {
    const file = join(folder, name)
    const read = async (): Promise<StoredRun> => {
      const { facts, manifestBytes } = checkpointHeader(await readTensorMetadata(file))
      return { facts, manifest: decodeManifest(manifestBytes), file, hasOnlyBest: number === 0 }
    }
    const stored = runs.get(run) ?? (await read().catch(() => null))
    if (stored !== null) runs.set(run, stored)
  }
  return runs.has(saved[0]!.run) ? [...runs.values()] : []
}

/** Chooses a run by the path of its checkpoint, where nothing else can be given. */
export const BY_CHECKPOINT: Choosing = (_, checkpoint) => checkpoint
