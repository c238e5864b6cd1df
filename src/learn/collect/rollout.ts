/**
 * Collects rollouts: T steps of B environments under one set of parameters, written straight into arrays that are used again for the next.
 * Row t * B + b. Episodes run on across rollouts; the final observation of a truncated episode is valued at once, while its parameters hold.
 */

import type { Arena, EngineNetwork, Memory } from '../../engines/engine.ts'
import type { TeamStep, VectorBuffers } from '../../envs/types.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { SeededRandom } from '../../util/random.ts'
import { maskSize } from '../maths/masks.ts'
import { discountsOf, generalisedAdvantages, type Trajectory } from '../maths/returns.ts'
import type { Actions, PolicyHead } from '../networks/heads/head.ts'
import { Remembered } from '../networks/memory.ts'
import { forbidChoices } from '../networks/policy-head.ts'
import { environmentFields, randomField, type StateFields } from '../state.ts'

/** Who counts steps and episodes: one call per step of all environments. */
export interface EpisodeRecord {
  record(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep): void
}

/** What the network remembered when a rollout of so many steps began, and where in it episodes begin. */
export interface RolloutMemory extends Required<Pick<Memory, 'states' | 'begins'>> {
  readonly steps: number
}

/** Where an algorithm that learns from its own policy has rollouts from: environments of its own, or those of several peers. */
export interface RolloutSource {
  readonly rows: number
  /** Observations in which a policy acted [rows, d] */
  readonly observations: Float32Array
  /** Actions as sampled [rows, a] */
  readonly actions: Actions
  /** What the policy was allowed to choose [rows, m]; null: everything, always. */
  readonly masks: Uint8Array | null
  /** 1: the step of an agent that was absent [rows]; null: the rows are no agents. */
  readonly absent: Uint8Array | null
  /** Values of the observations under the parameters of now [rows] */
  readonly values: Float32Array
  /** Log-probabilities of the actions under the policies that took them [rows]; null: this peer's current one did, and nobody computed them yet. */
  readonly logProbs: Float32Array | null
  /** Null: the network has none. */
  readonly memory: RolloutMemory | null
  /**
   * Steps environments; true where a rollout is complete then. `steps`: environment steps behind the schedules, beyond which `othersSteps` says how
   * many more than its own there are.
   */
  collect(parameters: Arena, steps: number): boolean
  /** By how many steps more than it made itself the schedules go on with the last call of `collect`; less than 0: fewer. */
  readonly othersSteps: number
  /** Generalised advantages and value targets of the complete rollout [rows]. */
  estimate(lambda: number, advantages: Float32Array, returns: Float32Array): void
  state(fields: StateFields): boolean
  dispose(): void
}

export interface RolloutOptions {
  readonly environment: WrappedVector
  readonly network: EngineNetwork
  readonly policy: PolicyHead
  readonly episodes: EpisodeRecord
  readonly random: SeededRandom
  /** T */
  readonly length: number
  readonly gamma: number
  /** Row i of the environments is seeded with `seed` + i. */
  readonly seed: number
}

export class Rollout implements RolloutSource {
  readonly trajectory: Trajectory
  /** Observations in which the policy acted [T * B, d] */
  readonly observations: Float32Array
  /** Actions as sampled [T * B, a] */
  readonly actions: Actions
  /** What the policy was allowed to choose [T * B, m]; null: everything, always. */
  readonly masks: Uint8Array | null
  readonly absent: Uint8Array | null
  readonly rows: number
  /** Null without a memory: then they can be computed for any rows together. */
  readonly logProbs: Float32Array | null
  readonly memory: RolloutMemory | null
  readonly othersSteps = 0
  readonly #options: RolloutOptions
  readonly #terminated: Uint8Array
  readonly #finalObservations: Float32Array
  /** Per step: where the policy reads, writes its actions, and the environments write. */
  readonly #steps: readonly {
    readonly observations: Float32Array
    readonly actions: Actions
    readonly masks: Uint8Array | null
    readonly logProbs: Float32Array | null
    readonly out: VectorBuffers
  }[]
  readonly #remembered: Remembered | null
  readonly #first: Float32Array
  readonly #last: Float32Array

  /** `before`: one whose environments go on in this one; without it they begin. */
  constructor(options: RolloutOptions, before: Rollout | null = null) {
    const { environment, policy, length } = options
    const count = environment.count
    const width = environment.observationSpace.low.length
    const rows = length * count
    this.rows = rows
    this.#options = options
    const rewards = new Float32Array(rows)
    const truncated = new Uint8Array(rows)
    this.trajectory = {
      steps: length,
      environments: count,
      rewards,
      discounts: new Float32Array(rows),
      truncated,
      values: new Float32Array(rows),
      nextValues: new Float32Array(rows),
    }
    const all = new Float32Array((rows + count) * width)
    this.observations = all.subarray(0, rows * width)
    this.actions = policy.allocate(rows)
    const flags = count * maskSize(environment)
    this.masks = flags === 0 ? null : new Uint8Array(length * flags)
    this.absent = environment.team === undefined ? null : new Uint8Array(rows)
    this.#remembered = Remembered.of(options.network, count)
    this.memory =
      this.#remembered === null ? null : { steps: length, states: this.#remembered.states.slice(), begins: new Uint8Array(rows) }
    this.logProbs = this.memory === null ? null : new Float32Array(rows)
    this.#terminated = new Uint8Array(rows)
    this.#finalObservations = new Float32Array(count * width)
    const observationsAt = (t: number) => all.subarray(t * count * width, (t + 1) * count * width)
    this.#steps = Array.from({ length }, (_, t) => ({
      observations: observationsAt(t),
      actions: this.actions.subarray(t * count * policy.width, (t + 1) * count * policy.width),
      masks: this.masks?.subarray(t * flags, (t + 1) * flags) ?? null,
      logProbs: this.logProbs?.subarray(t * count, (t + 1) * count) ?? null,
      out: {
        observations: observationsAt(t + 1),
        rewards: rewards.subarray(t * count, (t + 1) * count),
        terminated: this.#terminated.subarray(t * count, (t + 1) * count),
        truncated: truncated.subarray(t * count, (t + 1) * count),
        finalObservations: this.#finalObservations,
      },
    }))
    this.#first = observationsAt(0)
    this.#last = observationsAt(length)
    // Where the next rollout begins: `collect` moves the last observations to the front.
    if (before === null) environment.reset(options.seed, this.#last)
    else {
      this.#last.set(before.#last)
      this.#remembered?.states.set(before.#remembered!.states)
    }
  }

  get values(): Float32Array {
    return this.trajectory.values
  }

  /** Steps the environments T times; afterwards every array of this rollout and its trajectory is complete. */
  collect(parameters: Arena): true {
    const { environment, network, policy, episodes, random, gamma } = this.#options
    const { environments: count, discounts, truncated, values, nextValues } = this.trajectory
    const remembered = this.#remembered
    this.#first.set(this.#last)
    if (remembered !== null) this.memory!.states.set(remembered.states)
    for (let t = 0; t < this.#steps.length; t++) {
      const { observations, actions, masks, logProbs, out } = this.#steps[t]!
      network.forward(parameters, observations, count, remembered)
      values.set(network.output('value'), t * count)
      masks?.set(environment.actionMasks!.observations)
      forbidChoices(network, masks)
      policy.sample(random, actions)
      if (logProbs !== null) policy.evaluate(actions, logProbs)
      environment.taken?.(actions)
      environment.step(policy.executable(actions), out)
      episodes.record(environment.rawRewards ?? out.rewards, out.terminated, out.truncated, environment.team)
      this.absent?.set(environment.team!.absent, t * count)
      this.#valueFinalObservations(parameters, t * count, out.truncated)
      if (remembered !== null) this.#forget(remembered, t)
    }
    discountsOf(this.#terminated, gamma, discounts)
    network.forward(parameters, this.#last, count, remembered?.ahead())
    const bootstrap = network.output('value')
    const beforeLast = this.rows - count
    for (let i = 0; i < this.rows; i++) {
      if (truncated[i] === 1) continue
      nextValues[i] = i < beforeLast ? values[i + count]! : bootstrap[i - beforeLast]!
    }
    return true
  }

  estimate(lambda: number, advantages: Float32Array, returns: Float32Array): void {
    generalisedAdvantages(this.trajectory, lambda, advantages, returns)
  }

  /** Where episodes ended in step `t`, others begin with the next. */
  #forget(remembered: Remembered, t: number): void {
    const { terminated, truncated } = this.#steps[t]!.out
    remembered.forget(terminated, truncated)
    if (t + 1 === this.#steps.length) return
    const next = (t + 1) * terminated.length
    for (let b = 0; b < terminated.length; b++) this.memory!.begins[next + b] = terminated[b]! | truncated[b]!
  }

  /** Values the final observations of the episodes that were truncated in the step beginning at row `offset` into `nextValues`. */
  #valueFinalObservations(parameters: Arena, offset: number, truncated: Uint8Array): void {
    const { network } = this.#options
    const finals = this.#finalObservations
    const width = finals.length / truncated.length
    let count = 0
    for (let b = 0; b < truncated.length; b++) {
      if (truncated[b] !== 1) continue
      // Packs the rows in place: row b never moves backwards past one still to be read.
      if (count !== b) finals.copyWithin(count * width, b * width, (b + 1) * width)
      count++
    }
    if (count === 0) return
    network.forward(parameters, finals.subarray(0, count * width), count, this.#remembered?.ahead(truncated))
    const valued = network.output('value')
    let row = 0
    for (let b = 0; b < truncated.length; b++) {
      if (truncated[b] === 1) this.trajectory.nextValues[offset + b] = valued[row++]!
    }
  }

  /** Where the next rollout begins; false where its environments began anew. */
  state(fields: StateFields): boolean {
    const { environment, random } = this.#options
    randomField(fields, 'random', random)
    const goesOn = environmentFields(fields, environment, this.#last, random)
    if (goesOn && this.#remembered !== null) fields.array('memory', this.#remembered.states)
    else if (fields.restoring) this.#remembered?.clear()
    return goesOn
  }

  dispose(): void {
    this.#options.environment.close()
  }
}
