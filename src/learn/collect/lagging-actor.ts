/**
 * The actor of an on-policy algorithm with a policy lag of one: rollout k + 1 is collected with the weights from before update k. If
 * workers step the environments, that happens during update k, which calls `keepUp` between its passes.
 * Otherwise it happens after the update. Both orders give bit-identical results, because the actor has its own network, and nothing of a
 * rollout is counted (steps, episodes, normaliser statistics) before the learner asks for that rollout. So a checkpoint holds the actor's
 * weights, but no rollout.
 */
import type { Arena, Engine, EngineNetwork } from '../../engines/engine.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import { arenaField, type StateFields } from '../state.ts'
import { Collector, type CollectorOptions, type EndsAt, experienceShape } from './collector.ts'
import { Experience, type ExperienceShape } from './experience.ts'
import { samplingPolicy } from './sampling-policy.ts'
import type { Tempo } from './tempo.ts'

/** Decides when this peer may collect the next rollout during an update. This affects only the speed, and not what is learned. */
export interface Overlap {
  /** Whether the environments can step while the learner computes. If not, collecting ahead only fills time in which the learner waits. */
  readonly isParallel: boolean
  /** Whether the run needs more steps than have been counted. */
  needsMore(): boolean
  /** Absent unless the learner has a thread of its own. */
  readonly tempo?: Tempo | undefined
}

export class LaggingActor {
  /** The steps per environment that are collected ahead. */
  #length = 0
  /** The steps per environment that the buffer of the next rollout must have room for. */
  #room = 0
  readonly #learning: EngineNetwork
  readonly #network: EngineNetwork
  readonly #parameters: Arena
  readonly #overlap: Overlap
  /** A buffer for the learner's parameters in canonical (engine-independent) order. */
  readonly #canonical: Float32Array
  #collector!: Collector
  #experience!: Experience
  #moments: readonly RunningMoments[] = []
  #hasWeights = false
  #isAhead = false
  /** Whether the collector has begun the next rollout, whose buffer can then not be replaced. */
  #isOpen = false

  constructor(engine: Engine, { network, environment }: CollectorOptions, overlap: Overlap) {
    const { spec } = network
    // The learner computes all values, so the actor leaves out the critic. It keeps the whole network for a custom model, which cannot be
    // taken apart, and for a game, whose earlier snapshot (`rival`) loads all its weights into the same network.
    const isWhole = spec.own !== undefined || environment.rival !== undefined
    this.#learning = network
    this.#network = engine.build({ ...spec, heads: spec.heads.filter(({ name }) => isWhole || name !== 'value') }, environment.count)
    this.#parameters = this.#network.allocate()
    this.#canonical = new Float32Array(network.parameterCount)
    this.#overlap = overlap
  }

  /** Resets the environments of `options`, and acts in them from now on. */
  enter(options: CollectorOptions, stored: ExperienceShape['stored']): Collector {
    this.#isAhead = this.#isOpen = false
    this.#moments = options.environment.moments
    this.#collector = new Collector({ ...options, network: this.#network }, samplingPolicy)
    this.#experience = new Experience({ ...experienceShape(options.environment, 1, this.#network.spec), stored })
    return this.#collector
  }

  /**
   * Sets the number of steps per environment that are collected ahead to `length`. The buffer gets room for twice the larger of `length`
   * and `usual`, because the learner may ask for a longer rollout after it has begun.
   */
  expect(length: number, usual: number): void {
    this.#length = length
    this.#room = 2 * Math.max(length, usual)
  }

  /**
   * The length nearest to `wanted` that the next rollout can have. The rollout must include the steps already begun, and fit its buffer.
   */
  possibleLength(wanted: number): number {
    return this.#isOpen ? Math.min(this.#experience.shape.steps, Math.max(wanted, this.#collector.begunLength)) : wanted
  }

  /**
   * Completes a rollout of at most `length` steps, which is valid until `begin`, and returns it with its length. Only a run's first rollout
   * uses the learner's `parameters`.
   */
  finish(parameters: Arena, length: number, endsAt?: EndsAt): readonly [Experience, number] {
    if (!this.#hasWeights) this.#copy(parameters)
    if (!this.#isOpen) this.#makeRoom()
    this.#isAhead = this.#isOpen = false
    this.#stage(true)
    const made = this.#collector.collect(this.#parameters, 0, this.#experience, 0, length, endsAt)
    this.#stage(false)
    for (const moments of this.#moments) moments.commit()
    return [this.#experience, made]
  }

  /** Copies `parameters` as the weights for the next rollout, and begins that rollout if possible. Call this before the update. */
  begin(parameters: Arena): void {
    this.#copy(parameters)
    this.#makeRoom()
    this.#isAhead = this.#isOpen = this.#overlap.needsMore() && this.#collector.open(this.#parameters, 0, this.#experience, this.#length)
    this.keepUp()
  }

  /**
   * Sends idle workers their next actions, if they can step in parallel with the learner. The learner calls this often during an update.
   */
  readonly keepUp = (): void => {
    if (this.#overlap.isParallel) this.advance(false)
  }

  /** Like `Collector.advance`, but also returns false while `maxStepsPerSecond` allows no step. */
  advance(waits: boolean): boolean {
    if (!this.#isAhead || this.#overlap.tempo?.isDue() === false) return false
    this.#stage(true)
    this.#isAhead = this.#collector.advance(waits)
    this.#stage(false)
    return this.#isAhead
  }

  /** Makes the actor use `parameters` from now on. Call this when the learner's parameters were replaced, such as by another peer's. */
  follow(parameters: Arena): void {
    if (this.#hasWeights) this.#copy(parameters)
  }

  state(fields: StateFields): void {
    if (fields.restoring) this.#hasWeights = fields.has('actor')
    if (this.#hasWeights) arenaField(fields, 'actor', this.#network, this.#parameters)
  }

  dispose(): void {
    this.#network.dispose()
  }

  #makeRoom(): void {
    const { shape } = this.#experience
    if (shape.steps < this.#room) this.#experience = new Experience({ ...shape, steps: this.#room })
  }

  #stage(isStaging: boolean): void {
    for (const moments of this.#moments) moments.isStaging = isStaging
  }

  #copy(parameters: Arena): void {
    const canonical = this.#canonical
    this.#learning.read(parameters, canonical)
    // The actor's weight tensors (slices) are a subset of the learner's, in the same order. So each moves only towards the front, and
    // copying in place overwrites nothing that is still needed.
    for (const { name, offset, length } of this.#network.slices) {
      const from = this.#learning.slices.find((slice) => slice.name === name)!.offset
      canonical.copyWithin(offset, from, from + length)
    }
    this.#network.write(this.#parameters, canonical.subarray(0, this.#network.parameterCount))
    this.#hasWeights = true
  }
}
