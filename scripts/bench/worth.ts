/**
 * What are N peers worth where updates take the time? Steps and CPU time of each peer until a swarm sustains the return that one peer ends its run with:
 * PPO with its defaults and no experience shared, simulated in lock step. The one peer has the better of the default and of bolder settings.
 *
 *   npm run bench -- worth [--tasks walker,hopper,double,asterix,lake] [--peers 2,8] [--seeds 3] [--seed 11] [--steps N] [--results worth.jsonl]
 *
 * A swarm has twice the one peer's steps in all, and with 4 peers or more four times. The same swarm with `--outer none` runs only until it is known to
 * need as many steps as the rounds did. Results are kept in --results as they come, so the same command resumes, and processes with other --tasks can
 * share the file. --steps replaces the length of the one peer's run. --tasks also takes those that the rule was developed on: cheetah, reacher, lander,
 * invaders. Most need python3 with Gymnasium and MuJoCo, and CPU time needs Linux. The defaults take about 80 minutes of one core.
 */
import { parseArgs } from 'node:util'
import { Kept } from '../../src/cli/compare/kept.ts'
import { type Cell, nameOf } from '../../src/sim/compare/cell.ts'
import { EVALUATIONS_OF_A_RUN } from '../../src/sim/compare/limits.ts'
import { short } from '../../src/sim/compare/table.ts'
import { numberOf, numbersOf } from '../usage.ts'
import { median } from './learn/statistics.ts'
import { printTable } from './markdown.ts'
import { firstSustained, type Trained, train } from './worth/run.ts'
import { bolder, type Task, tasksNamed } from './worth/tasks.ts'

/** Of one task and seed. */
interface Study {
  readonly usual: Trained
  readonly bold: Trained
  /** The better of those two. */
  readonly alone: Trained
  /** For each number of peers. */
  readonly swarms: readonly { readonly rounds: Trained; readonly averaging: Trained }[]
}

export async function main(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const
  const { values } = parseArgs({
    args,
    options: {
      tasks: text('walker,hopper,double,asterix,lake'),
      peers: text('2,8'),
      seeds: text('3'),
      seed: text('11'),
      steps: { type: 'string' },
      results: text('worth.jsonl'),
    },
  })
  const tasks = tasksNamed(values.tasks).map((task) => (values.steps === undefined ? task : { ...task, steps: numberOf(values, 'steps') }))
  const peers = numbersOf(values, 'peers')
  const seeds = Array.from({ length: numberOf(values, 'seeds') }, (_, i) => numberOf(values, 'seed') + i)
  const kept = new Kept<Trained>(values.results)
  const studies: Study[][] = []
  for (const task of tasks) studies.push(await study(task, seeds, peers, kept))
  print(tasks, peers, studies)
}

async function study(task: Task, seeds: readonly number[], peers: readonly number[], kept: Kept<Trained>): Promise<Study[]> {
  const run = async (seed: number, nodes: number, flags: Cell['flags'], steps: number, threshold: number | null) => {
    const all = { 'share-experience': 'none', 'set.horizonSteps': String(task.steps), ...flags }
    // As often in the steps of all peers together.
    const evalEvery = task.steps / EVALUATIONS_OF_A_RUN / nodes
    const cell: Cell = {
      algo: 'ppo',
      env: task.env,
      nodes,
      seed,
      flags: all,
      steps,
      evalEvery,
      episodes: task.episodes,
      threshold,
      whole: true,
    }
    const known = kept.all.find((result) => nameOf(result.cell) === nameOf(cell))
    if (known !== undefined) return known
    const { curve, ...figures } = await train(cell)
    kept.add({ ...figures, curve })
    console.log(JSON.stringify({ ...figures, cell: { env: task.env, nodes, seed, ...flags } }))
    return { ...figures, curve }
  }
  const singles = []
  for (const seed of seeds)
    singles.push({ seed, usual: await run(seed, 1, {}, task.steps, null), bold: await run(seed, 1, bolder(task), task.steps, null) })
  // One choice for all seeds: the better of each pair would choose their luck as well.
  const better =
    median(singles.map(({ bold }) => bold.finalReturn)) > median(singles.map(({ usual }) => usual.finalReturn)) ? 'bold' : 'usual'
  const target = median(singles.map((single) => single[better].finalReturn))
  const studies = []
  for (const single of singles) {
    const swarms = []
    for (const nodes of peers) {
      const rounds = await run(single.seed, nodes, {}, (task.steps * (nodes < 4 ? 2 : 4)) / nodes, target)
      swarms.push({ rounds, averaging: await run(single.seed, nodes, { outer: 'none' }, rounds.steps, target) })
    }
    studies.push({ ...single, alone: single[better], swarms })
  }
  return studies
}

/** Medians over the seeds. A swarm that did not get there has gained 0. */
function print(tasks: readonly Task[], peers: readonly number[], studies: readonly (readonly Study[])[]): void {
  const row = (value: (study: Study) => number) => studies.map((seeds) => median(seeds.map(value)))
  const table = (
    title: string,
    rows: readonly (readonly [string, readonly number[]])[],
    last: (all: readonly number[]) => string[] = () => [],
  ) =>
    printTable(
      [title, ...tasks.map(({ name }) => name), ...last([0]).map(() => 'median')],
      rows.map(([name, all]) => [name, ...all.map(short), ...last(all)]),
    )
  const each = (name: string, value: (swarm: Study['swarms'][number], alone: Trained) => number) =>
    peers.map((nodes, i) => [`${nodes} peers, ${name}`, row(({ swarms, alone }) => value(swarms[i]!, alone))] as const)
  const gain = (swarm: Trained, alone: Trained, of: 'steps' | 'cpuSeconds') => (swarm.sustained ? alone[of] / swarm[of] : 0)
  const gains = [
    ...each('steps', ({ rounds }, alone) => gain(rounds, alone, 'steps')),
    ...each('CPU time', ({ rounds }, alone) => gain(rounds, alone, 'cpuSeconds')),
    ...each('steps with --outer none (0: not as soon)', ({ averaging }, alone) => gain(averaging, alone, 'steps')),
  ]
  table("times less than one peer's run, for each of", gains, (all) => [short(median(all))])
  table('return at the end', [
    ['one peer', row(({ usual }) => usual.finalReturn)],
    ['one peer, bolder', row(({ bold }) => bold.finalReturn)],
    ...each('when they stopped', ({ rounds }) => rounds.finalReturn),
    ...each('with --outer none by then', ({ averaging }) => averaging.finalReturn),
  ])
  table('the better single peer', [
    ['steps', row(({ alone }) => alone.steps)],
    ['CPU seconds', row(({ alone }) => alone.cpuSeconds)],
    ['steps until it first sustained its final return', row(({ alone }) => firstSustained(alone))],
  ])
}
