/**
 * How much sooner is a task learned by several machines? Wall time of real processes on a task whose steps take 5 ms, from the first step until the
 * founder's policy holds the threshold (the mean of 8 evaluations in a row, as in `bench -- swarm`), beside that of one process.
 *
 *   npm run bench -- sooner [--nodes 1,4] [--seeds 3] [--algo ppo] [--steps 60000] [--eval-every 1024] [--threshold 475]
 *     [--together share-experience=none ...] [--file sooner.json]
 *
 * --together are flags for several peers. Runs that --file holds already are not made again. All processes share this machine, and a task that sleeps
 * leaves its processor to the others.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { numberOf, numbersOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { assignment } from './swarm/assignment.ts'
import { real } from './swarm-processes.ts'

const SLOW = join(import.meta.dirname, 'sooner/slow.ts')
/** The same task at full speed, for those who judge. */
const QUICK = join(import.meta.dirname, 'swarm/untuned.ts')

interface Run {
  readonly nodes: number
  readonly seed: number
  /** Steps of the founder until the threshold was held; null: not within --steps. */
  readonly steps: number | null
  readonly seconds: number
}

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      nodes: { type: 'string', default: '1,4' },
      seeds: { type: 'string', default: '3' },
      algo: { type: 'string', default: 'ppo' },
      steps: { type: 'string', default: '60000' },
      'eval-every': { type: 'string', default: '1024' },
      threshold: { type: 'string', default: '475' },
      together: { type: 'string', multiple: true, default: [] },
      file: { type: 'string' },
    },
  })
  const counts = numbersOf(values, 'nodes')
  const kept = new Kept<Run>(values.file)
  for (let seed = 1; seed <= numberOf(values, 'seeds'); seed++) {
    for (const nodes of counts) {
      if (kept.all.some((run) => run.nodes === nodes && run.seed === seed)) continue
      const flags = nodes === 1 ? {} : Object.fromEntries(values.together.map(assignment))
      const [steps, evalEvery, threshold] = [numberOf(values, 'steps'), numberOf(values, 'eval-every'), numberOf(values, 'threshold')]
      // As often in all: what several peers learn in a while one needs longer for.
      const cell = { algo: values.algo, env: SLOW, nodes, seed, flags, steps, evalEvery: Math.ceil(evalEvery / nodes), threshold }
      const { real: held, seconds } = await real(cell, null, QUICK)
      kept.add({ nodes, seed, steps: held, seconds })
    }
  }
  console.log(soonerTable(kept.all, counts))
}

/** A row for each number of peers; how many times sooner is over the first row, which has none. A run that did not hold the threshold took for ever. */
function soonerTable(runs: readonly Run[], counts: readonly number[]): string {
  const of = (nodes: number, value: (run: Run) => number) =>
    median(runs.filter((run) => run.nodes === nodes).map((run) => (run.steps === null ? Number.POSITIVE_INFINITY : value(run))))
  const first = of(counts[0]!, ({ seconds }) => seconds)
  const rows = counts.map((nodes, i) => {
    const seconds = of(nodes, (run) => run.seconds)
    return [nodes, seconds, of(nodes, ({ steps }) => steps!), i === 0 ? '-' : (first / seconds).toFixed(2)]
  })
  const columns = ['peers', 'seconds', 'steps of each', 'times sooner']
  return [columns, columns.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
