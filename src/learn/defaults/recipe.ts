/**
 * Fits PPO's general preset, which serves environments without a tuned preset, to an environment's spaces and a run's step budget. These
 * functions are pure, and never read the environment's name. `npm run bench -- ablation` measures how much each rule helps.
 */

import { choicesOf } from '../../envs/contract/spaces.ts'
import { isCamera } from '../../envs/contract/spans.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import type { HyperValue, Sizing } from '../../ports/learner-settings.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { log, pow } from '../../util/maths.ts'
import type { Preset } from '../algorithms/definition.ts'
import { storesFrames } from '../collect/observation-rows.ts'
import { MAX_ROLLOUT_BYTES } from '../limits.ts'
import type { NetworkPlan } from '../networks/networks.ts'
import { hasPicture } from '../networks/pictures.ts'
import { hasTables, isTable, numbersOfRow } from '../networks/tables.ts'
import { fragmentInMemory, LEAST_CAMERA_ROLLOUT, MOST_STEPS, ROLLOUT_PER_ROOT, sizesByRule } from '../sizes/sizes.ts'

type Values = Readonly<Record<string, HyperValue>>

export interface Situation {
  /** The observation space after the wrappers, as the network sees it. */
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  /** True if no raw observation value can exceed 1. */
  readonly isFlags: boolean
  /** Whether observations are normalised. */
  readonly isNormalised: boolean
  /** The memory of one observation in a store of frames. */
  readonly storedBytes: number
  readonly policyLag: number
  /** Whether the run starts from a trained or cloned policy. */
  readonly isPretrained?: boolean
  /** The number of agents in each environment, each of which has a row in the vector environment. */
  readonly agents: number
  /** Steps over which the schedules run. */
  readonly budget: number
  /** The hyperparameters that the user gave. */
  readonly given: Values
  /** The names of the hyperparameters that a search varies. */
  readonly searched: readonly string[]
}

/** The number of minibatches per rollout. A few large updates take less time than many small ones, on a CPU and over a network. */
const MINIBATCHES = 2
/**
 * With a camera beside readings, a minibatch has at least this many samples. With 64, a useless camera costs over a tenth of the readings'
 * gain. A camera alone learns equally well with both sizes.
 */
const LEAST_FUSED_MINIBATCH = 128
/**
 * The largest `batchSize` that these defaults write into a run's manifest. Whether a larger minibatch fits into memory depends on the
 * neural network.
 */
const MOST_STATED_BATCH = 8_192

/**
 * The initial standard deviation of each continuous action is `inAll` divided by the number of actions, kept between `least` and `most`,
 * because the noise of many actions adds up. With a larger one, most samples are clipped at the bounds, where the standard deviation gets
 * little gradient. If each row of a table observation has its own actions, only the actions of one row are counted.
 */
const FIRST_STD = { inAll: 2, least: 0.25, most: 0.8 }

/**
 * `noiseCorrelation` starts at `correlation` divided by the number of continuous actions. Correlated noise biases the gradient, so it fades
 * out over this `share` of the budget, but over at most `mostSteps` steps.
 */
const CORRELATED_START = { correlation: 0.5, share: 0.15, mostSteps: 100_000 }

/**
 * The weight of a discrete policy's log-barrier (maths/barrier.ts) falls over this `share` of the budget, but over at most `mostSteps`
 * steps.
 */
const EXPLORATION = { share: 0.5, mostSteps: 100_000 }

/** The smallest share of the budget over which the log-barrier's weight falls. It applies to actions with few options. */
const LEAST_BARRIER_SHARE = 0.25

/** The upper limit of `gammaWarmupSteps`. Below this limit, the warm-up lasts for the whole budget. */
const MOST_WARMUP_STEPS = 200_000

/**
 * The log-barrier's initial weight is `each` times the number of discrete actions, capped at `most`. A larger weight slows learning on
 * tasks that need precise timing.
 */
const LOG_BARRIER = { each: 0.015, most: 0.1 }

/**
 * The KL divergences of independent action dimensions add up, so the KL target (`adaptiveKl`) is `ofOne` times their number to this
 * `power`. With only discrete actions it is at least the preset's target, because a slower policy has not yet learned when a risky action
 * is safe by the time that its log-barrier fades. Continuous actions gained nothing from that higher target.
 */
const KL_TARGET = { ofOne: 0.016, power: 0.6 }

/** GAE's lambda may fall to this value while the rollouts show that rewards follow their actions at once (algorithms/ppo/immediacy.ts). */
const LEAST_LAMBDA = 0.7

/**
 * A grid of at most this many values is learned like a vector, unless all of them are flags (0 or 1). Flags, most of which are 0, tolerate a
 * higher learning rate, and games on such grids need more entropy. A larger grid is learned like a camera's image.
 */
const GRID_VALUES = 2_500
const GRID = {
  learningRate: 0.0064,
  finalLearningRate: 0.000064,
  lambda: 0.8,
  entropyCoefficient: 0.03,
  adaptiveKl: null,
  optimiserMomentum: 0.9,
}
const IMAGE = { learningRate: 0.001, finalLearningRate: 0.0001, adaptiveKl: null, maxGradientNorm: 0.5, optimiserMomentum: 0.9 }

/**
 * Policy and critic share the layers for a table's rows, and a grid's convolutions. At the usual `valueCoefficient`, the critic's gradient
 * would dominate what those layers learn.
 */
const SHARED_LAYERS = { valueCoefficient: 0.05 }

/**
 * The exploration bonus for the first visit of an observation in an episode. It needs observations that can repeat exactly, which
 * normalised ones do not, because the normaliser's statistics keep changing.
 */
const NOVELTY_BONUS = 0.15

/**
 * A table observation can also feed a dense layer as a flat vector, its "flat copy" (docs/networks.md). These factors keep that layer's
 * noise from drowning the signal of the layers that the rows share. `linedUp` applies if each row has its own actions. `pooled` applies if
 * the rows are only pooled, which gives a weaker signal.
 */
const FLAT_COPY_SCALE = { pooled: 0.03, linedUp: 0.3 }

/** The hyperparameters whose fitted values follow the budget or other settings, and are fitted again when those change. */
export const FITTED_NAMES: readonly string[] = [
  ...['rolloutLength', 'batchSize', 'policyLag', 'adaptiveKl', 'logStdRate', 'noiseCorrelation', 'noiseFadeSteps', 'explorationSteps'],
  ...['logBarrier', 'noveltyBonus', 'criticWarmupSteps', 'adaptiveLambda', 'leastLambda', 'gammaWarmupSteps', 'flatCopyScale'],
  'optimiserMomentum',
]

/** For each hyperparameter that can be adapted, the setting that turns its adaptation off when the user chooses or searches its value. */
const ADAPTED_BY = {
  learningRate: { adaptiveKl: null },
  entropyCoefficient: { explorationSteps: 0, logBarrier: 0 },
  noiseCorrelation: { noiseFadeSteps: null },
  gamma: { gammaWarmupSteps: 0 },
  lambda: { adaptiveLambda: false, leastLambda: null },
}

/** Fits `preset` to the `situation`. The returned hyperparameters take the user's given ones into account, but do not include them. */
export function fittedPreset(preset: Preset, situation: Situation): Preset & { readonly sizing: Sizing } {
  const { actionSpace, given, searched } = situation
  const actions = actionSpace.kind === 'discrete' ? 0 : actionSpace.low.length
  const ofPictures = pictureValues(situation)
  const hasBarrier = situation.isNormalised || ofPictures === null
  const components = actionSpace.kind === 'composite' ? actionSpace.choices.length : 0
  const leastKl = actions > 0 ? 0 : Number(preset.hyperparameters.adaptiveKl)
  const usual: Values = {
    ...preset.hyperparameters,
    policyLag: situation.policyLag,
    gammaWarmupSteps: situation.isPretrained ? 0 : Math.min(MOST_WARMUP_STEPS, situation.budget),
    ...((actions > 0 || hasBarrier) && exploration(actions, situation)),
    adaptiveKl: rounded(Math.max(leastKl, KL_TARGET.ofOne * pow(Math.max(1, actions + components), KL_TARGET.power))),
    ...(!situation.isNormalised && actionSpace.kind === 'discrete' && { noveltyBonus: NOVELTY_BONUS }),
    ...(ofPictures ?? { leastLambda: LEAST_LAMBDA, ...(sharesLayers(situation.observationSpace) && SHARED_LAYERS) }),
    // Only images and grids of flags have an entropy bonus, since the log-barrier explores elsewhere. It would increase the standard
    // deviation of continuous actions without bound.
    ...((actionSpace.kind === 'box' || ofPictures === null) && { entropyCoefficient: 0 }),
  }
  const isChosen = (name: string) => searched.includes(name) || (name in given && given[name] !== usual[name])
  const unadapted = Object.entries(ADAPTED_BY).flatMap(([name, off]) => (isChosen(name) ? Object.entries(off) : []))
  const sizing = sizingOf(situation)
  return {
    ...preset,
    sizing,
    hyperparameters: { ...usual, ...statedSizes(sizing, usual, situation), ...Object.fromEntries(unadapted) },
    network: {
      ...layers(preset.network, situation),
      logStd: firstLogStd(numbersOfRow(situation.observationSpace, actionSpace) ?? actions),
    },
  }
}

/** Adds to the `fitted` hyperparameters the one that follows from the finished network, unless the user has `given` it. */
export function fittedToNetwork(fitted: Values, network: NetworkSpec, given: readonly string[] = []): Values {
  if (!hasTables(network) || given.includes('flatCopyScale')) return fitted
  return { ...fitted, flatCopyScale: FLAT_COPY_SCALE[network.heads.some(({ rows }) => rows !== undefined) ? 'linedUp' : 'pooled'] }
}

/** The default hyperparameters for exploration. `actions` is the number of continuous action dimensions. */
function exploration(actions: number, { actionSpace, budget, isNormalised }: Situation): Values {
  const stepsOf = ({ share, mostSteps }: typeof EXPLORATION): number => Math.min(mostSteps, Math.ceil(share * budget))
  if (actions > 0)
    return { noiseCorrelation: rounded(CORRELATED_START.correlation / actions), noiseFadeSteps: stepsOf(CORRELATED_START), logStdRate: 1 }
  // A smaller initial weight falls at the same rate, so its schedule is shorter. Without a normaliser, a network needs longer to tell
  // observations apart, and so gets the whole schedule.
  const logBarrier = firstBarrier(actionSpace)
  const share = Math.max(LEAST_BARRIER_SHARE, EXPLORATION.share * (isNormalised ? logBarrier / LOG_BARRIER.most : 1))
  return { logBarrier, explorationSteps: stepsOf({ ...EXPLORATION, share }) }
}

function firstBarrier(space: Space): number {
  const choices = space.kind === 'composite' ? Math.max(...space.choices) : choicesOf(space)
  return rounded(Math.min(LOG_BARRIER.most, LOG_BARRIER.each * choices))
}

function firstLogStd(actions: number): number {
  return rounded(log(Math.min(FIRST_STD.most, Math.max(FIRST_STD.least, FIRST_STD.inAll / actions))))
}

/** The hyperparameters for an image or a grid of flags, or null if the observation is learned like a vector. */
function pictureValues({ observationSpace: space, isFlags }: Situation): Values | null {
  if (!hasPicture(space)) return null
  const { parts = [], high } = space
  const isSmallGrid = high.length <= GRID_VALUES && !parts.some(isCamera)
  if (!isSmallGrid) return IMAGE
  return isFlags ? GRID : null
}

function sharesLayers(space: BoxSpace): boolean {
  return hasPicture(space) || space.parts?.some(isTable) === true
}

function sizingOf({ observationSpace, given }: Situation): Sizing {
  const { parts = [] } = observationSpace
  const hasReadings = parts.some(({ kind, isAction }) => kind !== 'picture' && !isAction)
  return {
    rule: 'root',
    perRoot: ROLLOUT_PER_ROOT[hasPicture(observationSpace) ? 'convolutional' : 'dense'],
    minibatches: MINIBATCHES,
    ...(parts.some(isCamera) && { leastRollout: LEAST_CAMERA_ROLLOUT, ...(hasReadings && { leastMinibatch: LEAST_FUSED_MINIBATCH }) }),
    given: (['environments', 'batchSize'] as const).filter((name) => name in given),
  }
}

/** The `rolloutLength` and `batchSize` that are written into the run's manifest. */
function statedSizes(sizing: Sizing, usual: Values, { observationSpace, storedBytes, agents, budget, given }: Situation): Values {
  const rows = agents * Number(given.environments ?? usual.environments)
  const floatBytes = observationSpace.low.byteLength
  const keptBytes = storesFrames(observationSpace) ? storedBytes : floatBytes
  const most = {
    fragment: Math.min(fragmentInMemory(keptBytes, rows), Number(given.rolloutLength ?? MOST_STEPS)),
    // The network reads a minibatch as floats, however the rollout keeps it.
    minibatch: Math.min(MOST_STATED_BATCH, Math.ceil(MAX_ROLLOUT_BYTES / MINIBATCHES / floatBytes)),
  }
  const { fragment, minibatch } = sizesByRule({ ...sizing, most }, rows, budget)
  return { rolloutLength: fragment, batchSize: minibatch }
}

/**
 * For a single image, policy and value share the dense layer after the convolutions, and get no hidden layers of their own. If the
 * observation has other parts too, the plan is unchanged.
 */
function layers(plan: NetworkPlan, { observationSpace: space }: Situation): NetworkPlan {
  return hasPicture(space) && (space.parts?.filter(({ isAction }) => !isAction).length ?? 1) === 1 ? { ...plan, head: [] } : plan
}

function rounded(value: number): number {
  return Number(value.toPrecision(2))
}
