/** Keeps the result of a comparison (comparison.ts) in the data folder and finds it again, so that a run chooses its policy once. */

import { resolve } from 'node:path'
import type { Score } from '../../peer/evaluating/baselines.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { StartComparison } from '../../ports/summary.ts'
import type { RunCheckpoint } from '../../saved/run-checkpoints.ts'
import { loadChoice, saveChoice } from '../../store/choices.ts'
import { parameterDigest, sha256Hex } from '../../util/sha256.ts'

/** The hex digits of a digest. Accidental collisions among 64 bits do not happen. */
const DIGITS = 16

/** What is compared. `contenders` must be distinct, and the first wins a tie. */
export interface Field {
  readonly contenders: readonly RunCheckpoint[]
  /** The episodes of each contender. By default, episodes are added until one side wins or time is up. */
  readonly episodes?: number | undefined
}

export interface Choice {
  readonly winner: RunCheckpoint
  /** The returns of the contenders that have any. */
  readonly scores: ReadonlyMap<RunCheckpoint, Score>
  /** False if time ran out before all contenders had been compared. */
  readonly isComplete: boolean
  /** The winner against the run's starting policy, if that was a contender. */
  readonly start?: StartComparison | undefined
}

/** The choice that the data folder at `path` has stored for `field`, or null. */
export async function storedChoice(path: string, field: Field): Promise<Choice | null> {
  const { run, comparison, byDigest } = identify(field)
  const stored = await loadChoice(folderStorage(resolve(path)), run, comparison)
  const winner = stored && byDigest.get(stored.winner)
  if (!winner) return null
  const scores = [...byDigest].flatMap(([digest, one]) => (stored.scores[digest] ? [[one, stored.scores[digest]] as const] : []))
  return { winner, scores: new Map(scores), isComplete: stored.isComplete, start: stored.start }
}

/** Fails with `storage`. */
export function storeChoice(path: string, field: Field, { winner, scores, isComplete, start }: Choice): Promise<void> {
  const { run, comparison } = identify(field)
  const byDigest = Object.fromEntries([...scores].map(([one, score]) => [digestOf(one), score]))
  return saveChoice(folderStorage(resolve(path)), run, comparison, { winner: digestOf(winner), scores: byDigest, isComplete, start })
}

function identify({ contenders, episodes }: Field): { run: string; comparison: string; byDigest: Map<string, RunCheckpoint> } {
  const byDigest = new Map(contenders.map((one) => [digestOf(one), one]))
  const { run, edit } = contenders[0]!.checkpoint.facts
  return { run, comparison: digestOfJson([[...byDigest.keys()].sort(), episodes, ...(edit ? [edit.id] : [])]), byDigest }
}

function digestOf({ checkpoint: { state, facts } }: RunCheckpoint): string {
  return digestOfJson([[...parameterDigest(state.parameters as Float32Array)], facts.needsSampling])
}

function digestOfJson(value: unknown): string {
  return sha256Hex(new TextEncoder().encode(JSON.stringify(value))).slice(0, DIGITS)
}
