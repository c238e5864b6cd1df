/** Holds the state on which a running learner's rollout and minibatch sizes depend, and computes each iteration's sizes with sizes.ts. */

import { hasTrials } from '../../envs/contract/options/trials.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import type { Growing } from '../../ports/group.ts'
import type { Division } from '../../ports/learner.ts'
import type { Circumstances, Horizon, LearnerSettings } from '../../ports/learner-settings.ts'
import { numberField, type StateFields } from '../state.ts'
import {
  type Demand,
  expectedSteps,
  growingOf,
  grownSteps,
  type IterationSizes,
  type Layout,
  type RunSizes,
  sizesAlone,
  sizesInGossip,
  sizesInGroup,
} from './sizes.ts'

export class Sizer {
  /**
   * Returns the steps that the replica has learned from, the position of the schedules, and this peer's own steps. The learner replaces
   * this function.
   */
  position = (): readonly [steps: number, scheduleAt: number, ownSteps: number] => [0, 0, 0]
  /** The factor by which peers that average parameters divide the rollout and the minibatch, from the next iteration on. */
  shrink = 1
  /** How gossip peers divide a rollout among them. Null if they do not. */
  division: Division | null = null
  /** The sum of all members' `demand` for environments in the group's last iteration. It is equal on all members. */
  groupDemand: Demand = [0, 0]
  readonly demand: Demand
  run: RunSizes
  readonly layout: Layout
  /** The fewest environments that a shard can step: one for each worker, or its whole vector. */
  readonly leastEach: number
  /**
   * Whether this peer steps all its environments, however small its share of a rollout is in gossip or in a group. That is so if the user
   * set their number, gave each its own options with `{index}`, or steps them from another program. It is also so if they play
   * meta-learning trials, or if they wait concurrently, so that stepping fewer would take just as long.
   */
  readonly #keepsAll: boolean
  readonly #horizon: Horizon & Circumstances
  readonly #runFor: (agents: number) => RunSizes

  /**
   * `runFor` gives the run's sizes for a number of agents per environment. `isGiven` is true if the user set the number of environments, or
   * gave each its own options with `{index}`.
   */
  constructor(settings: LearnerSettings, runFor: (agents: number) => RunSizes, isGiven: boolean) {
    this.run = runFor(1)
    const { environments = this.run.environments, shards = 1, workers = 1, wholeVectors } = settings.machine ?? {}
    this.layout = { environments, shards }
    this.leastEach = wholeVectors ? environments / shards : Math.max(workers / shards, Number(settings.environment.options.processes) || 1)
    const isProgram = sourceOf(settings.environment.id).kind === 'program'
    this.#keepsAll = isGiven || isProgram || hasTrials(settings.environment.options) || settings.machine?.step?.waitsTogether === true
    this.demand = [workers > 1 ? environments : 0, this.#keepsAll ? environments : this.leastEach]
    this.#horizon = settings.algorithm
    this.#runFor = runFor
  }

  /** Sets the agents per environment, which are known only once the environment has been created. Call this before asking for sizes. */
  setAgents(agents: number): void {
    this.run = this.#runFor(agents)
  }

  /** The sizes that the manifest states. Peers measure their speeds in iterations of these sizes. */
  get stated(): IterationSizes {
    return sizesAlone({ ...this.run, rule: null }, { environments: this.run.environments, shards: 1 }, 0)
  }

  get growing(): Growing | undefined {
    const [steps, scheduleAt] = this.position()
    return growingOf(this.run, this.layout, this.#sizingSteps(expectedSteps(this.#horizon, steps, scheduleAt)), this.leastEach, this.demand)
  }

  alone(): IterationSizes {
    const [steps, scheduleAt, ownSteps] = this.position()
    const expected = (made: number): number => expectedSteps(this.#horizon, made, scheduleAt)
    // A peer that has joined takes over the step count of the replica that it copied, but may not know how much of the budget those steps
    // took.
    const runSteps = Math.min(expected(steps), steps + expected(ownSteps))
    const { run, layout, division } = this
    if (division === null) return sizesAlone(run, layout, this.#sizingSteps(runSteps), this.shrink)
    const { horizonCounts, horizonSteps, horizonSeconds } = this.#horizon
    const ofSwarm = horizonCounts === 'peer' && horizonSeconds === undefined ? division.peers * horizonSteps : 0
    const sized = this.#sizingSteps(Math.max(runSteps, ofSwarm), ofSwarm > 0 ? division.peers * ownSteps : 0)
    const sizes = sizesInGossip(run, layout, sized, division, this.#keepsAll ? layout.environments : this.leastEach)
    return this.#keepsAll ? { ...sizes, shortFragment: 0 } : sizes
  }

  /**
   * The sizes of an iteration in which this peer collects `share` of a group's rollout. `scheduleAt` is the position of the schedules that
   * the members have agreed on.
   */
  inGroup(share: number, scheduleAt = this.position()[1], growth = 1): IterationSizes {
    const steps = this.#sizingSteps(expectedSteps(this.#horizon, this.position()[0], scheduleAt))
    return sizesInGroup(this.run, this.layout, steps, {
      share,
      growth,
      demand: this.groupDemand,
      ownDemand: this.demand,
      leastEach: this.leastEach,
      keepsAll: this.#keepsAll,
    })
  }

  /**
   * The run length for which sizes are chosen now. It is below `expected` early in a long run (see `grownSteps`). `swarmSteps` estimates
   * the steps of all gossip peers, for runs in which the replica's own count leaves them out.
   */
  #sizingSteps(expected: number, swarmSteps = 0): number {
    return grownSteps(expected, Math.max(swarmSteps, this.position()[0]))
  }

  state(fields: StateFields): void {
    if (fields.restoring ? fields.has('shrink') : this.shrink !== 1) this.shrink = numberField(fields, 'shrink', this.shrink)
  }
}
