/**
 * Does `--search` find what tuning found? Three measurements, each as medians over the seeds:
 *
 *   swarm     Eight simulated peers search a task that has a tuned preset, under another name and so from the defaults, for as many steps each as the
 *             preset's run. Beside them: the best of eight that draw their values and never copy, random actions, and the preset.
 *   exported  One peer with the values that each search found, on a fresh seed, beside one with the defaults.
 *   rate      Four real peers start with the preset's learning rate 30 times too small, and too large, on CartPole-v1 and Acrobot-v1.
 *
 *   npm run bench -- search [--parts swarm,exported,rate] [--tasks cartpole,pendulum,mountain,lander,breakout] [--seeds 3] [--seed 1] [--scale 1]
 *     [--episodes 100] [--results search.jsonl]
 *
 * Winners are chosen on --episodes fresh episodes and reported on as many others. --scale multiplies the steps of every run. Results are kept in
 * --results as they come, so the same command resumes, and processes with other --tasks can share the file.
 */
import { parseArgs } from 'node:util'
import { planHere } from '../../src/cli/compare/task.ts'
import { findEnvironment } from '../../src/envs/registry.ts'
import { defaultAlgorithm, preset } from '../../src/learn/presets.ts'
import { drawValues } from '../../src/learn/search/space.ts'
import type { SearchValues } from '../../src/ports/search-space.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import type { Cell } from '../../src/sim/compare/cell.ts'
import { short } from '../../src/sim/compare/table.ts'
import { seededRandom } from '../../src/util/random.ts'
import { chosen, numberOf } from '../usage.ts'
import { Kept } from './kept.ts'
import { median } from './learn/statistics.ts'
import { printTable } from './markdown.ts'
import { type RealRun, searchForReal } from './search/real.ts'
import { type Outcome, outcomeOf, randomReturn } from './search/simulated.ts'

/** `tuned` has the preset, and `env` is the same task under another name. The cheapest come first. */
const TASKS = {
  cartpole: { algo: 'ppo', tuned: 'CartPole-v1', env: './scripts/bench/swarm/untuned.ts' },
  pendulum: { algo: 'sac', tuned: 'Pendulum-v1', env: './scripts/bench/gain/pendulum.ts' },
  mountain: { algo: 'ppo', tuned: 'MountainCarContinuous-v0', env: './scripts/bench/search/mountain.ts' },
  lander: { algo: 'ppo', tuned: 'LunarLander-v3', env: './scripts/bench/swarm/lander.ts' },
  breakout: { algo: 'ppo', tuned: 'MinAtar/Breakout-v0', env: './scripts/bench/gain/breakout.ts' },
}
type Task = (typeof TASKS)[keyof typeof TASKS]

const PARTS = ['swarm', 'exported', 'rate']
const PEERS = 8
const RATE_FACTORS = [1 / 30, 30]
const RATE_TASKS = ['CartPole-v1', 'Acrobot-v1']

/** Added to a search's seed, once for each run beside it, so that none of them has a seed that a search saw. */
const SEED_STRIDE = 1_000

interface Result extends Outcome {
  readonly run: Cell | RealRun
  /** Of this process, and so not of real peers. */
  readonly cpuSeconds: number
}

interface Study {
  readonly seeds: readonly number[]
  readonly scale: number
  readonly episodes: number
  readonly kept: Kept<Result>
}

export async function main(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const
  const { values } = parseArgs({
    args,
    options: {
      ...{ parts: text(PARTS.join()), tasks: text(Object.keys(TASKS).join()), seeds: text('3'), seed: text('1') },
      ...{ scale: text('1'), episodes: text('100'), results: text('search.jsonl') },
    },
  })
  const parts = values.parts.split(',').map((part) => chosen('parts', 'part', part, PARTS))
  const tasks = values.tasks.split(',').map((name) => TASKS[chosen('tasks', 'task', name, Object.keys(TASKS)) as keyof typeof TASKS])
  const study: Study = {
    seeds: Array.from({ length: numberOf(values, 'seeds') }, (_, i) => numberOf(values, 'seed') + i),
    scale: numberOf(values, 'scale'),
    episodes: numberOf(values, 'episodes'),
    kept: new Kept<Result>(values.results),
  }
  if (parts.includes('swarm')) await swarm(tasks, study)
  if (parts.includes('exported')) await exported(tasks, study)
  if (parts.includes('rate')) await rate(study)
}

async function swarm(tasks: readonly Task[], study: Study): Promise<void> {
  const rows = await inTurn(tasks, async (task) => {
    const random = randomReturn(task.tuned, study.episodes)
    const tuned = await medianOf(study, (seed) => alone({ ...task, env: task.tuned }, seed, {}, study))
    const returns = [
      await medianOf(study, (seed) => searched(task, seed, study)),
      await medianOf(study, (seed) => bestApart(task, seed, study)),
    ]
    return { task, returns: [random, tuned, ...returns], shares: returns.map((value) => (value - random) / (tuned - random)) }
  })
  const share = (value: number) => value.toFixed(2)
  printTable(
    ['task', 'steps of each', 'random', 'preset', 'search', 'never copy', 'share: search', 'share: never copy'],
    [
      ...rows.map(({ task, returns, shares }) => [nameOf(task), String(stepsOf(task, study)), ...returns.map(short), ...shares.map(share)]),
      ['median', '', '', '', '', '', ...[0, 1].map((side) => share(median(rows.map(({ shares }) => shares[side]!))))],
    ],
  )
  console.log('\nA share is how much of the way from random actions to the preset was reached.')
}

async function exported(tasks: readonly Task[], study: Study): Promise<void> {
  const rows = await inTurn(tasks, async (task) => {
    // The seed of the first that never copies, whose run is the one with the defaults.
    const fresh = (seed: number) => seed + SEED_STRIDE
    const defaults = await medianOf(study, (seed) => alone(task, fresh(seed), {}, study))
    const found = await medianOf(study, async (seed) => alone(task, fresh(seed), (await searched(task, seed, study)).values!, study))
    return [nameOf(task), short(defaults), short(found)]
  })
  printTable(['one peer, fresh seeds', 'defaults', 'exported settings'], rows)
}

async function rate(study: Study): Promise<void> {
  const cases = RATE_TASKS.flatMap((env) => RATE_FACTORS.map((factor) => ({ env, factor })))
  const rows = await inTurn(cases, async ({ env, factor }) => {
    const algo = defaultAlgorithm(env)
    const learningRate = Number((factor * Number(preset(algo, env).hyperparameters.learningRate)).toPrecision(3))
    const steps = stepsOf({ algo, tuned: env }, study)
    const results = await inTurn(study.seeds, (seed) =>
      once({ env, seed, learningRate, steps, episodes: study.episodes }, searchForReal, study),
    )
    const threshold = findEnvironment(env).threshold!
    const solved = results.filter(({ mean }) => mean >= threshold).length
    const found = median(results.map(({ values }) => values!.learningRate!))
    return [
      `${env}, ${algo}`,
      String(learningRate),
      String(found),
      short(median(results.map(({ mean }) => mean))),
      `${solved} of ${results.length}`,
    ]
  })
  printTable(['four real peers', 'given rate', "winner's rate", 'return', 'solved'], rows)
}

function searched(task: Task, seed: number, study: Study): Promise<Outcome> {
  return once(cellOf(task, PEERS, seed, { search: 'on' }, study), outcomeOf, study)
}

function alone(task: Task, seed: number, values: SearchValues, study: Study): Promise<Outcome> {
  const flags = Object.fromEntries(Object.entries(values).map(([name, value]) => [`set.${name}`, String(value)]))
  return once(cellOf(task, 1, seed, flags, study), outcomeOf, study)
}

/** As in a search, the first has the defaults, and the others draw from the default space. */
async function bestApart(task: Task, seed: number, study: Study): Promise<Outcome> {
  const { run } = (await planHere(cellOf(task, PEERS, seed, { search: 'on' }, study))).settings.peer
  const space = (run as { newRun: NewRun }).newRun.search!
  const values = Array.from({ length: PEERS }, (_, peer) => (peer === 0 ? {} : drawValues(space, seededRandom(seed, 'apart', peer))))
  const outcomes = await inTurn([...values.entries()], ([peer, own]) => alone(task, seed + (peer + 1) * SEED_STRIDE, own, study))
  return outcomes.reduce((best, other) => (other.choosing > best.choosing ? other : best))
}

function cellOf(task: Task, nodes: number, seed: number, flags: Cell['flags'], study: Study): Cell {
  const { algo, env } = task
  const steps = stepsOf(task, study)
  const all = { 'set.horizonSteps': String(steps), ...flags }
  return { algo, env, nodes, seed, flags: all, steps, evalEvery: steps, episodes: study.episodes, threshold: null, whole: true }
}

function stepsOf({ algo, tuned }: Pick<Task, 'algo' | 'tuned'>, { scale }: Study): number {
  return Math.ceil(scale * preset(algo, tuned).horizonSteps)
}

function nameOf({ tuned, algo }: Task): string {
  return `${tuned}, ${algo}`
}

/** The kept result of `run`, which is made where there is none. */
async function once<Run extends Result['run']>(run: Run, make: (run: Run) => Promise<Outcome>, { kept }: Study): Promise<Outcome> {
  const known = kept.all.find((result) => JSON.stringify(result.run) === JSON.stringify(run))
  if (known !== undefined) return known
  const before = process.cpuUsage()
  const outcome = await make(run)
  const { user, system } = process.cpuUsage(before)
  kept.add({ run, ...outcome, cpuSeconds: (user + system) / 1e6 })
  return outcome
}

async function medianOf({ seeds }: Study, outcome: (seed: number) => Promise<Outcome>): Promise<number> {
  return median((await inTurn(seeds, outcome)).map(({ mean }) => mean))
}

async function inTurn<Item, Made>(items: readonly Item[], make: (item: Item) => Promise<Made>): Promise<Made[]> {
  const made: Made[] = []
  for (const item of items) made.push(await make(item))
  return made
}
