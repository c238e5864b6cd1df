/** Made by `node scripts/flags.ts` from the names that `train` accepts; a test compares. */

type Value = number | boolean | string | null | object

/** The hyperparameters of all algorithms, by Grapevine's, Stable-Baselines3's and CleanRL's names in camel case (docs/hyperparameters.md). */
export interface Hyperparameters {
  /** The number of its last actions that the policy sees, for an environment whose actions take effect late. */
  readonly actionHistory?: number
  readonly actionNoise?: Value
  /** The activation function. */
  readonly activation?: 'tanh' | 'relu' | 'silu'
  readonly activationFn?: Value
  /** Updates of the critics for each one of the actor. */
  readonly actorPeriod?: number
  /** The policy's learning rate is lowered to keep an iteration's approximate KL divergence at this, which falls with the schedule; null: never. */
  readonly adaptiveKl?: number | null
  /** The lambda in use moves between the given one and 0.99, and rises while actions have later effects that the critic does not foresee. */
  readonly adaptiveLambda?: boolean
  readonly addEnvironments?: Value
  readonly alpha?: Value
  readonly annealLr?: Value
  readonly autotune?: Value
  readonly averageGradients?: Value
  /** Transitions per update. */
  readonly batchSize?: number
  /** Size of the replay buffer. */
  readonly bufferSize?: number
  readonly byteObservations?: Value
  /** Move the last layer's bias to the level of the Q values, so that the weights learn only their differences. */
  readonly centreValues?: boolean
  /** The time between checkpoints. */
  readonly checkpointSeconds?: number
  /** Epsilon of the clipped surrogate at the start of its linear schedule. */
  readonly clipCoef?: number
  /** Epsilon of the clipped surrogate at the start of its linear schedule. */
  readonly clipRange?: number
  /** Clip range of the value function; null: no clipping. */
  readonly clipRangeVf?: number | null
  readonly clipVloss?: Value
  readonly consensusTarget?: Value
  readonly convolutions?: Value
  /** The widths of the critic's hidden layers. */
  readonly criticLayers?: readonly number[] | string
  /** The keys of a Dict or Tuple observation that only the critics read. */
  readonly criticOnly?: readonly (string | number)[] | string
  /** Steps in which only the critic learns; the policy's learning rate then rises over as many. Set by demonstrations. */
  readonly criticWarmupSteps?: number
  /** Share of each batch that is demonstrations, on the peer that has them; 0.25 with demonstrations. */
  readonly demonstrationShare?: number
  /** Epsilon from the end of that schedule on; null: 0.05. */
  readonly endE?: number | null
  /** Replaces gamma while episodes have ended only by their time limit or at a fixed last step; null: never. */
  readonly endlessGamma?: number | null
  /** The same for lambda. */
  readonly endlessLambda?: number | null
  /** Weight of the entropy bonus. */
  readonly entCoef?: number | string
  /** Weight of the entropy bonus. */
  readonly entropyCoefficient?: number
  /** See targetEntropy. */
  readonly entropyPerAction?: number
  readonly envWrapper?: Value
  /** Parallel environments. */
  readonly environments?: number
  /** Passes over each rollout. */
  readonly epochs?: number
  /** Epsilon of the environment that explores most. */
  readonly epsilonBase?: number
  /** The environment that explores least has epsilonBase^(1 + this). */
  readonly epsilonExponent?: number
  /** Epsilon from the end of that schedule on; null: 0.05. */
  readonly explorationFinalEps?: number | null
  /** Share of horizonSteps over which one epsilon for all environments falls linearly, as in DQN; null: 0.1 if one of the next two is set, else no schedule. */
  readonly explorationFraction?: number | null
  /** Epsilon at the start of that schedule; null: 1. Before learningStarts all actions are random. An initial policy starts at the final epsilon. */
  readonly explorationInitialEps?: number | null
  /** Steps over which logBarrier falls away. */
  readonly explorationSteps?: number
  /** Clip range from horizonSteps on. */
  readonly finalClipRange?: number
  /** Learning rate from horizonSteps on. */
  readonly finalLearningRate?: number
  /** Scales the initial weights and learning rate of a table's flat copy. */
  readonly flatCopyScale?: number
  /** The number of observations that the policy sees at once, or that number for some parts, such as { camera: 4, joints: 8 }. */
  readonly frameStack?: number | string | readonly string[] | Readonly<Record<string, number>>
  /** Lambda of generalised advantage estimation; 1: n-step returns. */
  readonly gaeLambda?: number
  /** Discount factor. */
  readonly gamma?: number
  /** Steps over which gamma rises to its value; with PPO only where episodes are short. */
  readonly gammaWarmupSteps?: number
  readonly gradientSteps?: Value
  /** End an n-step return before an exploring action, as Watkins's Q(lambda) does; off by default if another nStep is given. */
  readonly greedyReturns?: boolean
  /** Hindsight experience replay (HER); on by default for goal-conditioned environments. */
  readonly hindsight?: boolean
  readonly horizonCounts?: Value
  readonly horizonOpen?: Value
  /** The time at which the schedules end, for a run that is trained in several calls. */
  readonly horizonSeconds?: number
  /** The step at which the schedules end, for a run that is trained in several calls. */
  readonly horizonSteps?: number
  /** Error beyond which the loss is linear; null: squared loss. */
  readonly huberThreshold?: number | null
  /** Largest random shift of a batch's camera images (DrQ) as a share of their sides, until 85 % of horizonSteps. */
  readonly imageShift?: number
  /** Gradient steps over which the imitation of demonstrations fades, if half of horizonSteps has fewer. Set by demonstrations. */
  readonly imitationUpdates?: number
  /** Beta of the importance weights; 0: none. */
  readonly importanceExponent?: number
  /** Policy lag in updates where there are no actor threads. */
  readonly inlineLag?: number
  /** Lambda of generalised advantage estimation; 1: n-step returns. */
  readonly lambda?: number
  /** The widths of the hidden layers, such as [64, 64]. */
  readonly layers?: readonly number[] | string
  /** Learning rate at the start of its linear schedule. */
  readonly learningRate?: number
  /** Environment steps before the first update. */
  readonly learningStarts?: number
  /** With adaptiveLambda, lambda falls as far as this while rewards are immediate; null: never below the given one. */
  readonly leastLambda?: number | null
  /** First weight of the mean log-probability of the allowed discrete actions, which keeps each of them in use. */
  readonly logBarrier?: number
  readonly logStdInit?: Value
  /** With adaptiveKl, the learning rate of the log standard deviation, as a multiple of the scheduled rate. */
  readonly logStdRate?: number
  /** Global L2 norm that the gradient is clipped to; null: no clipping. */
  readonly maxGradNorm?: number | null
  /** Global L2 norm that the gradient is clipped to; null: no clipping. */
  readonly maxGradientNorm?: number | null
  /** Policy lag in updates beyond which a rollout is dropped. */
  readonly maxPolicyLag?: number
  /** The rows that a sequence is padded to in training. */
  readonly maxRows?: number
  /** A limit on this peer's speed. */
  readonly maxStepsPerSecond?: number
  /** The units of a GRU, for a partially observable environment. */
  readonly memory?: number
  readonly minPeriodMs?: Value
  /** Minibatch size; at most the whole rollout. */
  readonly minibatchSize?: number
  readonly monitorKwargs?: Value
  readonly nCritics?: Value
  /** Parallel environments. */
  readonly nEnvs?: number
  /** Passes over each rollout. */
  readonly nEpochs?: number
  /** Steps of the n-step return. */
  readonly nStep?: number
  /** Steps of each environment per rollout. */
  readonly nSteps?: number | string
  readonly nTimesteps?: Value
  readonly netArch?: Value
  /** The share of the variance of continuous actions' noise that is correlated in time. */
  readonly noiseCorrelation?: number
  /** Steps of the schedule over which noiseCorrelation falls to 0; null: never. */
  readonly noiseFadeSteps?: number | null
  readonly noiseStd?: Value
  /** The steps for which correlated noise lasts. */
  readonly noiseSteps?: number
  readonly noiseType?: Value
  /** Standardise advantages over the rollout. */
  readonly normAdv?: Value
  /** Standardise advantages over the rollout. */
  readonly normaliseAdvantages?: boolean | 'auto' | 'always' | 'never' | 'running'
  /** Store raw observations, and normalise them when a batch is drawn; on in the general defaults. */
  readonly normaliseBatches?: boolean
  readonly normalize?: Value
  /** Standardise advantages over the rollout. */
  readonly normalizeAdvantage?: Value
  readonly normalizeImages?: Value
  /** Added to the standardised advantage for the first visit of an observation in an episode, while most episodes have the lowest return. */
  readonly noveltyBonus?: number
  /** Parallel environments. */
  readonly numEnvs?: number
  readonly numMinibatches?: Value
  /** Steps of each environment per rollout. */
  readonly numSteps?: number
  /** How the network reads a Box with several axes. */
  readonly observationLayout?: 'table' | 'grid' | 'image' | 'flat'
  /** In a game: the opponent of evaluations. */
  readonly opponent?: string
  /** Rmsprop in the TensorFlow form, or adam. */
  readonly optimiser?: 'rmsprop' | 'adam'
  /** Beta2 of Adam, or the decay of the mean square of RMSprop. */
  readonly optimiserDecay?: number
  /** Outside the square root for Adam, inside it for RMSprop. */
  readonly optimiserEpsilon?: number
  /** Beta1 of Adam. */
  readonly optimiserMomentum?: number
  readonly optimizeMemoryUsage?: Value
  readonly optimizerClass?: Value
  readonly optimizerKwargs?: Value
  /** Orthogonal initial weights; false: weights and biases are uniform within 1 / sqrt(inputs), PyTorch's default. */
  readonly orthoInit?: boolean | string
  /** Orthogonal initial weights; false: weights and biases are uniform within 1 / sqrt(inputs), PyTorch's default. */
  readonly orthogonalInit?: boolean
  readonly outerLearningRate?: Value
  readonly outerMomentum?: Value
  readonly policy?: Value
  readonly policyFrequency?: Value
  readonly policyKwargs?: Value
  /** 1: the next rollout is collected during the update, with the weights from before it; 0: collecting and updating take turns. */
  readonly policyLag?: number
  readonly policyLr?: Value
  /** Bound of the importance weights in the advantages. */
  readonly policyRhoBar?: number
  /** Alpha of prioritised replay; 0: uniform. */
  readonly priorityExponent?: number
  readonly qLr?: Value
  readonly rateCap?: Value
  readonly rateFrom?: Value
  readonly rateRule?: Value
  readonly replayBufferClass?: Value
  readonly replayBufferKwargs?: Value
  /** Size of the replay buffer. */
  readonly replayCapacity?: number
  /** Bound of the importance weights in the value targets. */
  readonly rhoBar?: number
  readonly rmsPropEps?: Value
  /** Steps of each environment per rollout. */
  readonly rolloutLength?: number
  readonly sdeSampleFreq?: Value
  readonly shrink?: Value
  /** Neighbouring values of an integer Box share their gradient. */
  readonly smoothAmounts?: boolean
  readonly squashOutput?: Value
  /** Epsilon at the start of that schedule; null: 1. Before learningStarts all actions are random. An initial policy starts at the final epsilon. */
  readonly startE?: number | null
  /** The updates on a rollout stop if a discrete policy's entropy jumps. */
  readonly stopOnEntropyRise?: boolean
  /** Entropy in nats that the entropy coefficient is tuned for; null: entropyPerAction times the action dimension. */
  readonly targetEntropy?: number | null
  /** The updates on a rollout stop at 1.5 times this approximate KL divergence; null: never. */
  readonly targetKl?: number | null
  readonly targetNetworkFrequency?: Value
  /** Gradient steps between copies to the target network. */
  readonly targetPeriod?: number
  /** Coefficient of the soft (Polyak) update of the target critics. */
  readonly targetShare?: number
  readonly targetUpdateInterval?: Value
  /** Coefficient of the soft (Polyak) update of the target critics. */
  readonly tau?: number | string
  readonly trainFreq?: Value
  readonly trainFrequency?: Value
  /** For meta-learning: the episodes over which the policy keeps its recurrent state. */
  readonly trialEpisodes?: number
  /** Passes over each rollout. */
  readonly updateEpochs?: number
  /** Gradient steps per environment step. */
  readonly updatesPerStep?: number
  readonly useExpln?: Value
  readonly useRmsProp?: Value
  readonly useSde?: Value
  readonly useSdeAtWarmup?: Value
  /** Clip range of the value function; null: no clipping. */
  readonly valueClipRange?: number | null
  /** Weight of the mean squared value error. */
  readonly valueCoefficient?: number
  readonly vecEnvWrapper?: Value
  /** Weight of the mean squared value error. */
  readonly vfCoef?: number
  /** Workers that take turns where there are no actor threads. */
  readonly workers?: number
  readonly wrappers?: Value
}
