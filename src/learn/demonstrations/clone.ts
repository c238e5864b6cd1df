/**
 * Behaviour cloning: fits a run's policy to demonstrated actions. Trial fits train on four fifths of the episodes. Their loss on the rest
 * decides how many updates to make, and whether it helps to add copies of the episodes in which the items that an action picks from, such
 * as jobs, are reordered (items.ts). The final fit uses all episodes. The same seed gives bit-identical results.
 */
import type { Arena, Engine, EngineNetwork } from '../../engines/engine.ts'
import type { Space } from '../../envs/contract/types.ts'
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Replica } from '../../ports/replica.ts'
import { seededRandom } from '../../util/random.ts'
import { isConvolutional } from '../networks/pictures.ts'
import { BATCH_ROWS, Batches } from './batches.ts'
import { type Items, itemGuesses, shuffledCopies } from './items.ts'
import { CLONED_LOG_STD, cloningLoss } from './loss.ts'
import type { Spaces } from './read.ts'
import { wrapEpisodes } from './wrapped.ts'

/** One in this many episodes is held out of the trial fits. */
const HELD_OUT_EVERY = 5
const HELD_OUT_BATCHES = 8

/** In updates of a trial fit: the interval between checks of the held-out loss, the patience of early stopping, and the maximum. */
const TRIAL = { period: 50, patience: 300, most: 3_000 }
/** The smallest fall of the held-out loss that counts as an improvement. */
const LEAST_GAIN = 0.001

/**
 * The final fit makes `times` as many updates as the best trial, because its learning rate decays to 0. With too few episodes for a trial,
 * it makes `untried` updates.
 */
const LAST = { times: 3, untried: 1_000 }

const LEARNING_RATE = { dense: 0.003, convolutional: 0.0005 }
const MAX_GRADIENT_NORM = 1

export interface Cloning {
  readonly episodes: readonly Demonstration[]
  readonly spaces: Spaces
  readonly settings: Pick<LearnerSettings, 'wrappers' | 'network' | 'weightsSeed'>
  readonly engine: Engine
  /** The initial parameters, in canonical (engine-independent) order. */
  readonly initial: Float32Array
  /** True if the user chose the standard deviation of continuous actions, which cloning then keeps. */
  readonly keepsLogStd?: boolean
}

/** Yields after each update. Throws `network_mismatch` for a network without a policy. */
export function* clonePolicy(cloning: Cloning): Generator<undefined, Replica> {
  const { episodes, spaces, settings, engine } = cloning
  const network = engine.build(settings.network, BATCH_ROWS)
  try {
    const fit = new Fit(network, cloning)
    const extended = (some: readonly Demonstration[], items: Items | null) =>
      items === null ? some : shuffledCopies(some, spaces.observationSpace.low.length, items, seededRandom(settings.weightsSeed, 'items'))
    const { held = [], rest = [] } = Object.groupBy(episodes, (_, i) => ((i + 1) % HELD_OUT_EVERY === 0 ? 'held' : 'rest'))
    let best = { loss: Infinity, updates: LAST.untried, items: null as Items | null }
    for (const items of held.length === 0 ? [] : [null, ...itemGuesses(spaces, episodes)]) {
      const both = wrapEpisodes([...held, ...extended(rest, items)], spaces, settings).episodes
      const { loss, updates } = yield* fit.trial(both.slice(held.length), both.slice(0, held.length))
      if (loss < best.loss) best = { loss, updates: LAST.times * updates, items }
    }
    const all = wrapEpisodes(extended(episodes, best.items), spaces, settings)
    return { parameters: yield* fit.last(all.episodes, best.updates), normalisers: all.normalisers, target: null, version: 0, steps: 0 }
  } finally {
    network.dispose()
  }
}

class Fit {
  readonly #network: EngineNetwork
  readonly #space: Space
  readonly #seed: number
  readonly #initial: Float32Array
  readonly #parameters: Arena
  readonly #gradient: Arena
  readonly #loss: (batch: Batches) => number

  constructor(network: EngineNetwork, { spaces, settings, initial, keepsLogStd }: Cloning) {
    this.#network = network
    this.#space = spaces.actionSpace
    this.#seed = settings.weightsSeed
    this.#initial = initial.slice()
    this.#parameters = network.allocate()
    this.#gradient = network.allocate()
    this.#loss = cloningLoss(network, this.#space)
    const { offset = 0, length = 0 } = network.slices.find(({ name }) => name === 'logStd' && !keepsLogStd) ?? {}
    for (let i = offset; i < offset + length; i++) this.#initial[i] = Math.min(initial[i]!, CLONED_LOG_STD)
  }

  /** Trains on `episodes` with early stopping. Returns the lowest loss on the held-out episodes `held`, and the updates that reached it. */
  *trial(episodes: readonly Demonstration[], held: readonly Demonstration[]): Generator<undefined, { loss: number; updates: number }> {
    const update = this.#begin(episodes)
    let best = { loss: Infinity, updates: 0 }
    for (let updates = 1; updates <= Math.min(TRIAL.most, best.updates + TRIAL.patience); updates++) {
      yield update(1)
      if (updates % TRIAL.period !== 0) continue
      const batches = this.#batches(held)
      let loss = 0
      for (let i = 0; i < HELD_OUT_BATCHES; i++) loss += this.#forward(batches) / HELD_OUT_BATCHES
      if (loss < best.loss - LEAST_GAIN) best = { loss, updates }
    }
    return best
  }

  *last(episodes: readonly Demonstration[], updates: number): Generator<undefined, Float32Array> {
    const update = this.#begin(episodes)
    for (let i = 0; i < updates; i++) yield update(1 - i / updates)
    const parameters = new Float32Array(this.#initial.length)
    this.#network.read(this.#parameters, parameters)
    return parameters
  }

  /** Starts a fit from the initial parameters. The returned function makes one update, at the given share of the learning rate. */
  #begin(episodes: readonly Demonstration[]): (share: number) => undefined {
    const network = this.#network
    const optimiser = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: 0.99, epsilon: 1e-5 })
    const rate = LEARNING_RATE[isConvolutional(network.spec) ? 'convolutional' : 'dense']
    const batches = this.#batches(episodes)
    network.write(this.#parameters, this.#initial)
    return (share) => {
      this.#forward(batches)
      network.backward(this.#parameters, batches.observations, BATCH_ROWS, this.#gradient)
      network.step(optimiser, this.#parameters, this.#gradient, share * rate, MAX_GRADIENT_NORM)
    }
  }

  #batches(episodes: readonly Demonstration[]): Batches {
    return new Batches(episodes, this.#space, this.#network.spec, seededRandom(this.#seed, 'cloning'))
  }

  #forward(batches: Batches): number {
    const network = this.#network
    batches.draw()
    network.forward(this.#parameters, batches.observations, BATCH_ROWS, batches.memory)
    for (const { name } of network.outputs) network.outputGradient(name).fill(0)
    return this.#loss(batches)
  }
}
