/**
 * The yardstick for rules that change what is learned: one peer beside swarms at equal total steps, on the 34 small tasks at their own
 * budgets, and in four long runs. It prints each side's mean score, its paired difference from the first side with a standard error, its
 * failed runs, and the fall from a run's peak. It also compares each side with the runs in worth/baseline.jsonl. Seeds below 1,000 are for
 * searching; a published figure takes later seeds that have decided nothing.
 *
 * `--tasks public` runs the other half: 15 environments that other people wrote (worth/public-tasks.ts), which need a python3 with
 * public/requirements.txt. A search uses `--tasks searched`, which leaves out their held-out third. `--tasks small,public` runs both halves.
 * `--tasks cameras` runs two tasks that are seen through a camera (small/cameras.ts).
 *
 * N asynchronous simulated peers make S steps each. They are worth the multiple of S that one peer needs for the same greedy return.
 * `--steps` is 8 S. A seed also draws each task's pace, link, and whether the run has a budget (worth/conditions.ts). With
 * `--vary conditions=plain`, every run takes a virtual minute on a LAN, with a budget. The robot needs a python3 with MuJoCo.
 *
 *   8S        one peer with 8 S steps, and likewise for other multiples
 *   no-novelty    one peer with 8 S steps and without that rule, and likewise for the other rules of small/ablations.ts
 *   eight     eight peers that gossip
 *   group     eight trusted peers on a LAN, which average every gradient; `grouped` is the share of the run in which all eight did
 *   two-8S    two peers that make 8 S together, and likewise `three-8S`, `thirty-two-8S`, `two-32S` and `eight-32S`
 *   late      two peers, of which one joins after 20 s
 *   levels    two peers, of which one plays another level of the task
 *   paused    three peers, of which one pauses for 40 % of the run
 *   slow      three peers, of which one is ten times slower than the others; with `fast`, it is ten times faster
 *   late-guests   the side `late` with guests in place of trusted peers, and likewise for `two-8S`, `three-8S`, `eight` and the last three
 *   faulty-guest  a creator and a guest whose rewards have the wrong sign, which make 4 S each
 *   lossy     eight peers at 100 ms and 10 % loss
 *   unequal   four of eight peers are three times slower, and all together make 8 S
 *   churn     three of eight peers crash, one after the other, and come back 2 s later with nothing
 *   partition eight peers in two halves, for the middle third of the run; `four` is one half alone
 *   thin      eight peers at 5 Mbit/s and 50 ms
 *   star      eight peers at 1 Mbit/s, of which only the first has an open port
 *   sybil     eight honest guests beside two liars of that kind, and likewise for the other kinds of `--hostile`
 *   replay    four peers that share their replay, at four times the pace; it needs `--algo sac` or `--algo apex`
 */

import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { chosen } from '../usage.ts'
import { inCheckout } from './measures/command.ts'
import { mean, median } from './runner/statistics.ts'
import type { Result, Row, Study } from './runner/study.ts'
import { ABLATIONS } from './small/ablations.ts'
import { CAMERAS } from './small/cameras.ts'
import { patchedSources } from './small/patched.ts'
import { SMALL } from './small/tasks.ts'
import { conditionsOf, PLAIN } from './worth/conditions.ts'
import { EIGHT, GUEST_SIDES, guestTables } from './worth/guests.ts'
import { measureWorth, type WorthRun } from './worth/measure.ts'
import { PUBLIC } from './worth/public-tasks.ts'
import { type Scored, yardstick } from './worth/yardstick.ts'

/** The budgets of one peer, as multiples of S. */
const TIMES = [1, 2, 4, 8]

/** The tasks that also run with layers of 256. */
const WIDE = ['Arm', 'Lamps', 'Tanks'] as const

/** The values of rl-zoo3's hyperparams/ppo.yml for HalfCheetah. */
const ZOO_ENTRY = {
  policy: 'MlpPolicy',
  n_timesteps: 1e6,
  normalize: true,
  n_envs: 1,
  n_steps: 512,
  batch_size: 64,
  n_epochs: 20,
  gamma: 0.98,
  gae_lambda: 0.92,
  learning_rate: 2.0633e-5,
  ent_coef: 0.000401762,
  clip_range: 0.1,
  max_grad_norm: 0.8,
  vf_coef: 0.58096,
  policy_kwargs: 'dict(log_std_init=-2, ortho_init=False, activation_fn=nn.ReLU, net_arch=dict(pi=[256, 256], vf=[256, 256]))',
}

const SCORED = { ...SMALL, ...CAMERAS }
const HELD_OUT = Object.keys(PUBLIC).filter((task) => PUBLIC[task]!.isHeldOut)
const SEARCHED = Object.keys(PUBLIC).filter((task) => !HELD_OUT.includes(task))

/** The sets of tasks that get a table each. */
const PARTS: Readonly<Record<string, (task: string) => boolean>> = {
  'The small tasks': (task) => !(task in PUBLIC || task in CAMERAS),
  'The tasks with a camera': (task) => task in CAMERAS,
  'The public half': (task) => task in PUBLIC,
  'Its held-out third': (task) => HELD_OUT.includes(task),
}

const CRASHES = [1, 2, 3].map((peer) => ({ at: `${25 * peer}%`, do: 'crash', peers: [peer], for: '2s' }))
const PARTITION = { at: '33%', do: 'partition', peers: '0-3', for: '33%' }

export const study: Study<WorthRun> = {
  setup: { algo: 'ppo', episodes: 32, fastest: true, flags: {} },
  tasks: {
    HalfCheetah: { env: inCheckout('scripts/bench/tasks/cheetah.py'), steps: 320_000, episodes: 8 },
    Breakout: { env: inCheckout('scripts/bench/tasks/breakout.ts'), steps: 320_000 },
    LunarLander: { env: 'gym:LunarLander-v3', steps: 320_000, flags: { preset: 'modern' } },
    'Advertising-long': { env: 'Advertising', steps: 320_000 },
    ...Object.fromEntries(Object.entries(SCORED).map(([env, { thousands }]) => [env, { env, steps: 1_000 * thousands }])),
    ...Object.fromEntries(Object.entries(PUBLIC).map(([env, { steps }]) => [env, { env, steps }])),
    ...Object.fromEntries(WIDE.map((env) => [`${env}-256`, { env, steps: 24_000, flags: { 'set.layers': '256,256' } }])),
    'HalfCheetah-zoo': { env: 'gym:HalfCheetah-v5', steps: 128_000, episodes: 8, flags: assigned(ZOO_ENTRY) },
    'LunarLander-preset': { env: 'LunarLander-v3', steps: 240_000 },
  },
  defaultTasks: Object.keys(SMALL),
  groups: { small: Object.keys(SMALL), cameras: Object.keys(CAMERAS), public: [...SEARCHED, ...HELD_OUT], searched: SEARCHED },
  sides: {
    ...Object.fromEntries(TIMES.map((times) => [`${times}S`, { peers: 1, times }])),
    ...Object.fromEntries(Object.keys(ABLATIONS).map((ablation) => [ablation, { peers: 1, times: 8, ablation }])),
    two: { peers: 2, times: 2 },
    ...GUEST_SIDES,
    group: { ...EIGHT, isOnLan: true, flags: { cooperation: 'auto' } },
    'thirty-two-8S': { peers: 32, times: 8, pace: 0.25 },
    lossy: { ...EIGHT, flags: { latency: '100ms', loss: '0.1' } },
    unequal: { ...EIGHT, pace: 1.5, flags: { slow: '4:3' } },
    churn: { ...EIGHT, flags: { scenario: JSON.stringify(CRASHES) } },
    four: { peers: 4, times: 4 },
    replay: { peers: 4, times: 4, pace: 4, flags: { cooperation: 'auto', 'share-experience': 'all' } },
    partition: { ...EIGHT, flags: { scenario: JSON.stringify([PARTITION]) } },
    star: { ...EIGHT, flags: { bandwidth: '1Mbit/s', unreachable: '7' } },
    thin: { ...EIGHT, flags: { bandwidth: '5Mbit/s', latency: '50ms' } },
    '16S': { peers: 1, times: 16 },
    '32S': { peers: 1, times: 32 },
    'two-32S': { peers: 2, times: 32, pace: 16 },
    'eight-32S': { peers: 8, times: 32, pace: 4 },
    'thirty-two': { peers: 32, times: 32 },
  },
  defaultSides: ['8S', '1S', 'eight'],
  seeds: { first: 11, count: 10 },
  figure: { name: 'greedy', better: 'higher' },
  isLight: true,
  isUntimed: true,
  async measure({ ablation, ...whole }) {
    if (ablation !== undefined) return measureWithout(ablation, whole)
    const { conditions = 'drawn', ...flags } = whole.flags
    const run = { ...whole, flags }
    const isPlain = chosen('vary', 'kind of conditions', conditions, ['drawn', 'plain']) === 'plain'
    return measureWorth(run, isPlain ? PLAIN : conditionsOf(basename(run.env), run.seed))
  },
  overall(rows) {
    const swarms = Map.groupBy(
      rows.filter((row) => !isAlone(row)),
      ({ side }) => side,
    )
    const alone = (task: string): Row[] => rows.filter((row) => row.task === task && isAlone(row)).sort((a, b) => timesOf(a) - timesOf(b))
    const worths =
      new Set(rows.filter(isAlone).map(timesOf)).size > 1 ? [...swarms].map(([side, ofSide]) => `${side}: ${worthLine(ofSide, alone)}`) : []
    const scored = rows.flatMap(scoredRuns)
    const lines = readFileSync(inCheckout('scripts/bench/worth/baseline.jsonl'), 'utf8').trimEnd().split('\n')
    const baseline: Scored[] = lines.map((line) => JSON.parse(line))
    const tables = Object.entries(PARTS).flatMap(([title, has]) => {
      const runs = scored.filter(({ task }) => has(task))
      return runs.length === 0 ? [] : [`${title}:`, yardstick(runs, baseline)]
    })
    return { text: [...worths, ...tables, ...guestTables(scored)].join('\n\n') }
  },
}

/** Makes `run` without one rule of the defaults, in a patched copy of the sources if no setting leaves that rule out. */
async function measureWithout(ablation: string, run: WorthRun): Promise<Result> {
  const { patch, set = {} } = ABLATIONS[ablation]!
  const patched: { study: Study<WorthRun> } = await import(pathToFileURL(join(patchedSources(patch), 'scripts/bench/worth.ts')).href)
  return patched.study.measure({ ...run, flags: { ...assigned(set), ...run.flags } })
}

function assigned(values: object): Record<string, string> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [`set.${name}`, String(value)]))
}

function isAlone({ side }: Row): boolean {
  return /^\d+S$/.test(side)
}

function returnOf({ results }: Row): number {
  return mean(results.map(({ figures }) => figures.greedy!))
}

function timesOf({ side }: Row): number {
  return Number.parseInt(side, 10)
}

/** The runs of a row, if its task has a score. */
function scoredRuns({ task, side, seeds = [], results }: Row): Scored[] {
  return results.flatMap(({ figures: { score, fall = 0, rise = 0, sampled = 0, leftOut = 0, warned = 0 } }, i) =>
    score === undefined ? [] : { task, side, seed: seeds[i]!, score, fall, rise, sampled, leftOut, warned },
  )
}

function worthLine(swarm: readonly Row[], alone: (task: string) => readonly Row[]): string {
  const worths = swarm.map((row) => worthOf(returnOf(row), alone(row.task)))
  return `worth ${median(worths).toFixed(1)} in the median (${swarm.map(({ task }, i) => `${task} ${worths[i]!.toFixed(1)}`).join(', ')})`
}

/** The first budget at which one peer reaches `value`, interpolated between its rows on a logarithmic scale, and never extrapolated. */
function worthOf(value: number, alone: readonly Row[]): number {
  const above = alone.findIndex((row) => returnOf(row) >= value)
  if (above <= 0) return timesOf(alone.at(above)!)
  const [low, high] = [alone[above - 1]!, alone[above]!]
  return timesOf(low) * (timesOf(high) / timesOf(low)) ** ((value - returnOf(low)) / (returnOf(high) - returnOf(low)))
}
