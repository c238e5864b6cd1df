/**
 * The worth of gossip: N asynchronous simulated peers make S steps each, and are worth the multiple of S that one peer needs for the same
 * greedy return. `--steps` is 8 S. Each peer takes a virtual minute for its steps. The robot needs a python3 with MuJoCo.
 *
 *   lossy     eight peers at 100 ms and 10 % loss
 *   unequal   four of eight peers are three times slower, and all together make 8 S
 *   churn     three of eight peers crash, one after the other, and come back 2 s later with nothing
 *   partition eight peers in two halves, for the middle third of the run; `four` is one half alone
 *   thin      eight peers at 5 Mbit/s and 50 ms
 *   sybil     eight honest guests beside two liars of that kind, and likewise for the other kinds of `--hostile`
 *   replay    four peers that share their replay, at four times the pace; it needs `--algo sac` or `--algo apex`
 *   before    eight peers of another checkout
 */
import { ATTACK_KINDS } from '../../src/sim/hostile/kinds.ts'
import { inCheckout } from './measures/command.ts'
import { mean, median } from './runner/statistics.ts'
import type { Row, Study } from './runner/study.ts'
import { measureWorth, SECONDS, type WorthRun } from './worth/measure.ts'

/** The budgets of one peer, as multiples of S. */
const TIMES = [1, 2, 4, 8]

/** 8 S in thousands of steps. */
const SMALL = {
  Arm: 24,
  Lamps: 24,
  Pendulum: 40,
  Signals: 24,
  Dispatch: 32,
  Pricing: 24,
  Tanks: 24,
  Acrobot: 32,
  Portfolio: 32,
  Heating: 24,
}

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
const EIGHT = { peers: 8, times: 8 }

export const study: Study<WorthRun> = {
  setup: { algo: 'ppo', episodes: 32, flags: {} },
  tasks: {
    HalfCheetah: { env: inCheckout('scripts/bench/tasks/cheetah.py'), steps: 1_000_000, episodes: 8 },
    Breakout: { env: inCheckout('scripts/bench/tasks/breakout.ts'), steps: 64_000 },
    ...Object.fromEntries(Object.entries(SMALL).map(([env, thousands]) => [env, { env, steps: 1_000 * thousands }])),
    ...Object.fromEntries(WIDE.map((env) => [`${env}-256`, { env, steps: 1_000 * SMALL[env], flags: { 'set.layers': '256,256' } }])),
    'HalfCheetah-zoo': { env: 'gym:HalfCheetah-v5', steps: 128_000, episodes: 8, flags: assigned(ZOO_ENTRY) },
    'LunarLander-preset': { env: 'LunarLander-v3', steps: 240_000 },
  },
  defaultTasks: Object.keys(SMALL),
  sides: {
    ...Object.fromEntries(TIMES.map((times) => [`${times}S`, { peers: 1, times }])),
    two: { peers: 2, times: 2 },
    eight: EIGHT,
    lossy: { ...EIGHT, flags: { latency: '100ms', loss: '0.1' } },
    unequal: { ...EIGHT, pace: 1.5, flags: { slow: '4:3' } },
    churn: { ...EIGHT, flags: { scenario: JSON.stringify(CRASHES) } },
    four: { peers: 4, times: 4 },
    replay: { peers: 4, times: 4, pace: 4, flags: { cooperation: 'auto', 'share-experience': 'all' } },
    partition: { ...EIGHT, flags: { scenario: JSON.stringify([PARTITION]) } },
    thin: { ...EIGHT, flags: { bandwidth: '5Mbit/s', latency: '50ms' } },
    ...Object.fromEntries(ATTACK_KINDS.map((kind) => [kind, { ...EIGHT, liars: 2, flags: { hostile: `2:${kind}` } }])),
    before: { ...EIGHT, before: '' },
    '16S': { peers: 1, times: 16 },
    '32S': { peers: 1, times: 32 },
    'thirty-two': { peers: 32, times: 32 },
  },
  defaultSides: [...TIMES.map((times) => `${times}S`), 'two', 'eight', 'lossy', 'unequal', 'churn'],
  seeds: { first: 11, count: 3 },
  figure: { name: 'greedy', better: 'higher' },
  isLight: true,
  measure: measureWorth,
  overall(rows) {
    const swarms = rows.some(isAlone) ? rows.filter((row) => !isAlone(row)) : []
    const lines = [...Map.groupBy(swarms, ({ side }) => side)].map(([side, ofSide]) => {
      const worths = ofSide.map((row) => worthOf(returnOf(row), rows.filter((one) => one.task === row.task && isAlone(one)).map(returnOf)))
      return `${side}: worth ${median(worths).toFixed(1)} in the median (${ofSide.map(({ task }, i) => `${task} ${worths[i]!.toFixed(1)}`).join(', ')})`
    })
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

/** The first budget at which one peer reaches `value`, from its returns `alone` at S, 2 S, 4 S and so on. It is never extrapolated. */
function worthOf(value: number, alone: readonly number[]): number {
  const above = alone.findIndex((each) => each >= value)
  if (above <= 0) return above === 0 ? 1 : 2 ** (alone.length - 1)
  return 2 ** (above - 1 + (value - alone[above - 1]!) / (alone[above]! - alone[above - 1]!))
}
