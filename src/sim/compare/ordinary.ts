/**
 * The ordinary runs of a comparison: for each combination of settings and seed, one run of `grapevine start`, whose policy then plays
 * episodes for its score. Runs are ordered by seed, so an interrupted comparison still covers every setting.
 */

import { SEED_LIMIT } from '../../envs/contract/seeds.ts'
import { MAX_CORES } from '../../settings/limits.ts'
import { readUntil } from '../../settings/until.ts'
import { wholeNumber } from '../../settings/values.ts'
import { flag } from '../../util/advice.ts'
import { usageError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import type { Cell, CellResult } from './cell.ts'
import { combinations, episodesOf, type Given, learningChoices, list, read, requireFewCells, SEVERAL_PEERS_FLAGS, seedsOf } from './grid.ts'
import { DEFAULT_STEPS, SCORE_TIME } from './limits.ts'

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
  /** True if the actions were sampled, because only sampled ones beat random and constant actions. Otherwise they were greedy. */
  readonly sampled: boolean
  /** The seed with which `eval` plays these episodes. */
  readonly episodeSeed: number
}

export interface Scored extends Score {
  /** The return of each episode, in the order of the episodes. */
  readonly returns: readonly number[]
  /** Set if some of them broke, which the user had accepted. */
  readonly hasBroken?: true
}

/** What a run's process reports. */
export interface Trained {
  readonly steps: number
  /** [steps, mean return] of the last 100 training episodes, or of the run's evaluations if it made any. */
  readonly curve: CellResult['curve']
  readonly curveOf: 'training' | 'evaluation'
  readonly score: Scored
  /** The mean steps of the last training episodes. */
  readonly length: number
  readonly warnings: readonly string[]
}

export interface RunResult extends Trained {
  readonly cell: RunCell
  /** The machine that trained the run. */
  readonly host: string
  /** The score on fresh episodes, if this run's policy has been the best of its comparison or a rival of that one. */
  readonly fresh?: Scored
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
  return limit && limit * (1 + SCORE_TIME.share)
}

/**
 * The seed of the episodes that score the runs of `seed`, or of the `fresh` ones that judge the best policy, or of a round of trials before the score. Each seed has its own
 * episodes, so the spread over seeds includes the noise of both training and evaluation.
 */
export function episodeSeed(seed: number, use: 'score' | 'fresh' | `trial ${number}`): number {
  return seededRandom(`comparison ${use} ${seed}`).below(SEED_LIMIT / 2)
}
