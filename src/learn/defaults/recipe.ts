/**
 * Fits PPO's general preset, which serves environments without a tuned one, to an environment's spaces and a run's budget of steps. Pure,
 * and blind to the environment's name. The numbers were chosen on the development tasks of `npm run bench -- suite`.
 */

import type { BoxSpace, Space } from '../../envs/types.ts'
import type { HyperValue, Sizing } from '../../ports/learner-settings.ts'
import { pow } from '../../util/maths.ts'
import type { Preset } from '../algorithms/definition.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import { hasPicture } from '../networks/pictures.ts'
import { fragmentInMemory, MOST_STEPS, nearestPowerOfTwo, ROLLOUT_PER_ROOT, sizesByRule } from '../sizes/sizes.ts'

type Values = Readonly<Record<string, HyperValue>>

export interface Situation {
  /** The observation space after the wrappers, as the network sees it. */
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** True if no raw observation value can exceed 1. */
  readonly isFlags: boolean
  /** Whether value targets are normalised by PopArt. `isNormalised` says whether observations are normalised. */
  readonly hasPopArt: boolean
  readonly isNormalised: boolean
  readonly policyLag: number
  /** The rows per environment. */
  readonly agents: number
  /** Steps over which the schedules run. */
  readonly budget: number
  /** The hyperparameters that the user gave. */
  readonly given: Values
  /** The names of the hyperparameters that a search varies. */
  readonly searched: readonly string[]
}

/** The minibatches of a rollout at the usual learning rate. Few, large updates are fast on a CPU and over a network. */
const MINIBATCHES = 2
/** The largest minibatch that a manifest states, in samples. Whether a larger one fits into memory depends on the network. */
const MOST_STATED_BATCH = 8_192

/**
 * The initial log standard deviation, indexed by the number of continuous actions. The noise of many actions adds up, so each starts with
 * less; a few actions need more noise to explore.
 */
const FIRST_LOG_STD = [0, 0.4, 0, -0.2, -0.4, -0.8, -1.2, -1.4, -1.6]

/**
 * PPO keeps the policy's entropy above a falling floor (`explorationSteps`) for this share of the budget, but at most `mostSteps` steps.
 */
const EXPLORATION = { share: 0.5, mostSteps: 100_000 }

/** Dense layers are twice as wide if the budget and the observation's size both reach these values. */
const WIDE_FROM = { budget: 5_000_000, values: 16 }

/**
 * PPO raises GAE's lambda above its configured value while the rollouts show that actions have delayed effects. This lower value is
 * configured for games on grids, and for environments with so many continuous actions that their noise adds up over a long trace. Other
 * environments keep the preset's higher value, because a delayed effect can be too weak to show in the rollouts and still decide which
 * policy is best.
 */
const SHORT_LAMBDA = 0.8
const MANY_ACTIONS = 6

/**
 * A grid of at most this many flags (0 or 1), most of which are 0, tolerates a higher learning rate than an image or a grid of integer
 * codes. Games on such grids need more entropy.
 */
const GRID_VALUES = 2_500
const GRID = {
  learningRate: 0.0064,
  finalLearningRate: 0.000064,
  lambda: SHORT_LAMBDA,
  entropyCoefficient: 0.03,
  adaptiveKl: null,
  optimiserMomentum: 0.9,
}
const IMAGE = { learningRate: 0.001, finalLearningRate: 0.0001, adaptiveKl: null, maxGradientNorm: 0.5, optimiserMomentum: 0.9 }

/**
 * The gamma used while all episodes are equally long. The mean reward is then subtracted from each reward, so a discount near 1 adds little
 * variance.
 */
const FIXED_LENGTH_GAMMA = 0.9999

/**
 * The exploration bonus for the first visit of an observation in an episode. It needs observations that can repeat exactly, which
 * normalised ones do not, because the normaliser's statistics keep changing.
 */
const NOVELTY_BONUS = 0.15

/** For each hyperparameter that can be adapted, the setting that turns its adaptation off when the user chooses or searches its value. */
const ADAPTED_BY = {
  learningRate: { adaptiveKl: null },
  entropyCoefficient: { explorationSteps: 0 },
  gamma: { endlessGamma: null },
  lambda: { adaptiveLambda: false },
}

/** The returned hyperparameters are fitted to the user's given ones, but do not include them. */
export function fittedPreset(preset: Preset, situation: Situation): Preset & { readonly sizing: Sizing } {
  const { actionSpace, budget, given, searched } = situation
  const actions = actionSpace.kind === 'discrete' ? 0 : actionSpace.low.length
  const usual: Values = {
    ...preset.hyperparameters,
    policyLag: situation.policyLag,
    explorationSteps: Math.min(EXPLORATION.mostSteps, Math.ceil(EXPLORATION.share * budget)),
    // The KL divergences of independent action dimensions add up, so the target grows with their number.
    adaptiveKl: rounded(Number(preset.hyperparameters.adaptiveKl) * pow(Math.max(1, actions), 0.6)),
    ...(situation.hasPopArt && { endlessGamma: FIXED_LENGTH_GAMMA }),
    ...(!situation.isNormalised && actionSpace.kind === 'discrete' && { noveltyBonus: NOVELTY_BONUS }),
    ...(actions >= MANY_ACTIONS && { lambda: SHORT_LAMBDA }),
    ...byObservation(situation),
    // An entropy bonus would increase the standard deviation of continuous actions without bound.
    ...(actionSpace.kind === 'box' && { entropyCoefficient: 0 }),
  }
  const isChosen = (name: string) => searched.includes(name) || (name in given && given[name] !== usual[name])
  const unadapted = Object.entries(ADAPTED_BY).flatMap(([name, off]) => (isChosen(name) ? Object.entries(off) : []))
  const sizing = sizingOf(usual, situation)
  return {
    ...preset,
    sizing,
    hyperparameters: { ...usual, ...statedSizes(sizing, usual, situation), ...Object.fromEntries(unadapted) },
    network: { ...layers(preset.network, situation), logStd: FIRST_LOG_STD[actions] ?? FIRST_LOG_STD.at(-1)! },
  }
}

/** Overrides for grid and image observations. The preset itself is for vectors. */
function byObservation({ observationSpace: space, isFlags }: Situation): Values {
  const { parts = [], high } = space
  const isGrid = isFlags && parts.every((part) => part.kind !== 'picture' || part.isGrid)
  if (!hasPicture(space)) return {}
  return isGrid && high.length <= GRID_VALUES ? GRID : IMAGE
}

function sizingOf(usual: Values, { observationSpace, given }: Situation): Sizing {
  // A learning rate below the usual one needs proportionally more updates, and so smaller minibatches.
  const slower = Math.min(MOST_STEPS, Number(usual.learningRate) / Number(given.learningRate ?? usual.learningRate))
  return {
    rule: 'root',
    perRoot: ROLLOUT_PER_ROOT[hasPicture(observationSpace) ? 'convolutional' : 'dense'],
    minibatches: MINIBATCHES * nearestPowerOfTwo(slower),
    given: (['environments', 'batchSize'] as const).filter((name) => name in given),
  }
}

/** The sizes for the manifest. */
function statedSizes(sizing: Sizing, usual: Values, { observationSpace, agents, budget, given }: Situation): Values {
  const rows = agents * Number(given.environments ?? usual.environments)
  const longest = Math.min(fragmentInMemory(observationSpace.low.byteLength, rows), Number(given.rolloutLength ?? MOST_STEPS))
  const { fragment, minibatch } = sizesByRule({ ...sizing, most: { fragment: longest, minibatch: MOST_STATED_BATCH } }, rows, budget)
  return { rolloutLength: fragment, batchSize: minibatch }
}

function layers(plan: NetworkPlan, { observationSpace, budget }: Situation): NetworkPlan {
  // The dense layer behind the convolutions serves both heads, unless other parts of the observation join it there.
  if (hasPicture(observationSpace)) return (observationSpace.parts?.length ?? 1) > 1 ? plan : { ...plan, head: [] }
  const times = budget < WIDE_FROM.budget || observationSpace.low.length < WIDE_FROM.values ? 1 : 2
  const head = plan.head.map((layer) => (layer.kind === 'dense' ? { ...layer, units: times * layer.units } : layer))
  return { ...plan, head }
}

function rounded(value: number): number {
  return Number(value.toPrecision(2))
}
