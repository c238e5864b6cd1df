/**
 * Fits PPO's general preset, which serves environments without a tuned one, to an environment's spaces and a run's budget of steps. Pure,
 * and blind to the environment's name. The numbers were chosen on the development tasks of `npm run bench -- suite`.
 */

import type { BoxSpace, Space } from '../../envs/types.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import { pow } from '../../util/maths.ts'
import type { Preset } from '../algorithms/definition.ts'
import { MAX_ROLLOUT_BYTES } from '../limits.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import { hasPicture } from '../networks/pictures.ts'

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

/**
 * A rollout's steps divided by the square root of the budget, so that a longer run gets both more iterations and less noise in each.
 * Convolutional networks need more updates.
 */
const ROLLOUT_PER_ROOT = { dense: 1.6, convolutional: 0.8 }
const ROLLOUT_STEPS = { least: 128, most: 16_384 }
/** The fewest steps per environment in a rollout. With fewer, advantages are mostly the critic's guess. */
const LEAST_STRETCH = 16
const MINIBATCHES = 2
const LEAST_BATCH = 64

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
export function fittedPreset(preset: Preset, situation: Situation): Preset {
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
  return {
    ...preset,
    hyperparameters: { ...usual, ...sizes(usual, situation), ...Object.fromEntries(unadapted) },
    network: { ...layers(preset.network, situation), logStd: FIRST_LOG_STD[actions] ?? FIRST_LOG_STD.at(-1)! },
  }
}

/** The size of a rollout over all environments, as a power of two. */
export function rolloutSteps(budget: number, isConvolutional: boolean): number {
  const wanted = ROLLOUT_PER_ROOT[isConvolutional ? 'convolutional' : 'dense'] * Math.sqrt(budget)
  return Math.min(ROLLOUT_STEPS.most, Math.max(ROLLOUT_STEPS.least, nearestPowerOfTwo(wanted)))
}

/** Overrides for grid and image observations. The preset itself is for vectors. */
function byObservation({ observationSpace: space, isFlags }: Situation): Values {
  const { parts = [], high } = space
  const isGrid = isFlags && parts.every((part) => part.kind !== 'picture' || part.isGrid)
  if (!hasPicture(space)) return {}
  return isGrid && high.length <= GRID_VALUES ? GRID : IMAGE
}

function sizes(usual: Values, { observationSpace, agents, budget, given }: Situation): Values {
  const rows = agents * Number(given.environments ?? usual.environments)
  const wanted = Math.max(LEAST_STRETCH, Math.round(rolloutSteps(budget, hasPicture(observationSpace)) / rows))
  const rolloutLength = Math.max(1, Math.min(wanted, Math.floor(MAX_ROLLOUT_BYTES / observationSpace.low.byteLength / rows)))
  // A learning rate below the usual one needs proportionally more updates, and so smaller minibatches.
  const slower = nearestPowerOfTwo(Number(usual.learningRate) / Number(given.learningRate ?? usual.learningRate))
  const steps = Math.min(ROLLOUT_STEPS.most, rows * Math.min(rolloutLength, Number(given.rolloutLength ?? rolloutLength)))
  return { rolloutLength, batchSize: Math.max(LEAST_BATCH, Math.ceil(steps / MINIBATCHES / slower)) }
}

function layers(plan: NetworkPlan, { observationSpace, budget }: Situation): NetworkPlan {
  // The dense layer behind the convolutions serves both heads, unless other parts of the observation join it there.
  if (hasPicture(observationSpace)) return (observationSpace.parts?.length ?? 1) > 1 ? plan : { ...plan, head: [] }
  const times = budget < WIDE_FROM.budget || observationSpace.low.length < WIDE_FROM.values ? 1 : 2
  const head = plan.head.map((layer) => (layer.kind === 'dense' ? { ...layer, units: times * layer.units } : layer))
  return { ...plan, head }
}

/** The nearest power of two on a logarithmic scale, and at least 1. */
function nearestPowerOfTwo(value: number): number {
  let power = 1
  while (power * Math.SQRT2 < value) power *= 2
  return power
}

function rounded(value: number): number {
  return Number(value.toPrecision(2))
}
