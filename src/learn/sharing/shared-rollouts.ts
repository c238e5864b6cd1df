/**
 * Rollouts that several peers collect together, for algorithms that learn from what their own policy just did. Each peer steps its environments a
 * few steps at a time and passes on what it saw; every peer learns from the whole rollout once enough parts of it are there, whoever made them. So a
 * peer never waits: what others do not bring in time it collects itself, and a fast peer collects more. A part that comes late counts for the next
 * rollout, and one that is too old is dropped. Values are this peer's; log-probabilities stay those of the policies that acted, by which the
 * algorithm corrects for them. PPO's clip then also keeps each replica near the others' policies: with its own log-probabilities in their place,
 * replicas drift apart between rounds and end worse than one peer alone.
 */

import type { Arena } from '../../engines/engine.ts'
import type { RunningMoments } from '../../envs/wrappers/moments.ts'
import type { ValueUnits } from '../../envs/wrappers/value-units.ts'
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
  /** Iterations since the policy of a part acted, after which it is dropped. */
  readonly maxLag: number
  /** Of an algorithm that clips its ratios (late-parts.ts). */
  readonly clipped?: ClippedPolicy
}

/** Between the numbers of parts of two groups of environments: no group ever counts as far. */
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
  /** Tells this peer's parts from others'. */
  readonly #id: number
  /** Where the environments write. */
  readonly #experience: Experience
  /** How many times the manifest's environments these are. Each such group makes parts of its own, so that all peers' parts look alike. */
  readonly #groups: number
  /** Steps of one part. */
  readonly #partRows: number
  readonly #parts: Parts
  readonly #late: LateParts | null
  /** As long as a rollout that has not shrunk. */
  readonly #room: Pick<SharedRollouts, 'rows' | 'observations' | 'actions' | 'masks' | 'absent' | 'logProbs'>
  readonly #whole: Trajectory
  /** Of each part, as views. */
  readonly #trajectories: readonly Trajectory[]
  readonly #ahead: Float64Array
  /** What the rollout at hand is made of. */
  #chosen: readonly Part[] = []
  /** Own parts that nobody was shown yet. */
  #unshown: Part[] = []
  /** What others' normalisers have seen, by collector, and whether that is new since it was merged. */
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

  /** Rollouts have so many times fewer parts from now on, one at least: for a peer that averages instead of taking those of others. */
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
    // What others made meanwhile arrives between two calls.
    if (chosen === null) {
      this.#collectPart(parameters, steps)
      return false
    }
    this.#chosen = chosen
    this.#complete(parameters)
    if (this.#heard.size > 0) this.#late?.correct(chosen, this.logProbs, parameters, steps)
    // A peer that fell behind catches up with those whose parts it learned from, by one rollout at a time.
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

  /** The oldest own part that nobody was shown. */
  offer(): Part | null {
    return this.#unshown.shift() ?? null
  }

  take(_author: string, experience: SharedExperience): boolean {
    if (experience.kind !== 'rollout' || experience.part === undefined) return false
    if (!arePlausible(experience.rewards, this.#largestReward)) return false
    this.#parts.add(experience as Part)
    const { collector, normalisers } = experience.part
    // The one heard least recently gives way.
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

  /** Parts that wait are not saved: their steps are made again. */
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
    // Workers get ahead of a slow one only as far as this rollout is likely to need their steps.
    const missing = Math.ceil((this.rows / this.#partRows - this.#parts.waiting) / this.#groups)
    this.#collector.collect(parameters, steps, experience, Math.floor((missing - 1) * (1 - this.#foreignShare)))
    this.#largestReward = largestReward(experience.rewards, this.#largestReward)
    // Episodes that began anew are no continuation of the part before.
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

  /** Averaging brings the same, only later. A joiner took over more than it hears of each at first, and keeps that until then. */
  #mergeNormalisers(moments: readonly RunningMoments[]): void {
    if (!this.#isHeardNew) return
    this.#isHeardNew = false
    for (const [i, each] of moments.entries()) {
      const others = [...this.#heard.values()].map((normalisers) => normalisers[i]!)
      if (others.reduce((sum, { count }) => sum + count, 0) > each.othersCount) each.setOthers(others)
    }
  }

  /** Puts the parts side by side, and values them by `parameters`. */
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

  /** Of what followed each step: the next observation, or the final one of an episode that was truncated. */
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

/** Steps of each environment in a part: the fewest that divide a rollout into at most PARTS_OF_ROLLOUT parts, each of PART_ROWS or all. */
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

/** What belongs to part `index` of `into`. */
function place(from: Actions | Uint8Array, into: Actions | Uint8Array, index: number): void {
  into.set(from, index * from.length)
}
