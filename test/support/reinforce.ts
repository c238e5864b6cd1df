/** A custom algorithm, whole, written against the library's exports alone: REINFORCE with a learned baseline, for one agent with discrete actions. */
import {
  type Algorithm,
  type AlgorithmContext,
  type AlgorithmDefinition,
  learning,
  rl,
  type StateFields,
  type ValuesOf,
} from '../../src/index.ts'

const { COMMON, Episodes, Rollout } = learning

const HYPERPARAMETERS = {
  environments: COMMON.environments,
  rolloutLength: { ...COMMON.rolloutLength, initial: 16 },
  gamma: COMMON.gamma,
  learningRate: { ...COMMON.learningRate, initial: 3e-3 },
  baselineWeight: { kind: 'number', initial: 0.5, min: 0, max: 10, sb3: 'vf_coef', about: 'weight of the squared error of the baseline' },
} as const

type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

class Reinforce implements Algorithm {
  readonly network
  readonly parameters
  readonly target = null
  readonly update
  readonly episodes
  readonly #own: Hyperparameters
  readonly #policy
  readonly #rollout
  readonly #gradient
  readonly #advantages: Float32Array
  readonly #returns: Float32Array
  readonly #logProbs: Float32Array
  readonly #dLogProbs: Float32Array
  #loss = 0

  constructor({ settings, engine, makeEnvironments, makeUpdateStep }: AlgorithmContext) {
    const own = settings.algorithm.hyperparameters as Hyperparameters
    const environment = makeEnvironments(own.environments)
    const rows = environment.count * own.rolloutLength
    const network = engine.build(settings.network, rows)
    this.#own = own
    this.network = network
    this.parameters = network.allocate()
    this.#gradient = network.allocate()
    this.update = makeUpdateStep(network, this.parameters)
    this.episodes = new Episodes(environment.count, settings.threshold)
    this.#policy = learning.createPolicyHead(network, environment.actionSpace)
    const seed = settings.actorSeed
    const random = rl.seededRandom(seed, 'actions')
    const acting = { environment, network, episodes: this.episodes, random, seed, length: own.rolloutLength, gamma: own.gamma }
    this.#rollout = new Rollout({ ...acting, policy: this.#policy })
    this.#advantages = new Float32Array(rows)
    this.#returns = new Float32Array(rows)
    this.#logProbs = new Float32Array(rows)
    this.#dLogProbs = new Float32Array(rows)
  }

  iterate(steps: number, rateFactor: number) {
    const { network, parameters, update } = this
    const iteration = update.begin(steps, rateFactor)
    if (!this.#rollout.collect(parameters, steps)) return iteration
    const { observations, actions, masks, rows } = this.#rollout
    this.#rollout.estimate(1, this.#advantages, this.#returns)
    network.forward(parameters, observations, rows)
    learning.forbidChoices(network, masks)
    this.#policy.evaluate(actions, this.#logProbs)
    const { baselineWeight } = this.#own
    const baselineLoss = rl.valueLoss(network.output('value'), this.#returns, baselineWeight, network.outputGradient('value'))
    this.#loss = rl.policyGradientLoss(this.#logProbs, this.#advantages, this.#dLogProbs) + baselineWeight * baselineLoss
    if (!update.accepts(this.#loss)) return iteration
    this.#policy.backward(actions, this.#dLogProbs, 0)
    network.backward(parameters, observations, rows, this.#gradient)
    update.apply(this.#gradient)
    return iteration
  }

  statistics() {
    return { ...this.update.statistics(), 'train/loss': this.#loss }
  }

  state(fields: StateFields) {
    if (this.#rollout.state(fields)) this.episodes.runningState(fields)
  }

  dispose() {
    this.#rollout.dispose()
    this.network.dispose()
  }
}

export const reinforce: AlgorithmDefinition<Hyperparameters> = {
  id: 'reinforce',
  about: 'REINFORCE with a learned baseline.',
  hyperparameters: HYPERPARAMETERS,
  presets: {
    '*': {
      hyperparameters: {},
      network: { torso: [], head: [{ kind: 'dense', units: 32, activation: 'tanh' }] },
      horizonSteps: 100_000,
      period: 5,
      result: null,
    },
  },
  network: learning.actorCriticNetwork,
  optimiser: () => ({ kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-8 }),
  actions: 'discrete',
  load: async () => Reinforce,
}
