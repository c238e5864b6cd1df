/**
 * The checkpoints of a data folder, in `checkpoints/`: the last KEPT_CHECKPOINTS of each run, numbered across all runs, and its best one. A file is
 * replaced whole or not at all (Storage.write), so a crash leaves the one before. A damaged checkpoint is named and passed over for the one before. A
 * run without any whole checkpoint is an error, never a fresh start.
 */

import type { Storage } from '../ports/storage.ts'
import { flag } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { type Checkpoint, type CheckpointFacts, decodeCheckpoint } from './checkpoint-file.ts'
import { KEPT_CHECKPOINTS, MAX_CHECKPOINT_BYTES, SCORED_EPISODES } from './limits.ts'
import { digitsOf, listNumbered, type Numbered, nextName } from './numbered-files.ts'

const FOLDER = 'checkpoints'
const ENDING = 'safetensors'

export interface LoadedCheckpoint extends Checkpoint {
  readonly name: string
  /** Newer files that cannot be used, newest first. */
  readonly damaged: readonly { readonly name: string; readonly problem: string }[]
}

/** Newest first. */
export function listCheckpoints(storage: Storage): Promise<readonly Numbered[]> {
  return listNumbered(storage, FOLDER, ENDING)
}

/**
 * The newest whole checkpoint of the run that was saved last, or of the one whose id begins with `digits`. Throws `no_checkpoint`, or `bad_checkpoint`
 * when none of that run is whole; both name `folder`, the path of the data folder.
 */
export async function loadCheckpoint(storage: Storage, folder: string, digits = ''): Promise<LoadedCheckpoint> {
  const all = await listCheckpoints(storage)
  const named = digitsOf(digits)
  const newest = all.find(({ run }) => run.startsWith(named))
  if (newest === undefined) {
    const runs = [...new Set(all.map(({ run }) => run))].join(', ')
    const message =
      runs === ''
        ? `There is no checkpoint in ${folder}; name the data folder of a run that has trained.`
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

/** The best checkpoint of the run that `loadCheckpoint` takes; null where none was scored. Throws `bad_checkpoint` when it is damaged. */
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
  /** The highest score so far; null before it was looked at. */
  #best: number | null = null

  /** `run`: id in hex. */
  constructor(storage: Storage, run: string) {
    this.#storage = storage
    this.#run = digitsOf(run)
  }

  /** Stores a sealed checkpoint and removes what is over the limit. Returns its name. Fails with `storage` or `checkpoint_size`; older ones stay then. `slack`: as of `keepBest`. */
  async write(bytes: Uint8Array, facts: CheckpointFacts, slack = 0): Promise<string> {
    if (bytes.length > MAX_CHECKPOINT_BYTES) {
      throw new GrapevineError(
        'checkpoint_size',
        'local',
        `A checkpoint of ${bytes.length} bytes is over the limit of ${MAX_CHECKPOINT_BYTES}; leave out ${flag('checkpoint-replay', true)}.`,
      )
    }
    const before = await listCheckpoints(this.#storage)
    const name = nextName(before, FOLDER, this.#run, ENDING)
    await this.#storage.write(name, bytes)
    const own = before.filter(({ run }) => run === this.#run)
    for (const { name: old } of own.slice(KEPT_CHECKPOINTS - 1)) await this.#storage.remove(old)
    await this.keepBest(bytes, facts, slack)
    return name
  }

  /** Keeps a sealed checkpoint, which need not hold more than the replica, as the best where it is at least as good as the best so far, or worse by `slack` at most. */
  async keepBest(bytes: Uint8Array, facts: CheckpointFacts, slack = 0): Promise<void> {
    const score = scoreOf(facts)
    if (score === null) return
    this.#best ??= await this.#storedScore()
    // Of two that are equal, the later one has learned more.
    if (score + slack < this.#best) return
    await this.#storage.write(bestName(this.#run), bytes)
    this.#best = Math.max(this.#best, score)
  }

  async #storedScore(): Promise<number> {
    const { checkpoint } = await readCheckpoint(this.#storage, bestName(this.#run), this.#run)
    return (checkpoint === null ? null : scoreOf(checkpoint.facts)) ?? Number.NEGATIVE_INFINITY
  }
}

/**
 * Mean return of an evaluation or, without one, of many episodes of training. The two compare: training explores, so its returns promise no more than
 * an evaluation would find.
 */
export function scoreOf({ evaluation, returnMean, episodes }: CheckpointFacts): number | null {
  if (evaluation !== null) return evaluation.mean
  return episodes < SCORED_EPISODES ? null : returnMean
}

/** Where the best checkpoint of a run (first digits of its id) lies, if there is one. */
export function bestName(run: string): string {
  return `${FOLDER}/best-${run}.${ENDING}`
}

/** What became of reading one checkpoint; `size` in bytes, 0 where nothing could be read. */
export type ReadCheckpoint =
  | { readonly checkpoint: Checkpoint; readonly problem: null; readonly missing: false; readonly size: number }
  | { readonly checkpoint: null; readonly problem: string; readonly missing: boolean; readonly size: number }

/** `run`: first digits of the id of the run that it should be of. */
export async function readCheckpoint(storage: Storage, name: string, run: string): Promise<ReadCheckpoint> {
  let size = 0
  try {
    const bytes = await storage.read(name)
    if (bytes === null) return { checkpoint: null, problem: 'it is gone', missing: true, size }
    size = bytes.length
    const checkpoint = decodeCheckpoint(bytes)
    if (checkpoint.facts.run.startsWith(run)) return { checkpoint, problem: null, missing: false, size }
    return { checkpoint: null, problem: 'it is of another run than its name says', missing: false, size }
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    return { checkpoint: null, problem: String(error.data.problem ?? error.data.reason ?? error.message), missing: false, size }
  }
}
