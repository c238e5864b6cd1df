/**
 * The score of gossip beside one peer's at equal total steps, on the 34 small tasks at their own budgets, and in four long runs.
 * N asynchronous simulated peers make S steps each. They are worth the multiple of S that one peer needs for the same
 * greedy return. `--steps` is 8 S. Each peer takes a virtual minute for its steps. The robot needs a python3 with MuJoCo.
 *
 *   two-8S    two peers that make 8 S together, and likewise `thirty-two-8S`
 *   guest     a creator and one guest, which make 4 S each; with `faulty-guest`, the guest's rewards have the wrong sign
 *   lossy     eight peers at 100 ms and 10 % loss
 *   unequal   four of eight peers are three times slower, and all together make 8 S
 *   churn     three of eight peers crash, one after the other, and come back 2 s later with nothing
 *   partition eight peers in two halves, for the middle third of the run; `four` is one half alone
 *   thin      eight peers at 5 Mbit/s and 50 ms
 *   sybil     eight honest guests beside two liars of that kind, and likewise for the other kinds of `--hostile`
 *   replay    four peers that share their replay, at four times the pace; it needs `--algo sac` or `--algo apex`
 */

import { ATTACK_KINDS } from '../../src/sim/hostile/kinds.ts'
import { inCheckout } from './measures/command.ts'
import { mean, median } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'
import { SMALL } from './small/tasks.ts'
import { measureWorth, SECONDS, type WorthRun } from './worth/measure.ts'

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

const CRASHES = [1, 2, 3].map((peer) => ({ at: `${(peer * SECONDS) / 4}s`, do: 'crash', peers: [peer], for: '2s' }))
const PARTITION = { at: `${SECONDS / 3}s`, do: 'partition', peers: '0-3', for: `${SECONDS / 3}s` }
const GUEST = { peers: 2, times: 8, pace: 4, flags: { guests: '1' } }
const EIGHT = { peers: 8, times: 8 }

export const study: Study<WorthRun> = {
  setup: { algo: 'ppo', episodes: 32, flags: {} },
  tasks: {
    HalfCheetah: { env: inCheckout('scripts/bench/tasks/cheetah.py'), steps: 320_000, episodes: 8 },
    Breakout: { env: inCheckout('scripts/bench/tasks/breakout.ts'), steps: 320_000 },
    LunarLander: { env: 'gym:LunarLander-v3', steps: 320_000, flags: { preset: 'modern' } },
    'Advertising-long': { env: 'Advertising', steps: 320_000 },
    ...Object.fromEntries(Object.entries(SMALL).map(([env, { thousands }]) => [env, { env, steps: 1_000 * thousands }])),
    ...Object.fromEntries(WIDE.map((env) => [`${env}-256`, { env, steps: 24_000, flags: { 'set.layers': '256,256' } }])),
    'HalfCheetah-zoo': { env: 'gym:HalfCheetah-v5', steps: 128_000, episodes: 8, flags: assigned(ZOO_ENTRY) },
    'LunarLander-preset': { env: 'LunarLander-v3', steps: 240_000 },
  },
  defaultTasks: Object.keys(SMALL),
  sides: {
    ...Object.fromEntries(TIMES.map((times) => [`${times}S`, { peers: 1, times }])),
    two: { peers: 2, times: 2 },
    guest: GUEST,
    'faulty-guest': { ...GUEST, hasWrongSign: true },
    'slow-guest': { peers: 3, times: 8, pace: 4, flags: { guests: '2', slow: '1:10' } },
    eight: EIGHT,
    'two-8S': { peers: 2, times: 8, pace: 4 },
    'thirty-two-8S': { peers: 32, times: 8, pace: 0.25 },
    lossy: { ...EIGHT, flags: { latency: '100ms', loss: '0.1' } },
    unequal: { ...EIGHT, pace: 1.5, flags: { slow: '4:3' } },
    churn: { ...EIGHT, flags: { scenario: JSON.stringify(CRASHES) } },
    four: { peers: 4, times: 4 },
    replay: { peers: 4, times: 4, pace: 4, flags: { cooperation: 'auto', 'share-experience': 'all' } },
    partition: { ...EIGHT, flags: { scenario: JSON.stringify([PARTITION]) } },
    thin: { ...EIGHT, flags: { bandwidth: '5Mbit/s', latency: '50ms' } },
    ...Object.fromEntries(ATTACK_KINDS.map((kind) => [kind, { ...EIGHT, liars: 2, flags: { hostile: `2:${kind}` } }])),
    '16S': { peers: 1, times: 16 },
    '32S': { peers: 1, times: 32 },
    'thirty-two': { peers: 32, times: 32 },
  },
  defaultSides: ['1S', '8S', 'eight'],
  seeds: { first: 11, count: 3 },
  figure: { name: 'greedy', better: 'higher' },
  isLight: true,
  measure: measureWorth,
  overall(rows) {
    const swarms = Map.groupBy(
      rows.filter((row) => !isAlone(row)),
      ({ side }) => side,
    )
    const alone = (task: string): Row[] => rows.filter((row) => row.task === task && isAlone(row)).sort((a, b) => timesOf(a) - timesOf(b))
    const lines = rows.some(isAlone)
      ? [...swarms].flatMap(([side, ofSide]) => [`${side}:`, ...scoreLines(ofSide, alone), worthLine(ofSide, alone)])
      : []
    return { text: lines.join('\n') }
  },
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

/** A score below 0 counts as 0, as in the other studies on small tasks. */
function scoreOf({ results }: Row): number {
  return mean(results.map(({ figures }) => Math.max(0, figures.score ?? Number.NaN)))
}

/** For each budget of one peer: the mean scores of the swarm and of that peer, and the task on which the swarm is furthest behind. */
function scoreLines(swarm: readonly Row[], alone: (task: string) => readonly Row[]): string[] {
  const pairs = swarm.flatMap((row) => alone(row.task).map((one) => ({ ...one, ours: scoreOf(row), theirs: scoreOf(one) })))
  return [
    ...Map.groupBy(
      pairs.filter(({ ours }) => !Number.isNaN(ours)),
      ({ side }) => side,
    ),
  ]
    .reverse()
    .map(([side, tasks]) => {
      const worst = tasks.reduce((a, b) => (a.ours - a.theirs <= b.ours - b.theirs ? a : b))
      const text = (some: typeof tasks): string =>
        (['ours', 'theirs'] as const).map((who) => mean(some.map((pair) => pair[who])).toFixed(2)).join(' beside ')
      return `  mean score ${text(tasks)} of one peer with ${side}; worst task ${worst.task}, ${text([worst])}`
    })
}

function worthLine(swarm: readonly Row[], alone: (task: string) => readonly Row[]): string {
  const worths = swarm.map((row) => worthOf(returnOf(row), alone(row.task)))
  return `  worth ${median(worths).toFixed(1)} in the median (${swarm.map(({ task }, i) => `${task} ${worths[i]!.toFixed(1)}`).join(', ')})`
}

/** The first budget at which one peer reaches `value`, interpolated between its rows on a logarithmic scale, and never extrapolated. */
function worthOf(value: number, alone: readonly Row[]): number {
  const above = alone.findIndex((row) => returnOf(row) >= value)
  if (above <= 0) return timesOf(alone.at(above)!)
  const [low, high] = [alone[above - 1]!, alone[above]!]
  return timesOf(low) * (timesOf(high) / timesOf(low)) ** ((value - returnOf(low)) / (returnOf(high) - returnOf(low)))
}
