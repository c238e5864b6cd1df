/** The work that Grapevine and JAX are compared on. Cases a to d state all their settings, so that no preset or default changes them. */
import { makeEnv, registerEnv } from '../../../src/envs/registry.ts'
import type { NetworkPlan } from '../../../src/learn/networks/networks.ts'
import { preset, presetNetwork } from '../../../src/learn/presets.ts'
import { planTask } from '../../../src/learn/task-plan.ts'
import type { HyperValue, LearnerSettings } from '../../../src/ports/learner-settings.ts'
import type { LayerSpec } from '../../../src/ports/model.ts'

export interface Case {
  readonly title: string
  readonly algorithm: 'sac' | 'ppo'
  readonly environment: string
  readonly options?: Readonly<Record<string, unknown>>
  /** Environment steps that are timed. SAC takes `learningStarts` more before them, without updates. */
  readonly steps: number
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  readonly network: NetworkPlan
  /** In place of `network` and no wrappers. rejax then normalises observations and rewards as well, but it has no layer norms. */
  readonly planned?: Pick<LearnerSettings, 'network' | 'wrappers'>
}

/** Share of a case's steps that our side makes before it is timed, while V8 compiles. */
const WARM_UP_SHARE = 0.1

const dense = (units: number): LayerSpec => ({ kind: 'dense', units, activation: 'relu' })

const ADAM = { learningRate: 1e-3, finalLearningRate: 1e-3, optimiserDecay: 0.999, optimiserEpsilon: 1e-8 }

const SAC = {
  ...{ ...ADAM, maxGradientNorm: null, environments: 1, rolloutLength: 1, updatesPerStep: 1, actorPeriod: 1 },
  ...{ replayCapacity: 10_000, gamma: 0.99, targetShare: 0.005, targetEntropy: null },
}

const PLAIN_CRITICS = { batchNorm: false, logTemperature: 0 }

const PPO = {
  ...{ ...ADAM, maxGradientNorm: 0.5, batchSize: 256, clipRange: 0.2, finalClipRange: 0.2, valueClipRange: null },
  ...{ valueCoefficient: 0.5, normaliseAdvantages: 'always', targetKl: null },
}

/** What PPO gets on an environment without a preset. */
function defaultPpo(environment: string, steps: number): Case {
  const id = `Renamed${environment}`
  registerEnv(id, () => makeEnv(environment))
  const task = { algorithm: 'ppo', environment: id, environmentOptions: {}, given: [], horizonSteps: steps }
  const { hyperparameters, network, wrappers } = planTask({ ...task, hyperparameters: preset('ppo', id).hyperparameters })
  const head = network.heads[0]!.layers.filter(({ kind }) => kind === 'dense')
  const work = { environment, steps, hyperparameters, network: { torso: [], head }, planned: { network, wrappers } }
  return { title: `PPO, ${environment}, the defaults`, algorithm: 'ppo', ...work }
}

export const CASES: Readonly<Record<string, Case>> = {
  default: defaultPpo('Pendulum-v1', 303_104),
  a: {
    title: 'SAC, Pendulum, 2 x 64, batch 100',
    algorithm: 'sac',
    environment: 'Pendulum-v1',
    steps: 9_900,
    hyperparameters: { ...SAC, batchSize: 100, learningStarts: 100 },
    network: { torso: [dense(64), dense(64)], head: [], critics: PLAIN_CRITICS },
  },
  b: {
    title: 'SAC, Pendulum, 2 x 256, batch 256',
    algorithm: 'sac',
    environment: 'Pendulum-v1',
    steps: 2_000,
    hyperparameters: { ...SAC, batchSize: 256, learningStarts: 256 },
    network: { torso: [dense(256), dense(256)], head: [], critics: PLAIN_CRITICS },
  },
  c: {
    title: 'PPO, Pendulum, 2 x 64, 4 x 1,024 steps, batch 256, 2 epochs',
    algorithm: 'ppo',
    environment: 'Pendulum-v1',
    steps: 303_104,
    hyperparameters: {
      ...{ ...PPO, environments: 4, rolloutLength: 1024, epochs: 2, gamma: 0.9, lambda: 0.95, entropyCoefficient: 0 },
      // rejax always clips values, and halves their squared error.
      ...{ valueClipRange: 0.2, valueCoefficient: 0.25 },
    },
    network: { torso: [], head: [dense(64), dense(64)] },
  },
  d: {
    title: 'PPO, MinAtar Breakout, 64 x 32 steps, batch 256, 4 epochs',
    algorithm: 'ppo',
    environment: 'MinAtar/Breakout-v0',
    // gymnax has no sticky actions.
    options: { stickyProbability: 0 },
    steps: 102_400,
    hyperparameters: {
      ...{ ...PPO, environments: 64, rolloutLength: 32, epochs: 4, gamma: 0.99, lambda: 0.8, entropyCoefficient: 0.01 },
      ...{ learningRate: 8e-3, finalLearningRate: 2e-5, optimiserEpsilon: 1e-5 },
    },
    network: {
      torso: [{ kind: 'conv', filters: 16, kernel: 3, stride: 1, activation: 'relu' }, dense(128), { kind: 'layerNorm' }],
      head: [],
    },
  },
}

/** With `steps`, rounded up to whole rollouts. */
export function withSteps(work: Case, steps: number): Case {
  const rollout = Number(work.hyperparameters.environments) * Number(work.hyperparameters.rolloutLength)
  return { ...work, steps: rollout * Math.ceil(steps / rollout) }
}

/** Our side of a case. Its policy is evaluated as it was after the steps that JAX takes, which has no warm-up. */
export function planOf(work: Case, seed: number) {
  const { algorithm, environment, options = {}, hyperparameters, network, steps } = work
  const before = Number(hyperparameters.learningStarts ?? 0)
  const settings: LearnerSettings = {
    modules: [],
    environment: { id: environment, options },
    wrappers: [],
    algorithm: { id: algorithm, hyperparameters, horizonSteps: before + steps },
    network: presetNetwork(algorithm, network, environment, options),
    ...work.planned,
    weightsSeed: seed,
    actorSeed: 1000 * seed,
    engine: 'wasm',
    deterministic: false,
    threads: 1,
    actors: 0,
    threshold: null,
    untilSteps: null,
  }
  return { settings, from: before + withSteps(work, WARM_UP_SHARE * steps).steps, evaluateAt: before + steps }
}
