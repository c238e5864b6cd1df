/** Makes the runs of a plan that its results file lacks. Sides take turns, seed by seed, so that other load on the machine hits all alike. */
import { isDeepStrictEqual } from 'node:util'
import { Kept } from '../../../src/cli/compare/kept.ts'
import type { Plan } from './plan.ts'
import type { Result, Row, Run } from './study.ts'

/** A line of the results file. JSON has null for an infinite figure. */
interface Stored extends Omit<Result, 'figures'> {
  readonly study: string
  readonly run: Run
  readonly figures: Readonly<Record<string, number | null>>
}

/** `log` gets a line of JSON for each new run. After a failure the runs under way are finished and kept, and then it rejects. */
export async function runPlan(
  study: string,
  plan: Plan,
  measure: (run: Run, side: string) => Promise<Result>,
  log: (line: string) => void,
): Promise<Row[]> {
  const kept = new Kept<Stored>(plan.results, (line) => line instanceof Object && 'run' in line && 'figures' in line)
  const storedOf = (run: Run) => kept.all.find((line) => line.study === study && isDeepStrictEqual(line.run, run))
  const waiting = plan.rows.flatMap(({ runs, ...row }) => runs.map((run) => ({ row, run }))).sort((a, b) => a.run.seed - b.run.seed)
  if (plan.bySide) waiting.sort((a, b) => a.row.side.localeCompare(b.row.side))
  const failures: unknown[] = []
  const work = async () => {
    while (waiting.length > 0 && failures.length === 0) {
      const { row, run } = waiting.shift()!
      if (storedOf(run) !== undefined) continue
      const result = await measure(run, row.side)
      const figures = Object.fromEntries(Object.entries(result.figures).filter(([, value]) => !Number.isNaN(value)))
      kept.add({ study, run, ...result, figures })
      log(JSON.stringify({ ...row, seed: run.seed, ...figures }))
    }
  }
  await Promise.all(Array.from({ length: plan.jobs }, () => work().catch((error) => failures.push(error))))
  if (failures.length > 0) throw failures[0]
  return plan.rows.map(({ runs, ...row }) => ({
    ...row,
    seeds: runs.map(({ seed }) => seed),
    results: runs.map((run) => resultOf(storedOf(run)!)),
  }))
}

function resultOf({ figures, curve = [] }: Stored): Result {
  return { figures: Object.fromEntries(Object.entries(figures).map(([name, value]) => [name, value ?? Infinity])), curve }
}
