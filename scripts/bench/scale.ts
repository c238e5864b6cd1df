/**
 * Swarms of any size, founded for as many peers as take part (`--expect`).
 *
 *   npm run bench -- scale [--peers 10,20,100,1000] [--seeds 3] [--only cost,steps] [--file scale.jsonl]
 *
 * --only names what is measured:
 *   cost       simulated: bytes, messages and processor time of a peer a minute, and the time until a killed peer is noticed
 *   steps      simulated: steps of each peer until CartPole-v1 is held
 *   churn      simulated: the return where 30 % of the peers are killed and replaced a minute, and how many end alone
 *   calm       the same run without kills
 *   processes  real daemons (take --peers 40): how many join, how soon, and how many mix in the minute after
 *
 * Prints a JSON line for each run, then medians over the seeds. Runs that --file holds are not made again. One of 1,000 peers takes ten minutes and more.
 */
import { parseArgs } from 'node:util'
import { chosen, numberOf, numbersOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { costOf } from './scale/cost.ts'
import { calmOf, churnOf, stepsOf } from './scale/learning.ts'
import { processesOf } from './scale/processes.ts'

/** null: it never happened. */
type Figures = Readonly<Record<string, number | null>>

const PARTS: Readonly<Record<string, (peers: number, seed: number) => Promise<Figures>>> = {
  cost: costOf,
  steps: stepsOf,
  churn: churnOf,
  calm: calmOf,
  processes: processesOf,
}

interface Outcome {
  readonly part: string
  readonly peers: number
  readonly seed: number
  readonly figures: Figures
}

export async function main(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      peers: { type: 'string', default: '10,20,100,1000' },
      seeds: { type: 'string', default: '3' },
      only: { type: 'string', default: 'cost,steps' },
      file: { type: 'string' },
    },
  })
  const parts = values.only.split(',').map((part) => chosen('only', 'part', part, Object.keys(PARTS)))
  const seeds = numberOf(values, 'seeds')
  const kept = new Kept<Outcome>(values.file)
  const rows: Record<string, number>[] = []
  for (const peers of numbersOf(values, 'peers')) {
    const row: Record<string, number> = { peers }
    for (const part of parts) {
      const runs = () => kept.all.filter((run) => run.part === part && run.peers === peers && run.seed <= seeds)
      for (let seed = 1; seed <= seeds; seed++)
        if (!runs().some((run) => run.seed === seed)) kept.add({ part, peers, seed, figures: await PARTS[part]!(peers, seed) })
      for (const name of Object.keys(runs()[0]!.figures))
        row[name] = median(runs().map(({ figures }) => figures[name] ?? Number.POSITIVE_INFINITY))
    }
    rows.push(row)
  }
  const columns = Object.keys(rows[0]!)
  console.log([columns, columns.map(() => '---'), ...rows.map(Object.values)].map((cells) => `| ${cells.join(' | ')} |`).join('\n'))
}
