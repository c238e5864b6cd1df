/**
 * Judges sides by their scores on the same tasks and seeds. The tasks are fixed and the seeds are the sample, so a standard error is that of
 * the seeds' means over all tasks. A score below 0 counts as 0, as in the other studies on small tasks.
 */
import { markdownTable } from '../runner/report.ts'
import { mean, meanWithError } from '../runner/statistics.ts'

/** One run, as the runner prints it. */
export interface Scored {
  readonly task: string
  readonly side: string
  readonly seed: number
  readonly score: number
  /** How far the final score lies below the run's best. */
  readonly fall: number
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

/** A run has failed if it scores under this share of the best run of its task, on any side. */
const FAILED_SHARE = 0.5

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
  const failed = (some: readonly Scored[]): string => {
    const count = some.filter((run) => scoreOf(run) < FAILED_SHARE * best.get(run.task)!).length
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
  return [markdownTable(columns, rows), ...sides.slice(1).flatMap(([side, own]) => clearTasks(own, first, side, firstName))].join('\n\n')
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
