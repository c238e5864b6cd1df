/** What others gain a loop in Stable-Baselines3: runs of study.py, alone and as a swarm, and their table. */
import { Kept } from '../kept.ts'
import { median } from '../learn/statistics.ts'
import type { PythonProgram } from './program.ts'

export interface Study {
  readonly task: string
  /** Of each process. */
  readonly steps: number
  readonly seeds: readonly number[]
  /** Processes of the swarm; 1: there is none. */
  readonly peers: number
  /** Factors on the zoo's learning rate, for one process alone. */
  readonly rates: readonly number[]
  readonly file: string | undefined
}

/** Steps, mean return of the last episodes, mixes. */
type Point = readonly [number, number | null, number]

interface Run {
  readonly task: string
  readonly steps: number
  readonly seed: number
  readonly peers: number
  readonly rate: number
  /** One for each process. */
  readonly curves: readonly (readonly Point[])[]
}

type Start = (args: readonly unknown[]) => Promise<PythonProgram>

/** Makes the runs that the file lacks, and returns the table of all. */
export async function runStudy({ task, steps, seeds, peers, rates, file }: Study, start: Start): Promise<string> {
  const kept = new Kept<Run>(file)
  const sides = [...rates.map((rate) => ({ peers: 1, rate })), ...(peers > 1 ? [{ peers, rate: 1 }] : [])]
  const runsOf = (side: (typeof sides)[number]) =>
    kept.all.filter((run) => run.task === task && run.steps === steps && run.peers === side.peers && run.rate === side.rate)
  for (const seed of seeds) {
    for (const side of sides) {
      const run = { task, steps, seed, ...side }
      if (!runsOf(side).some((done) => done.seed === seed)) kept.add({ ...run, curves: await curvesOf(run, start) })
    }
  }
  return tableOf(sides.map((side) => runsOf(side).filter(({ seed }) => seeds.includes(seed))))
}

/** All begin when the last one has joined: a joiner would otherwise count the founder's head start as its own gain. */
async function curvesOf({ task, steps, seed, peers, rate }: Omit<Run, 'curves'>, start: Start): Promise<Run['curves']> {
  const founder = await start(peers === 1 ? [task, seed, steps, rate] : [task, 1_000 * seed, steps, rate, 'start'])
  // Environments of a process take the seeds that follow its own.
  const joining = Array.from({ length: peers - 1 }, (_, i) =>
    start([task, 1_000 * seed + 20 * (i + 1), steps, rate, JSON.parse(founder.first)]),
  )
  const all = [founder, ...(await Promise.all(joining))]
  return Promise.all(
    all.map(async ({ child, lines }) => {
      child.stdin.end()
      const points: Point[] = []
      for (let line = await lines.next(); line.done !== true; line = await lines.next()) points.push(JSON.parse(line.value))
      if ((points.at(-1)?.[0] ?? 0) < steps) throw new Error(`study.py ended before its ${steps} steps; run it by hand to see why.`)
      return points
    }),
  )
}

/** A row for each side: the median over its seeds of the mean over its processes. */
function tableOf(sides: readonly (readonly Run[])[]): string {
  const steps = sides[0]![0]!.curves[0]!.map(([at]) => at)
  const meanAt = ({ curves }: Run, i: number) => curves.reduce((sum, curve) => sum + (curve[i]![1] ?? Number.NaN), 0) / curves.length
  const rows = sides.map((runs) => {
    const { peers, rate } = runs[0]!
    const name = peers === 1 ? `one, learning rate x ${rate}` : `each of ${peers}`
    return [name, ...steps.map((_, i) => median(runs.map((run) => meanAt(run, i))).toFixed(0))]
  })
  const columns = ['mean return after steps', ...steps]
  return [columns, columns.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}
