/**
 * Judges sides by their scores on the same tasks and seeds. The tasks are fixed and the seeds are the sample, so a standard error is that of
 * the seeds' means over all tasks. A score below 0 counts as 0, as in the other studies on small tasks.
 */
import { markdownTable } from '../runner/report.ts'
import { mean, meanWithError } from '../runner/statistics.ts'
import { PUBLIC } from './public-tasks.ts'

/** One run, as the runner prints it. */
export interface Scored {
  readonly task: string
  readonly side: string
  readonly seed: number
  readonly score: number
  /** How far the final score lies below the run's best. */
  readonly fall: number
  /** How much the score rose in the last two fifths of the run. Absent in the baseline's runs on small tasks. */
  readonly rise?: number
  /** The final score with sampled actions, which is measured on the public half. */
  readonly sampled?: number
  /** The share of the honest peers' messages that the first peer left out. */
  readonly leftOut?: number
  /** The number of warnings that a guest is left out. */
  readonly warned?: number
}

interface Estimate {
  readonly mean: number
  /** NaN for a single seed. */
  readonly error: number
}

/**
 * A run has failed if it scores under this share of the best run of its task, on any side. On the public half, where all runs of a task can
 * fail, it is this share of the task's good return.
 */
const FAILED_SHARE = 0.5

/** A failed run was still rising if its `rise` is at least this share of the score that it needed. */
const RISING_SHARE = 0.2

const FAILURES = ['stuck early', 'still rising', 'fallen late', 'good only with sampled actions'] as const

/** A difference is clear from this many standard errors on. */
const CLEAR_ERRORS = 2

/**
 * A table of the sides, each with its paired difference from the first side, and the tasks on which a side differs clearly from the first.
 * `baseline` has the stored runs of earlier code. A side is compared with those if they cover all its tasks.
 */
export function yardstick(runs: readonly Scored[], baseline: readonly Scored[] = []): string {
  const sides = [...Map.groupBy(runs, ({ side }) => side)]
  const [firstName, first] = sides[0]!
  const best = new Map<string, number>()
  for (const run of [...runs, ...baseline]) best.set(run.task, Math.max(best.get(run.task) ?? 0, scoreOf(run)))
  const neededFor = (task: string): number => FAILED_SHARE * (task in PUBLIC ? 1 : best.get(task)!)
  const failedOf = (some: readonly Scored[]): Scored[] => some.filter((run) => scoreOf(run) < neededFor(run.task))
  const failed = (some: readonly Scored[]): string => {
    const count = failedOf(some).length
    return `${count} of ${some.length} (${((100 * count) / some.length).toFixed(1)} %)`
  }
  const rows = sides.map(([side, own]) => {
    const tasks = new Set(own.map(({ task }) => task))
    const stored = baseline.filter((run) => run.side === side && tasks.has(run.task))
    const isCovered = new Set(stored.map(({ task }) => task)).size === tasks.size
    return [
      side,
      shown(overSeeds(own, scoreOf)),
      own === first ? '' : signed(difference(own, first)),
      failed(own),
      shown(overSeeds(own, ({ fall }) => fall)),
      ...(isCovered ? [signed(difference(own, stored)), failed(stored)] : ['', '']),
    ]
  })
  const columns = [
    'side',
    'score',
    `minus ${firstName}`,
    'failed runs',
    'fall from the peak',
    'minus the baseline',
    'failed in the baseline',
  ]
  const sorted = sides.flatMap(([side, own]) => sortedFailures(side, failedOf(own), neededFor))
  const differences = sides.slice(1).flatMap(([side, own]) => clearTasks(own, first, side, firstName))
  return [markdownTable(columns, rows), ...sorted, ...differences].join('\n\n')
}

/** The kind of a failed run, by its curve. `needed` is the least score of a run that has not failed. */
function failureOf(run: Scored, needed: number): (typeof FAILURES)[number] {
  if ((run.sampled ?? 0) >= needed) return 'good only with sampled actions'
  if (scoreOf(run) + run.fall >= needed) return 'fallen late'
  return (run.rise ?? 0) >= RISING_SHARE * needed ? 'still rising' : 'stuck early'
}

function sortedFailures(side: string, failed: readonly Scored[], neededFor: (task: string) => number): string[] {
  const byKind = Map.groupBy(failed, (run) => failureOf(run, neededFor(run.task)))
  const kinds = FAILURES.filter((kind) => byKind.has(kind)).map((kind) => {
    const tasks = [...Map.groupBy(byKind.get(kind)!, ({ task }) => task)].map(([task, runs]) => `${task} ${runs.length}`)
    return `${byKind.get(kind)!.length} ${kind} (${tasks.join(', ')})`
  })
  return kinds.length === 0 ? [] : [`The failed runs of ${side}: ${kinds.join('; ')}.`]
}

function clearTasks(own: readonly Scored[], other: readonly Scored[], name: string, otherName: string): string[] {
  const gaps = [...Map.groupBy(own, ({ task }) => task)].map(([task, ofTask]) => ({ task, ...difference(ofTask, other) }))
  const clear = gaps.filter(({ mean, error }) => Math.abs(mean) > CLEAR_ERRORS * error).sort((a, b) => a.mean - b.mean)
  if (clear.length === 0) return []
  const list = clear.map((gap) => `${gap.task} ${signed(gap)}`).join(', ')
  return [`${name} differs from ${otherName} by more than ${CLEAR_ERRORS} standard errors on ${list}.`]
}

/** The mean score of `own` minus that of `other` on the same tasks. It is paired if `other` has all the seeds of `own`. */
export function difference(own: readonly Scored[], other: readonly Scored[]): Estimate {
  const twins = new Map(other.map((run) => [`${run.seed} ${run.task}`, run]))
  const twinOf = ({ seed, task }: Scored): Scored | undefined => twins.get(`${seed} ${task}`)
  if (own.every(twinOf)) return overSeeds(own, (run) => scoreOf(run) - scoreOf(twinOf(run)!))
  const [ours, theirs] = [overSeeds(own, scoreOf), overSeeds(other, scoreOf)]
  return { mean: ours.mean - theirs.mean, error: Math.hypot(ours.error, theirs.error) }
}

export function overSeeds(runs: readonly Scored[], figure: (run: Scored) => number): Estimate {
  return meanWithError([...Map.groupBy(runs, ({ seed }) => seed).values()].map((ofSeed) => mean(ofSeed.map(figure))))
}

export function scoreOf({ score }: Scored): number {
  return Math.max(0, score)
}

export function shown({ mean, error }: Estimate): string {
  return Number.isNaN(error) ? mean.toFixed(3) : `${mean.toFixed(3)} ± ${error.toFixed(3)}`
}

export function signed(estimate: Estimate): string {
  return `${estimate.mean < 0 ? '' : '+'}${shown(estimate)}`
}
