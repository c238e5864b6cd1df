/** Simulated swarms, run as `grapevine compare` runs them. */
import { runHere } from '../../../src/cli/compare/task.ts'
import type { Cell } from '../../../src/sim/compare/cell.ts'
import { Misuse } from '../../usage.ts'
import type { Result, Run } from '../runner/study.ts'

export type SwarmRun = Run<'algo' | 'env' | 'peers' | 'flags'> &
  Partial<Pick<Cell, 'steps' | 'evalEvery' | 'episodes' | 'threshold' | 'whole' | 'greedy'>>

export function cellOf({ peers, steps = Infinity, evalEvery = steps, threshold = null, ...rest }: SwarmRun): Cell {
  if (evalEvery === 0) throw new Misuse('This study needs evaluations, so --eval-every must be above 0')
  return { ...rest, nodes: peers, steps, evalEvery, threshold }
}

/** Steps of each peer and virtual seconds until the threshold is sustained; the return and each peer's traffic when the run ends. */
export async function simulate(run: SwarmRun): Promise<Result> {
  const { sustained, sustainedSeconds = Infinity, finalReturn, bytes, curve } = await runHere(cellOf(run))
  // Virtual time means something only where messages take some.
  const seconds = 'latency' in run.flags ? sustainedSeconds : Number.NaN
  return { figures: { steps: sustained ?? Infinity, seconds, finalReturn, megabytesSent: bytes / run.peers / 1e6 }, curve }
}
