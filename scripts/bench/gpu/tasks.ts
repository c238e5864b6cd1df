/** The tasks of the GPU benchmark, and how each side is measured. Each task's settings stand here once, and all its sides read them. */
import { writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { scratchFolder } from '../../../test/support/scratch.ts'
import { LAUNCHER } from '../measures/command.ts'
import { steadyRate } from '../measures/pinned.ts'
import type { Result, Study } from '../runner/study.ts'
import { type Event, eventsOf } from './program.ts'
import type { UpdateWork } from './updates.ts'

export const SIDES = ['rival', 'cpu', 'gpu', 'defaults'] as const

export interface Options {
  readonly seconds: number
  readonly seed: number
  readonly set: readonly string[]
  readonly engine: string
  readonly python: string
}

export interface Measurement extends Result {
  /** The device that did the work, and the program's warnings. */
  readonly notes: readonly string[]
}

interface Task {
  readonly figure: Study['figure']
  /** The first side is the baseline. */
  readonly measures: Partial<Record<(typeof SIDES)[number], (options: Options) => Promise<Measurement>>>
}

interface Training {
  readonly algo: 'ppo' | 'sac'
  readonly env: string
  readonly counts: 'steps' | 'updates'
  /** An entry of rl-zoo3. What it leaves out is as in Stable-Baselines3, on every side. */
  readonly entry: object
}

/** Updates are timed for this long, after a warm-up of half as long. */
const UPDATE_SECONDS = 2

/** More steps than a run makes in its time. */
const ENDLESS_STEPS = 100_000_000

/** The fewest reports with new progress from which a rate is fitted. The first and the last are not used. */
const LEAST_REPORTS = 5

const PONG: Training = {
  algo: 'ppo',
  env: 'PongNoFrameskip-v4',
  counts: 'steps',
  entry: {
    policy: 'CnnPolicy',
    n_timesteps: ENDLESS_STEPS,
    env_wrapper: ['stable_baselines3.common.atari_wrappers.AtariWrapper'],
    frame_stack: 4,
    n_envs: availableParallelism(),
    n_steps: 128,
    n_epochs: 4,
    batch_size: 256,
    learning_rate: 2.5e-4,
    clip_range: 0.1,
    ent_coef: 0.01,
  },
}

const SAC: Training = {
  algo: 'sac',
  env: 'Pendulum-v1',
  counts: 'updates',
  entry: {
    policy: 'MlpPolicy',
    n_timesteps: ENDLESS_STEPS,
    n_envs: 1,
    batch_size: 256,
    train_freq: 1,
    gradient_steps: 1,
    learning_starts: 256,
    policy_kwargs: { net_arch: { pi: [256, 256], qf: [512, 512, 512, 512] } },
  },
}

export const TASKS: Readonly<Record<string, Task>> = {
  nature: updates({
    input: [84, 84, 4],
    convolutions: [
      { filters: 32, kernel: 8, stride: 4 },
      { filters: 64, kernel: 4, stride: 2 },
      { filters: 64, kernel: 3, stride: 1 },
    ],
    layers: [512],
    batch: 256,
  }),
  dense: updates({ input: [24], convolutions: [], layers: [512, 512, 512, 512], batch: 512 }),
  pong: training(PONG, { defaults: (options) => ours(PONG, [], options) }),
  sac: training(SAC),
}

function updates(network: Pick<UpdateWork, 'input' | 'convolutions' | 'layers' | 'batch'>): Task {
  const work: UpdateWork = { ...network, outputs: 7, minibatches: 4, seconds: UPDATE_SECONDS }
  const script = join(import.meta.dirname, 'updates.ts')
  const on = (engine: string) => eventsOf([process.execPath, ...process.execArgv, script, engine, JSON.stringify(work)], work.seconds)
  const timed = (events: readonly Event[]): Measurement => ({
    figures: { milliseconds: events.find(({ event }) => event === 'timed')!.milliseconds },
    notes: notesOf(events),
  })
  return {
    figure: { name: 'milliseconds', better: 'lower' },
    measures: {
      rival: (options) => rival('updates.py', work, options).then(timed),
      cpu: () => on('wasm').then(timed),
      gpu: ({ engine }) => on(engine).then(timed),
    },
  }
}

function training(task: Training, more: Task['measures'] = {}): Task {
  const byEntry = (flags: readonly string[], options: Options) => {
    const file = join(scratchFolder(), 'entry.yml')
    writeFileSync(file, JSON.stringify(task.entry))
    return ours(task, ['--config', file, ...flags], options)
  }
  return {
    figure: { name: `${task.counts}PerSecond`, better: 'higher' },
    measures: {
      rival: async (options) => trained(task, await rival('train.py', { ...task, seconds: options.seconds }, options)),
      cpu: (options) => byEntry(['--device', 'cpu'], options),
      gpu: (options) => byEntry(['--engine', options.engine], options),
      ...more,
    },
  }
}

function rival(script: string, work: { readonly seconds: number }, { python, engine, seed }: Options): Promise<Event[]> {
  const given = JSON.stringify({ ...work, seed, onGpu: engine === 'webgpu' })
  return eventsOf([python, join(import.meta.dirname, script), given], work.seconds)
}

async function ours(task: Training, flags: readonly string[], { seconds, seed, set, python }: Options): Promise<Measurement> {
  const run = `--env gym:${task.env} --algo ${task.algo} --seed ${seed} --until minutes=${seconds / 60} --eval-every 0 --no-http --json`
  const words = [...run.split(' '), '--data-dir', scratchFolder(), ...flags, ...set.map((pair) => `--set=${pair}`)]
  return trained(
    task,
    await eventsOf([process.execPath, LAUNCHER, 'start', ...words], seconds, { ...process.env, GRAPEVINE_PYTHON: python }),
  )
}

function trained({ counts }: Training, events: readonly Event[]): Measurement {
  const stats = events.filter(({ event }) => event === 'stats')
  const reported = new Set(stats.map((each) => each[counts]))
  if (reported.size < LEAST_REPORTS) throw new Error(`It reported only ${[...reported].join(', ')} ${counts}; give more --seconds.`)
  const last = stats.at(-1)!
  // Reports go on while a run saves and stops, so those after the first with the final count are left out.
  const training = stats.slice(0, stats.findIndex((each) => each[counts] === last[counts]) + 1)
  const rate = steadyRate([training.map((each) => [each.atSeconds, each[counts]])])
  return { figures: { [`${counts}PerSecond`]: rate, steps: last.steps, returnMean: last.returnMean ?? Number.NaN }, notes: notesOf(events) }
}

function notesOf(events: readonly Event[]): string[] {
  return events.flatMap(({ machine, message }) => (machine === undefined ? (message ?? []) : `Machine: ${machine.summary}.`))
}
