/**
 * The ordinary runs of a comparison: for each combination of settings and seed, one run of `grapevine start`, whose policy then plays
 * episodes for its score. Runs are ordered by seed, so an interrupted comparison still covers every setting.
 */

import { SEED_LIMIT } from '../../envs/seeds.ts'
import { TRACED_STEPS } from '../../learn/evaluate/seeding.ts'
import { MAX_CORES } from '../../settings/limits.ts'
import { readUntil } from '../../settings/until.ts'
import { wholeNumber } from '../../settings/values.ts'
import { flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import type { Cell, CellResult } from './cell.ts'
import { combinations, episodesOf, type Given, learningChoices, list, read, requireFewCells, SEVERAL_PEERS_FLAGS, seedsOf } from './grid.ts'
import { CHECK_SHARE, DEFAULT_STEPS, EVALUATION_SHARES, FINAL_EPISODES } from './limits.ts'

export interface RunCell extends Pick<Cell, 'env' | 'task' | 'seed' | 'episodes'> {
  /** The settings that are compared, by the names of their flags. Names that begin with `set.` are `--set` assignments. */
  readonly flags: Cell['flags']
  /** The flags of `start` that all runs of the comparison share. */
  readonly shared: Readonly<Record<string, string | true>>
}

/** A policy's result on whole episodes. */
export interface Score {
  readonly mean: number
  /** The standard error of `mean` over the episodes, or null for a single episode. */
  readonly standardError: number | null
  readonly episodes: number
  /** The environment steps of those episodes. */
  readonly steps: number
  /** Absent if the environment reports no success. */
  readonly successRate?: number
}

/** What a run's process reports. */
export interface Trained {
  readonly steps: number
  /** [steps, mean return] of the last 100 training episodes, or of the run's evaluations if it made any. */
  readonly curve: CellResult['curve']
  readonly curveOf: 'training' | 'evaluation'
  readonly score: Score
  /** The environment steps that the score has cost. */
  readonly scoreSteps: number
  readonly warnings: readonly string[]
}

export interface RunResult extends Trained {
  readonly cell: RunCell
  /** The machine that trained the run. */
  readonly host: string
  /** The score on fresh episodes, if this run's policy has been the best of its comparison. */
  readonly fresh?: Score
}

/** Lists the runs. Throws `usage` if one of the comparison's own flags is invalid. `start` validates the others. */
export function runCellsOf(given: Given, env: string): readonly RunCell[] {
  const unused = SEVERAL_PEERS_FLAGS.find((name) => given[name] !== undefined)
  if (unused !== undefined)
    throw usageError(`--${unused} needs several peers, and these runs have one; leave it out, or simulate swarms with --peers 1,4.`)
  const choices = [...(given.algo === undefined ? [] : [['algo', list(given.algo)] as const]), ...learningChoices(given)]
  const seeds = seedsOf(given)
  requireFewCells(choices.reduce((count, [, values]) => count * values.length, seeds.length))
  const common = { env, ...episodesOf(given), shared: sharedFlags(given) }
  return seeds.flatMap((seed) => combinations(choices).map((flags) => ({ ...common, seed, flags })))
}

function sharedFlags(given: Given): RunCell['shared'] {
  const typed = String(given.until ?? `steps=${DEFAULT_STEPS}`)
  const until = read('until', readUntil(typed))
  const hasLimit = 'steps' in until || 'total' in until || 'minutes' in until
  // A run's own evaluations and baselines can take many times the steps of a short run, so they are off unless they decide when it ends.
  const every = given['eval-every'] ?? (until.plateau ? undefined : 0)
  if (given.threshold !== undefined && until.kind !== 'solved')
    throw usageError(`${flag('threshold')} ends runs only with ${flag('until', 'solved')}; add that, or leave the threshold out.`)
  return {
    until: hasLimit ? typed : `${typed},steps=${DEFAULT_STEPS}`,
    cores: String(coresOf(given)),
    ...(every !== undefined && { 'eval-every': String(every) }),
    ...(given.threshold !== undefined && { threshold: String(given.threshold) }),
    ...(given.deterministic === true && { deterministic: true }),
  }
}

/** The cores of each run. The number is the same on every machine, because a run's plan depends on it. */
export function coresOf(given: Given): number {
  return read('cores', wholeNumber(given.cores ?? 1, 1, MAX_CORES))
}

/** The most steps of a run, with the usual share for its score. Undefined if only its time is limited. */
export function plannedSteps({ shared }: RunCell): number | undefined {
  const { steps, total } = read('until', readUntil(shared.until)) as { readonly steps?: number; readonly total?: number }
  const limit = steps ?? total
  return limit && limit * (1 + EVALUATION_SHARES.each)
}

/**
 * The seed of the episodes that score the runs of `seed`, or of the `fresh` ones that judge the best policy. Each seed has its own
 * episodes, so the spread over seeds includes the noise of both training and evaluation.
 */
export function episodeSeed(seed: number, use: 'score' | 'fresh'): number {
  return seededRandom(`comparison ${use} ${seed}`).below(SEED_LIMIT / 2)
}

/** The steps that an evaluation may take, and the expected length of its episodes. */
export interface Allowed {
  readonly steps: number
  readonly length: number
}

/** The steps for the fresh episodes of the `best` among `runs`: what the scores have left of the share, and at most the steps of one run. */
export function allowedFresh(best: Trained, runs: readonly Trained[]): Allowed {
  const left = runs.reduce((sum, { steps, scoreSteps }) => sum + EVALUATION_SHARES.all * steps - scoreSteps, 0)
  return { steps: Math.min(left, best.steps), length: best.score.steps / best.score.episodes }
}

/**
 * The episodes that fit into the allowed steps, and the copies of the environment that play them. There is always one episode. Copies play
 * side by side, but each costs the steps of a check, so a small allowance gets few of them.
 */
export function episodesWithin({ steps, length }: Allowed, mostCopies: number): { readonly episodes: number; readonly nEnvs: number } {
  const stepsOfCopy = Math.max(TRACED_STEPS + length, TRACED_STEPS / CHECK_SHARE)
  const nEnvs = Math.max(1, Math.min(mostCopies, Math.floor(steps / stepsOfCopy)))
  const each = Math.floor((steps - stepsPlayed({ episodes: 0, nEnvs }, length)) / nEnvs / length)
  return { episodes: Math.max(1, Math.min(FINAL_EPISODES, nEnvs * each)), nEnvs }
}

/** The steps of an evaluation. All copies step until the last has finished, and several also replay their first steps to check their seeds. */
export function stepsPlayed({ episodes, nEnvs }: { readonly episodes: number; readonly nEnvs: number }, length: number): number {
  return nEnvs * (Math.ceil(episodes / nEnvs) * length + (nEnvs > 1 ? TRACED_STEPS : 0))
}
