/**
 * The checkpoints in a data folder's `checkpoints/`: each run's best checkpoint and its last KEPT_CHECKPOINTS, numbered across all runs.
 * Files are written atomically (`Storage.write`), so a crash leaves the previous checkpoint intact. A damaged checkpoint is reported, and
 * the previous checkpoint is used instead. A run with no intact checkpoint is an error, never a fresh start.
 */

import type { FileBytes, Storage } from '../ports/storage.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { type Checkpoint, type CheckpointFacts, decodeCheckpoint } from './checkpoint-file.ts'
import { KEPT_CHECKPOINTS, MAX_CHECKPOINT_BYTES, SCORED_EPISODES } from './limits.ts'
import { digitsOf, listNumbered, type Numbered, nextName } from './numbered-files.ts'
import { loadPrivateArguments } from './private-arguments.ts'

const FOLDER = 'checkpoints'
const ENDING = 'safetensors'
const BEST = /^best-([0-9a-f]{16})\.safetensors$/

export interface LoadedCheckpoint extends Checkpoint {
  readonly name: string
  /** Newer files that cannot be used, newest first. */
  readonly damaged: readonly { readonly name: string; readonly problem: string }[]
}

/**
 * Lists the numbered checkpoints of all runs, newest first. For a run that has none, its best checkpoint follows with the number 0, so that
 * the run still opens.
 */
export async function listCheckpoints(storage: Storage): Promise<readonly Numbered[]> {
  const numbered = await listNumbered(storage, FOLDER, ENDING)
  const bests = (await storage.list(FOLDER)).flatMap((file) => BEST.exec(file)?.[1] ?? [])
  const alone = bests.filter((run) => !numbered.some((file) => file.run === run))
  return [...numbered, ...alone.map((run) => ({ name: bestName(run), number: 0, run }))]
}

/**
 * The newest intact checkpoint of the most recently saved run, or of the run whose id starts with `digits`. Throws `no_checkpoint`, or
 * `bad_checkpoint` if all of that run's checkpoints are damaged. Both messages name `folder`, the data folder's path.
 */
export async function loadCheckpoint(storage: Storage, folder: string, digits = ''): Promise<LoadedCheckpoint> {
  const all = await listCheckpoints(storage)
  const named = digitsOf(digits)
  const newest = all.find(({ run }) => run.startsWith(named))
  if (newest === undefined) {
    const runs = [...new Set(all.map(({ run }) => run))].join(', ')
    const message =
      runs === ''
        ? `There is no checkpoint in ${folder}; name the data folder of a run that has trained. If a peer was stopped just after it joined, repeat its join command.`
        : `There is no checkpoint of run ${digits} in ${folder}, only of ${runs}; name one of these, or another ${flag('data-dir')}.`
    throw new GrapevineError('no_checkpoint', 'local', message, { folder })
  }
  const damaged: { name: string; problem: string }[] = []
  for (const { name, run } of all) {
    if (run !== newest.run) continue
    const { checkpoint, problem } = await readCheckpoint(storage, name, run)
    if (checkpoint !== null) return { ...checkpoint, name, damaged }
    damaged.push({ name, problem })
  }
  const list = damaged.map(({ name, problem }) => `${name} (${problem})`).join(', ')
  throw new GrapevineError(
    'bad_checkpoint',
    'local',
    `No checkpoint of the run in ${folder} is whole: ${list}. Restore one from a copy, join the run again through another of its peers, or create a new one in another folder (${flag('data-dir')}).`,
    { damaged },
  )
}

/**
 * The best checkpoint of the run that `loadCheckpoint` would choose, or null if no checkpoint has been scored. Throws `bad_checkpoint` if
 * the best checkpoint is damaged.
 */
export async function loadBest(storage: Storage, digits = ''): Promise<(Checkpoint & { readonly name: string }) | null> {
  const newest = (await listCheckpoints(storage)).find(({ run }) => run.startsWith(digitsOf(digits)))
  if (newest === undefined) return null
  const name = bestName(newest.run)
  const { checkpoint, problem, missing } = await readCheckpoint(storage, name, newest.run)
  if (checkpoint !== null) return { ...checkpoint, name }
  if (missing) return null
  throw new GrapevineError(
    'bad_checkpoint',
    'local',
    `The best checkpoint, ${name}, cannot be used: ${problem}. --of self takes the newest.`,
    { name },
  )
}

export class CheckpointWriter {
  readonly #storage: Storage
  readonly #run: string
  readonly #evaluates: boolean
  /** The highest score so far and whether an evaluation gave it, or null until the stored best checkpoint has been read. */
  #best: { readonly score: number; readonly isEvaluated: boolean } | null = null

  /**
   * `run` is the run's id in hex. If the peer `evaluates`, an evaluated checkpoint beats any that has only training returns, because a
   * curriculum may have made the training environment easier (with `set_attr`).
   */
  constructor(storage: Storage, run: string, evaluates = false) {
    this.#evaluates = evaluates
    this.#storage = storage
    this.#run = digitsOf(run)
  }

  /**
   * Stores an encoded checkpoint, removes old checkpoints beyond the limit, and returns the new file's name. Fails with `storage` or
   * `checkpoint_size`, in which case older checkpoints are kept. `slack` is passed to `keepBest`.
   */
  async write(bytes: FileBytes, facts: CheckpointFacts, slack = 0): Promise<string> {
    const name = await this.add(bytes)
    await this.keepBest(bytes, facts, slack)
    return name
  }

  /** Like `write`, but leaves the run's best checkpoint as it is. */
  async add(bytes: FileBytes): Promise<string> {
    const size = [bytes].flat().reduce((sum, { length }) => sum + length, 0)
    if (size > MAX_CHECKPOINT_BYTES) {
      throw new GrapevineError(
        'checkpoint_size',
        'local',
        `A checkpoint of ${size} bytes is over the limit of ${MAX_CHECKPOINT_BYTES}; leave out ${flag('checkpoint-replay', true)}.`,
      )
    }
    const before = await listNumbered(this.#storage, FOLDER, ENDING)
    const name = nextName(before, FOLDER, this.#run, ENDING)
    await this.#storage.write(name, bytes)
    const own = before.filter(({ run }) => run === this.#run)
    for (const { name: old } of own.slice(KEPT_CHECKPOINTS - 1)) await this.#storage.remove(old)
    return name
  }

  /**
   * Stores an encoded checkpoint as the run's best. An evaluated checkpoint has won a comparison, and is always stored. Any other
   * checkpoint is only a candidate for a later comparison, and is stored if its training return is at most `slack` below the highest so
   * far. The checkpoint needs to contain only what is needed to act, without the training state.
   */
  async keepBest(bytes: FileBytes, facts: CheckpointFacts, slack = 0): Promise<void> {
    const score = scoreOf(facts)
    if (score === null) return
    const [best, isEvaluated] = [this.#best ?? (await this.#storedBest()), facts.evaluation !== null]
    this.#best = best
    // On a tie the later checkpoint wins, because it has trained for longer.
    if (!isEvaluated && ((this.#evaluates && best.isEvaluated) || score + slack < best.score)) return
    this.#best = { score: isEvaluated ? score : Math.max(best.score, score), isEvaluated }
    await this.#storage.write(bestName(this.#run), bytes)
  }

  /**
   * Lets the next scored checkpoint replace a best checkpoint that was chosen by training returns. Call this when the environment has
   * changed.
   */
  async forgetTrainingBest(): Promise<void> {
    if (!(this.#best ?? (await this.#storedBest())).isEvaluated) this.#best = { score: Number.NEGATIVE_INFINITY, isEvaluated: false }
  }

  async #storedBest(): Promise<{ readonly score: number; readonly isEvaluated: boolean }> {
    const { checkpoint } = await readCheckpoint(this.#storage, bestName(this.#run), this.#run)
    const score = checkpoint && scoreOf(checkpoint.facts)
    return {
      score: score ?? Number.NEGATIVE_INFINITY,
      // A best checkpoint whose score an edit has outdated stays until an evaluation has compared it again.
      isEvaluated: checkpoint !== null && (checkpoint.facts.evaluation !== null || score === null),
    }
  }
}

/** A checkpoint's score: its evaluation's mean return or, without one, the mean over at least SCORED_EPISODES training episodes. */
export function scoreOf({ evaluation, returnMean, episodes }: CheckpointFacts): number | null {
  if (evaluation !== null) return evaluation.mean
  return episodes < SCORED_EPISODES ? null : returnMean
}

/** Whether a peer's `best` checkpoint is final, because its `last` policy has already been compared with the best. */
export function isSettled(best: CheckpointFacts, last: Pick<CheckpointFacts, 'version'>): boolean {
  return best.evaluation?.lastVersion === last.version
}

/** The file name of a run's best checkpoint. `run` is the first digits of the run's id. */
export function bestName(run: string): string {
  return `${FOLDER}/best-${run}.${ENDING}`
}

/**
 * The file name of the trained policy that a run began or resumed with. The file exists until a final evaluation has compared that policy
 * with the others. `run` is the first digits of the run's id.
 */
export function startName(run: string): string {
  return `${FOLDER}/start-${run}.${ENDING}`
}

/** The result of reading one checkpoint. `size` is in bytes, and is 0 if the file could not be read. */
export type ReadCheckpoint =
  | { readonly checkpoint: Checkpoint; readonly problem: null; readonly missing: false; readonly size: number }
  | { readonly checkpoint: null; readonly problem: string; readonly missing: boolean; readonly size: number }

/**
 * Reads the checkpoint `name`. A missing or damaged file is reported in the result. `run` is the first digits of the id of the run that the
 * checkpoint must belong to. Throws `later_format`, because such a file is not damaged, and nothing may take its place.
 */
export async function readCheckpoint(storage: Storage, name: string, run: string): Promise<ReadCheckpoint> {
  let size = 0
  try {
    const bytes = await storage.read(name)
    if (bytes === null) return { checkpoint: null, problem: 'it is gone', missing: true, size }
    size = bytes.length
    const checkpoint = await withPrivateArguments(decodeCheckpoint(bytes), storage)
    if (checkpoint.facts.run.startsWith(run)) return { checkpoint, problem: null, missing: false, size }
    return { checkpoint: null, problem: 'it is of another run than its name says', missing: false, size }
  } catch (error) {
    if (!(error instanceof GrapevineError) || error.code === 'later_format') throw error
    return { checkpoint: null, problem: String(error.data.problem ?? error.data.reason ?? error.message), missing: false, size }
  }
}

/** Adds the private arguments that `storage` keeps for the checkpoint's run, if it has any. */
export async function withPrivateArguments(checkpoint: Checkpoint, storage: Storage): Promise<Checkpoint> {
  const privateArguments = await loadPrivateArguments(storage, checkpoint.facts.run)
  return Object.keys(privateArguments).length === 0 ? checkpoint : { ...checkpoint, privateArguments }
}
