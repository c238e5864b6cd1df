/**
 * On-policy rollouts: T steps of B environments under one set of parameters, with the values that advantages need. Step t of environment b
 * is row t * B + b. The next rollout reuses the arrays. The final observation of a truncated episode is valued at once, while its recurrent
 * state is still available. With a policy lag, a `LaggingActor` collects with the parameters from before the last update, and the newest
 * critic computes all values afterwards.
 */

import type { Arena, EngineNetwork, Memory } from '../../engines/engine.ts'
import type { ValueUnits } from '../../envs/wrappers/values/units.ts'
import { copy } from '../../util/copy.ts'
import type { SeededRandom } from '../../util/random.ts'
import { discountsOf, generalisedAdvantages, type Trajectory } from '../maths/returns.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import type { StateFields } from '../state.ts'
import { Collector, type CollectorOptions, type EndsAt, type EpisodeRecord, experienceShape, type RolloutPolicy } from './collector.ts'
import { Experience } from './experience.ts'
import type { LaggingActor } from './lagging-actor.ts'
import type { TrainingVector } from './lanes.ts'
import { type ObservationRows, storesFrames } from './observation-rows.ts'
import { rescore } from './rescore.ts'
import { samplingPolicy } from './sampling-policy.ts'

/** The recurrent state at the start of a rollout of `steps` steps, and the rows at which episodes begin. */
export interface RolloutMemory extends Required<Pick<Memory, 'states' | 'begins'>> {
  readonly steps: number
}

export interface RolloutOptions extends Pick<CollectorOptions, 'noise'> {
  readonly environment: TrainingVector
  readonly network: EngineNetwork
  readonly policy: PolicyHead
  readonly episodes: EpisodeRecord
  readonly random: SeededRandom
  /** T, the steps per environment. */
  readonly length: number
  readonly gamma: number
  /** Environment i is seeded with `seed` + i. */
  readonly seed: number
  /** Whether `logProbs` are recorded. They always are with a recurrent layer or a policy lag. */
  readonly scores?: boolean
  /** The actor of a run with a policy lag. */
  readonly actor?: LaggingActor | null
  /** Set if the algorithm reads observations only through `seen`, so that each frame of a camera can be kept once. */
  readonly readsRows?: true
}

/**
 * A long rollout with small observations is collected in pieces of this many steps, which are then copied into place. The reason is that
 * each step has a dozen typed-array view objects. The views of one piece stay in the CPU cache. Fetching the views of 1,024 steps from
 * memory takes as long as making those steps in four Pendulum environments.
 */
const PIECE_STEPS = 32
/**
 * The most observation floats per vector step for which collecting in pieces pays. Beyond this, copying costs more than the cache misses.
 */
const SMALL_STEP = 256
/** The per-step arrays of an Experience that a Rollout reads, and so must copy from each piece. */
const PER_STEP = [
  'observations',
  'actions',
  'masks',
  'absent',
  'handedOver',
  'logProbs',
  'rewards',
  'terminated',
  'truncated',
  'values',
  'nextValues',
] as const

export class Rollout {
  readonly trajectory: Trajectory
  readonly rows: number
  /** The observations from which the actions were chosen [rows, d]. With `readsRows`, it may be empty. */
  readonly observations: Float32Array
  /** The same observations, however they are kept. */
  readonly seen: ObservationRows
  /** Actions as sampled [rows, a] */
  readonly actions: Actions
  /** The action masks [rows, m], or null if all actions are always allowed. */
  readonly masks: Uint8Array | null
  /** 1 for a step that no loss counts, such as that of an agent that took no part in it [rows]. Null for a single-agent environment. */
  readonly absent: Uint8Array | null
  /** The values of the observations under the current parameters [rows]. */
  readonly values: Float32Array
  /** The log-probabilities of the actions under the policy that took them [rows]. Null if they were not requested. */
  readonly logProbs: Float32Array | null
  /** With a policy lag: the log-probabilities of the actions under the current parameters [rows]. */
  readonly currentLogProbs: Float32Array | null
  /** Null if the network is not recurrent. */
  readonly memory: RolloutMemory | null
  /** The discount factor for the next rollout. */
  gamma: number
  readonly #options: RolloutOptions
  readonly #collector: Collector
  readonly #experience: Experience
  /** The buffer that the collector fills in one call: a short piece, or the whole rollout. */
  readonly #piece: Experience
  /** The final observations of the truncated episodes, if a `LaggingActor` collected them. */
  #actorsFinals: Float32Array | null = null

  /** If `before` is given, this rollout continues the episodes of that earlier rollout. Otherwise the environments are reset. */
  constructor(options: RolloutOptions, before: Rollout | null = null) {
    const { environment, network, policy, length, actor: lagging = null } = options
    const stored = options.readsRows && storesFrames(environment.observationSpace) ? environment.observationSpace : undefined
    const experience = new Experience({ ...experienceShape(environment, length, network.spec), values: true, stored })
    const { rewards, truncated, values, nextValues } = experience
    const rows = rewards.length
    const recurrent = network.spec.memory !== undefined
    const scores = recurrent || lagging !== null || options.scores === true
    this.#options = options
    this.gamma = options.gamma
    this.#experience = experience
    // Pieces are not used if workers step at their own pace (`split`), because they would wait for each other at the end of every piece.
    // A store of frames is taken over whole, so it cannot be filled in pieces.
    const inPieces =
      !lagging && !stored && !environment.split && length % PIECE_STEPS === 0 && experience.lastObservations.length <= SMALL_STEP
    this.#piece = inPieces && length > PIECE_STEPS ? new Experience({ ...experience.shape, steps: PIECE_STEPS }) : experience
    this.#collector =
      before === null
        ? (lagging?.enter(options, stored) ?? new Collector(options, (acting) => valuingPolicy(acting, policy, scores)))
        : before.#collector
    this.trajectory = {
      steps: length,
      environments: environment.count,
      rewards,
      discounts: new Float32Array(rows),
      truncated,
      values,
      nextValues,
    }
    this.rows = rows
    this.observations = experience.observations
    this.seen = experience.seen
    this.actions = experience.actions
    this.masks = experience.masks
    this.absent = experience.absent
    this.values = values
    this.logProbs = scores ? experience.logProbs : null
    this.currentLogProbs = lagging && new Float32Array(rows)
    this.memory = recurrent ? { steps: length, states: experience.memory, begins: new Uint8Array(rows) } : null
  }

  /** Steps the environments T times; afterwards every array of this rollout and its trajectory is complete. */
  collect(parameters: Arena, _steps?: number): true {
    this.collectUntil(parameters)
    return true
  }

  /** Like `collect`. Returns this rollout, or if `endsAt` ended it early, a shorter one with the steps that were made. */
  collectUntil(parameters: Arena, endsAt?: EndsAt): Rollout {
    const { actor } = this.#options
    const { steps } = this.trajectory
    const [collected, length] = actor?.finish(parameters, steps, endsAt) ?? [this.#experience, this.#step(parameters, endsAt)]
    const rollout = length === steps ? this : new Rollout({ ...this.#options, gamma: this.gamma, length }, this)
    if (collected !== rollout.#experience) rollout.#place(collected, 0, length)
    if (!actor && this.#piece !== collected) rollout.#experience.lastObservations.set(collected.lastObservations)
    if (actor) rollout.#actorsFinals = collected.finalObservations.slice(0, collected.finalRows.length * collected.shape.observationSize)
    actor?.begin(parameters)
    rollout.#complete(parameters, rollout.#actorsFinals, rollout.currentLogProbs)
    return rollout
  }

  /** Recomputes the values of the completed rollout after `parameters` have changed. */
  revalue(parameters: Arena): void {
    this.#complete(parameters, this.finalObservations, null)
  }

  /** The final observations of the completed rollout's truncated episodes, in the order of their rows. */
  get finalObservations(): Float32Array {
    if (this.#actorsFinals) return this.#actorsFinals
    const { valuedFinals, shape } = this.#experience
    const finals = new Float32Array(valuedFinals.size * shape.observationSize)
    const inOrder = [...valuedFinals].sort(([a], [b]) => a - b)
    for (const [i, [, observation]] of inOrder.entries()) finals.set(observation, i * shape.observationSize)
    return finals
  }

  /** The observations that follow the last step [B, d]. */
  get lastObservations(): Float32Array {
    return this.#experience.lastObservations
  }

  /** Steps the environments with the learner's own network, and returns the number of steps. */
  #step(parameters: Arena, endsAt?: EndsAt): number {
    const piece = this.#piece
    const { steps } = piece.shape
    let length = 0
    const endsPiece = endsAt && ((made: number): boolean => endsAt(length + made))
    for (let made = steps; made === steps && length < this.trajectory.steps; length += made) {
      made = this.#collector.collect(parameters, 0, piece, 0, steps, endsPiece)
      if (piece !== this.#experience) this.#place(piece, length, made)
    }
    return length
  }

  /**
   * Computes the discounts and `nextValues`. If `finals` (the final observations of truncated episodes) is given, it first recomputes all
   * values with `parameters`, and also writes `logProbs` unless that is null.
   */
  #complete(parameters: Arena, finals: Float32Array | null, logProbs: Float32Array | null): void {
    const { network, policy } = this.#options
    const { environments: count, discounts } = this.trajectory
    const { lastObservations, terminated, truncated, handedOver, values, nextValues } = this.#experience
    const beforeLast = this.rows - count
    discountsOf(terminated, this.gamma, discounts, handedOver)
    if (this.memory !== null) for (let i = 0; i < beforeLast; i++) this.memory.begins[i + count] = terminated[i]! | truncated[i]!
    const begins = this.memory?.begins
    const states = finals && rescore(this.#experience, { network, policy, parameters, finals, begins }, logProbs)
    network.forward(parameters, lastObservations, count, begins && states ? { states } : this.#collector.memory)
    const last = network.output('value')
    for (let i = 0; i < this.rows; i++) {
      if (truncated[i] !== 1) nextValues[i] = i < beforeLast ? values[i + count]! : last[i - beforeLast]!
    }
  }

  /** Whether any episode in the completed rollout terminated, as opposed to being truncated. */
  get terminates(): boolean {
    return this.#experience.terminated.includes(1)
  }

  /** The number of episodes that ended in the completed rollout. Terminated episodes are counted only if `withTerminated` is true. */
  ends(withTerminated: boolean): number {
    const { truncated, terminated } = this.#experience
    return truncated.reduce((sum, flag, i) => sum + (terminated[i] === 1 ? Number(withTerminated) : flag), 0)
  }

  /** Generalised advantages and value targets of the complete rollout [rows]. */
  estimate(lambda: number, advantages: Float32Array, returns: Float32Array, units?: ValueUnits): void {
    generalisedAdvantages(this.trajectory, lambda, advantages, returns, units)
  }

  state(fields: StateFields): boolean {
    this.#options.actor?.state(fields)
    return this.#collector.state(fields)
  }

  dispose(): void {
    this.#collector.close()
  }

  /** Copies the first `steps` steps of `piece` into the whole rollout, starting at step `step`. */
  #place(piece: Experience, step: number, steps: number): void {
    const whole = this.#experience
    for (const name of PER_STEP) {
      const width = (piece[name]?.length ?? 0) / piece.shape.steps
      whole[name]?.set(piece[name]!.subarray(0, width * steps), width * step)
    }
    whole.stored?.take(piece.stored!)
    whole.lastObservations.set(piece.steps[steps - 1]!.out.observations)
    if (step === 0) {
      whole.memory.set(piece.memory)
      whole.valuedFinals.clear()
    }
    for (const [row, observation] of piece.valuedFinals) whole.valuedFinals.set(step * whole.shape.environments + row, observation)
  }
}

/** Samples actions, and records the critic's values of observations and of final observations. */
function valuingPolicy(options: CollectorOptions, head: PolicyHead, scores: boolean): RolloutPolicy {
  const { network } = options
  const { act, executable } = samplingPolicy(options, head, scores)
  return {
    act(step, turn) {
      act(step, turn)
      copy(network.output('value'), step.values)
    },
    executable,
    bootstrap({ out: { truncated }, nextValues }, { into, parameters, remembered }, from, to) {
      const size = into.shape.observationSize
      network.forward(parameters, into.finalObservations.subarray(from * size, to * size), to - from, remembered?.ahead(truncated))
      for (let i = from; i < to; i++) into.valuedFinals.set(into.finalRows[i]!, into.finalObservations.slice(i * size, (i + 1) * size))
      const finals = network.output('value')
      for (let row = 0, i = 0; row < truncated.length; row++) if (truncated[row] === 1) nextValues[row] = finals[i++]!
    },
  }
}
