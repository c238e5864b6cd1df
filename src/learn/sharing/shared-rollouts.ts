/**
 * Shared rollouts for on-policy algorithms. Each peer steps its environments a few steps at a time, and sends the result to the others as a
 * part. Every peer learns from a whole rollout as soon as it has enough parts, whoever collected them. So a peer never waits: it collects
 * whatever the others do not deliver in time, and a fast peer collects more. A late part counts for the next rollout, and one that is too
 * old is dropped.
 *
 * Values come from this peer's critic. Log-probabilities stay those of the policies that collected the steps, so that the algorithm can
 * correct for the difference. PPO's clip then also keeps each replica near the others' policies. With a replica's own log-probabilities
 * instead, replicas drift apart between averaging rounds and end worse than one peer alone.
 */

import type { Arena } from '../../engines/engine.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { ValueUnits } from '../../envs/wrappers/values/units.ts'
import type { RolloutFormat, SharedExperience } from '../../ports/experience.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Normaliser } from '../../ports/replica.ts'
import { seededRandom } from '../../util/random.ts'
import { Collector, type CollectorOptions, type EpisodeRecord, experienceShape } from '../collect/collector.ts'
import { Experience } from '../collect/experience.ts'
import type { RolloutSource } from '../collect/rollout.ts'
import { samplingPolicy } from '../collect/sampling-policy.ts'
import { PART_ROWS, PARTS_OF_ROLLOUT } from '../limits.ts'
import { discountsOf, generalisedAdvantages, type Trajectory } from '../maths/returns.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { StateFields } from '../state.ts'
import { type ClippedPolicy, LateParts } from './late-parts.ts'
import { goesOn, type Part, Parts } from './parts.ts'
import { arePlausible, forgetOldest, formatOf, largestReward, type Sharing, sharedRollout, sharesAll } from './sharing.ts'

interface SharedRolloutsOptions extends CollectorOptions {
  readonly episodes: EpisodeRecord
  /** Steps of each environment in a rollout. */
  readonly length: number
  readonly gamma: number
  /** The largest batch that the network takes. */
  readonly maxRows: number
  /** A part is dropped once its policy is more than this many iterations old. */
  readonly maxLag: number
  /** Set for an algorithm that clips its probability ratios (late-parts.ts). */
  readonly clipped?: ClippedPolicy
}

/** The offset between the part numbers of two sets of environments (see `#groups`). No set ever produces this many parts. */
const GROUP_NUMBERS = 1e12

export class SharedRollouts implements RolloutSource, Sharing {
  readonly format: RolloutFormat
  rows: number
  observations: Float32Array
  actions: Actions
  masks: Uint8Array | null
  absent: Uint8Array | null
  logProbs: Float32Array
  values: Float32Array
  readonly memory = null
  othersSteps = 0
  gamma: number
  readonly #options: SharedRolloutsOptions
  readonly #collector: Collector
  /** Distinguishes this peer's parts from other peers'. */
  readonly #id: number
  /** The buffer into which this peer's collector writes. */
  readonly #experience: Experience
  /**
   * How many times the run's agreed number of environments this peer steps. Each set of that many environments makes its own parts, so that
   * all peers' parts have the same shape.
   */
  readonly #groups: number
  /** Steps of one part. */
  readonly #partRows: number
  readonly #parts: Parts
  readonly #late: LateParts | null
  /** The buffers at a rollout's full size. After `shrink`, only their beginnings are used. */
  readonly #room: Pick<SharedRollouts, 'rows' | 'observations' | 'actions' | 'masks' | 'absent' | 'logProbs'>
  readonly #whole: Trajectory
  /** Views of `#whole`, one per part. */
  readonly #trajectories: readonly Trajectory[]
  readonly #ahead: Float64Array
  /** The parts of the current rollout. */
  #chosen: readonly Part[] = []
  /** This peer's parts that have not been offered to the others yet. */
  #unshown: Part[] = []
  /** Other peers' normaliser statistics, by collector. `#isHeardNew` says whether they have changed since the last merge. */
  readonly #heard = new Map<number, readonly Normaliser[]>()
  #isHeardNew = false
  #number = 0
  #largestReward = 0

  /** Null where the run shares no rollouts. */
  static of(settings: LearnerSettings, options: SharedRolloutsOptions): SharedRollouts | null {
    return sharesAll(settings.experienceShare) ? new SharedRollouts(options, settings.actorSeed, settings.machine?.widening) : null
  }

  constructor(options: SharedRolloutsOptions, actorSeed: number, groups = 1) {
    const { environment, network, clipped, maxLag } = options
    const length = options.length * groups
    const steps = stepsOfPart(length, environment.count / groups)
    const count = length / steps
    const shape = { ...experienceShape(environment, steps), environments: environment.count / groups }
    const { environments, observationSize, actionWidth, discrete, maskSize = 0 } = shape
    const rows = length * environments
    this.#options = options
    this.gamma = options.gamma
    this.#collector = new Collector(options, samplingPolicy)
    this.#id = seededRandom(actorSeed, 'collector').uint32()
    this.#experience = new Experience(experienceShape(environment, steps))
    this.#groups = groups
    this.#partRows = steps * environments
    this.#parts = new Parts({ count, rows, maxLag })
    this.#late = clipped === undefined ? null : new LateParts(network, clipped, maxLag)
    this.format = { ...formatOf(shape, environment.actionSpace), parts: environment.moments.map(({ size }) => size) }
    this.rows = rows
    this.observations = new Float32Array(rows * observationSize)
    this.actions = discrete ? new Int32Array(rows) : new Float32Array(rows * actionWidth)
    this.masks = maskSize === 0 ? null : new Uint8Array(rows * maskSize)
    this.absent = this.#experience.absent && new Uint8Array(rows)
    this.logProbs = new Float32Array(rows)
    this.#whole = {
      ...{ steps: length, environments },
      rewards: new Float32Array(rows),
      discounts: new Float32Array(rows),
      truncated: new Uint8Array(rows),
      values: new Float32Array(rows),
      nextValues: new Float32Array(rows),
    }
    this.#trajectories = Array.from({ length: count }, (_, i) => stretch(this.#whole, steps, i))
    this.#ahead = new Float64Array(environments)
    this.values = this.#whole.values
    this.#room = {
      rows,
      observations: this.observations,
      actions: this.actions,
      masks: this.masks,
      absent: this.absent,
      logProbs: this.logProbs,
    }
  }

  /**
   * Divides the number of parts per rollout by `times`, down to one. This is for a peer that averages parameters instead of taking other
   * peers' parts.
   */
  shrink(times: number): void {
    const { rows, observations, actions, masks, absent, logProbs } = this.#room
    this.rows = Math.max(1, Math.round(this.#trajectories.length / times)) * this.#partRows
    const first = <T extends Actions | Uint8Array>(values: T) => values.subarray(0, (values.length / rows) * this.rows) as T
    this.observations = first(observations)
    this.actions = first(actions)
    this.masks = masks === null ? null : first(masks)
    this.absent = absent === null ? null : first(absent)
    this.logProbs = first(logProbs)
    this.values = first(this.#whole.values)
  }

  collect(parameters: Arena, steps: number): boolean {
    this.othersSteps = 0
    const chosen = this.#parts.take(steps, this.rows / this.#partRows)
    // Collect one part and return, because other peers' parts can arrive only between two calls.
    if (chosen === null) {
      this.#collectPart(parameters, steps)
      return false
    }
    this.#chosen = chosen
    this.#complete(parameters)
    if (this.#heard.size > 0) this.#late?.correct(chosen, this.logProbs, parameters, steps)
    // If the parts come from peers that are further in their schedules (learning rate and so on), this peer's step count catches up with
    // theirs, by at most one extra rollout per iteration.
    const newest = chosen.reduce((most, { part }) => Math.max(most, part.steps), 0)
    this.othersSteps += Math.min(2 * this.rows, Math.max(this.rows, newest - steps))
    return true
  }

  get terminates(): boolean {
    return this.#chosen.some(({ terminated }) => terminated.includes(1))
  }

  estimate(lambda: number, advantages: Float32Array, returns: Float32Array, units?: ValueUnits): void {
    const size = this.#partRows
    for (let i = this.#chosen.length - 1; i >= 0; i--) {
      if (!goesOn(this.#chosen[i]!, this.#chosen[i + 1])) this.#ahead.fill(0)
      const of = (values: Float32Array) => values.subarray(i * size, (i + 1) * size)
      generalisedAdvantages(this.#trajectories[i]!, lambda, of(advantages), of(returns), this.#ahead, units)
    }
  }

  /** This peer's oldest part that has not been offered yet. */
  offer(): Part | null {
    return this.#unshown.shift() ?? null
  }

  take(_author: string, experience: SharedExperience): boolean {
    if (experience.kind !== 'rollout' || experience.part === undefined) return false
    if (!arePlausible(experience.rewards, this.#largestReward)) return false
    this.#parts.add(experience as Part)
    const { collector, normalisers } = experience.part
    // Reinsert the collector, so that the one heard least recently is dropped first.
    this.#heard.delete(collector)
    this.#heard.set(collector, normalisers)
    forgetOldest(this.#heard)
    this.#isHeardNew = true
    return true
  }

  get lateSteps(): number {
    return this.#parts.dropped * this.format.steps * this.format.environments
  }

  describe(statistics: Record<string, number>): void {
    statistics['train/foreign_share'] = this.#foreignShare
    statistics['train/foreign_dropped'] = this.#parts.dropped
  }

  /** Waiting parts are not saved; their steps are collected again after a restore. */
  state(fields: StateFields): boolean {
    return this.#collector.state(fields)
  }

  dispose(): void {
    this.#collector.close()
  }

  get #foreignShare(): number {
    return this.#chosen.filter(({ part }) => part.collector !== this.#id).length / Math.max(1, this.#chosen.length)
  }

  #collectPart(parameters: Arena, steps: number): void {
    const experience = this.#experience
    const { moments } = this.#options.environment
    this.#mergeNormalisers(moments)
    // Fast environment workers may step ahead of a slow one, but only by as many parts as this rollout will probably need from this peer.
    const missing = Math.ceil((this.rows / this.#partRows - this.#parts.waiting) / this.#groups)
    this.#collector.collect(parameters, steps, experience, Math.floor((missing - 1) * (1 - this.#foreignShare)))
    this.#largestReward = largestReward(experience.rewards, this.#largestReward)
    // After a reset, skip a number, so that this part is not taken for a continuation of the previous one.
    this.#number += experience.fresh ? 2 : 1
    const normalisers = moments.map((each) => each.own())
    const { environments } = this.format
    for (let group = 0; group < this.#groups; group++) {
      const place = { collector: this.#id, number: this.#number + group * GROUP_NUMBERS, steps: experience.version, normalisers }
      const part = { ...sharedRollout(experience, group * environments, environments), part: place }
      this.#parts.add(part)
      this.#unshown.push(part)
      if (this.#unshown.length > this.#trajectories.length) this.#unshown.shift()
    }
    this.othersSteps -= experience.rewards.length
  }

  /**
   * Merges the normaliser statistics that came with other peers' parts. Parameter averaging would deliver them too, but later. A peer that
   * has just joined keeps the statistics that it downloaded with the weights, until the received ones have more samples.
   */
  #mergeNormalisers(moments: readonly RunningMoments[]): void {
    if (!this.#isHeardNew) return
    this.#isHeardNew = false
    for (const [i, each] of moments.entries()) {
      const others = [...this.#heard.values()].map((normalisers) => normalisers[i]!)
      if (others.reduce((sum, { count }) => sum + count, 0) > each.othersCount) each.setOthers(others)
    }
  }

  /** Concatenates the chosen parts into the rollout's arrays, and computes their values under `parameters`. */
  #complete(parameters: Arena): void {
    const { rewards, discounts, truncated } = this.#whole
    const terminated = new Uint8Array(discounts.length)
    const handedOver = new Uint8Array(discounts.length)
    this.absent?.fill(0)
    for (const [i, part] of this.#chosen.entries()) {
      place(part.observations, this.observations, i)
      place(part.actions, this.actions, i)
      if (part.masks !== undefined) place(part.masks, this.masks!, i)
      if (part.absent !== undefined) place(part.absent, this.absent!, i)
      if (part.handedOver !== undefined) place(part.handedOver, handedOver, i)
      place(part.logProbs, this.logProbs, i)
      place(part.rewards, rewards, i)
      place(part.terminated, terminated, i)
      place(part.truncated, truncated, i)
    }
    discountsOf(terminated, this.gamma, discounts, handedOver)
    this.#value(parameters, this.observations, this.values)
    for (const [i, part] of this.#chosen.entries()) this.#valueNext(parameters, part, this.#trajectories[i]!)
  }

  /** Computes the value that follows each step: that of the next observation, or of a truncated episode's final observation. */
  #valueNext(parameters: Arena, { lastObservations, finalObservations }: Part, trajectory: Trajectory): void {
    const { environments, truncated, values, nextValues } = trajectory
    nextValues.set(values.subarray(environments))
    this.#value(parameters, lastObservations, nextValues.subarray(nextValues.length - environments))
    const finals = new Float32Array(finalObservations.length / this.format.observationSize)
    this.#value(parameters, finalObservations, finals)
    for (let i = 0, final = 0; i < truncated.length; i++) if (truncated[i] === 1) nextValues[i] = finals[final++]!
  }

  /** Values of `observations` [n, d] into `values` [n]. */
  #value(parameters: Arena, observations: Float32Array, values: Float32Array): void {
    const { network, maxRows } = this.#options
    const width = this.format.observationSize
    for (let from = 0; from < values.length; from += maxRows) {
      const to = Math.min(from + maxRows, values.length)
      network.forward(parameters, observations.subarray(from * width, to * width), to - from)
      values.set(network.output('value'), from)
    }
  }
}

/**
 * The steps per environment in a part: the smallest divisor of `length` that gives at most PARTS_OF_ROLLOUT parts of at least PART_ROWS
 * steps each, or else the whole rollout.
 */
export function stepsOfPart(length: number, environments: number): number {
  const least = Math.min(length, Math.max(Math.ceil(length / PARTS_OF_ROLLOUT), Math.ceil(PART_ROWS / environments)))
  for (let steps = least; ; steps++) if (length % steps === 0) return steps
}

function stretch(whole: Trajectory, steps: number, index: number): Trajectory {
  const size = steps * whole.environments
  const of = <T extends Float32Array | Uint8Array>(values: T) => values.subarray(index * size, (index + 1) * size) as T
  const { environments, rewards, discounts, truncated, values, nextValues } = whole
  return {
    ...{ steps, environments, rewards: of(rewards), discounts: of(discounts) },
    ...{ truncated: of(truncated), values: of(values), nextValues: of(nextValues) },
  }
}

/** Copies `from` to the position of part `index` in `into`. */
function place(from: Actions | Uint8Array, into: Actions | Uint8Array, index: number): void {
  into.set(from, index * from.length)
}
