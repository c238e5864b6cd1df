/**
 * The one loop that steps environments for training. It fills an `Experience` with T steps under a `RolloutPolicy`, and handles action masks,
 * recurrent state, absent agents and final observations for every algorithm. Episodes continue across rollouts. Nothing is allocated per step.
 *
 * With several vectors, each steps in its own processes while the policy acts in the others. They act, and draw random numbers, in a fixed
 * order, however long their steps take.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { sizeOf } from '../../envs/spaces.ts'
import type { TeamStep, VectorBuffers } from '../../envs/types.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/learner.ts'
import type { SeededRandom } from '../../util/random.ts'
import { maskSize } from '../maths/masks.ts'
import type { Actions } from '../networks/heads/head.ts'
import { Remembered } from '../networks/memory.ts'
import { environmentFields, randomField, type StateFields } from '../state.ts'
import type { Experience, ExperienceShape, ExperienceStep } from './experience.ts'

/** Counts steps and episodes: one call per step of all environments. */
export interface EpisodeRecord {
  record(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep): void
}

export interface CollectorOptions {
  /** Vectors with the same spaces, side by side. */
  readonly environments: readonly WrappedVector[]
  /** Takes at least as many rows as there are environments. */
  readonly network: EngineNetwork
  readonly random: SeededRandom
  /** Row i of the environments is seeded with `seed` + i. */
  readonly seed: number
  /** Receives each step of a single vector as it happens. Absent: the reader of the rollout counts. */
  readonly episodes?: EpisodeRecord
}

/** The vector whose turn it is, and the rollout that is being collected. */
export interface Turn {
  readonly environment: WrappedVector
  /** Rows of the vectors before it. */
  readonly first: number
  /** Recurrent state of its rows; null: the network has none. */
  readonly remembered: Remembered | null
  readonly into: Experience
  readonly parameters: Arena
}

/** What differs between algorithms while they collect. */
export interface RolloutPolicy {
  /** Writes the actions of a step whose observations and masks are set. Where the environment has `taken`, those actions replace its own. */
  act(step: ExperienceStep, turn: Turn): void
  /** What the environments are given for `actions`. */
  executable(actions: Actions): Actions
  /** The step truncated episodes: their final observations are rows `from` to before `to` of `into.finalObservations`. Recurrent state is not yet reset. */
  bootstrap?(step: ExperienceStep, turn: Turn, from: number, to: number): void
}

interface Part extends Turn {
  into: Experience
  parameters: Arena
  /** Its rows of `into`. */
  steps: readonly ExperienceStep[]
  /** Where the next rollout begins [rows, d]. */
  readonly current: Float32Array
}

export class Collector {
  readonly #parts: readonly Part[]
  readonly #policy: RolloutPolicy
  readonly #random: SeededRandom
  readonly #episodes: EpisodeRecord | undefined
  #fresh = true

  /** Resets all environments. */
  constructor(options: CollectorOptions, createPolicy: (options: CollectorOptions) => RolloutPolicy) {
    const { environments, network, random, seed, episodes } = options
    this.#policy = createPolicy(options)
    this.#random = random
    this.#episodes = episodes
    this.#parts = environments.map((environment, i) => {
      const first = rowsOf(environments.slice(0, i))
      const current = new Float32Array(environment.count * environment.observationSpace.low.length)
      environment.reset(seed + first, current)
      // `collect` sets the last three before anything reads them.
      return {
        environment,
        first,
        current,
        remembered: Remembered.of(network, environment.count),
        into: null!,
        parameters: null!,
        steps: [],
      }
    })
  }

  /** Recurrent state of the first vector, where the next rollout begins; null: the network has none. */
  get remembered(): Remembered | null {
    return this.#parts[0]!.remembered
  }

  /** Fills `into` with the next steps under `parameters`, the policy after `version` updates. */
  collect(parameters: Arena, version: number, into: Experience): void {
    const parts = this.#parts
    into.version = version
    into.fresh = this.#fresh
    this.#fresh = false
    for (const part of parts) {
      part.into = into
      part.parameters = parameters
      part.steps = into.rows(part.first, part.environment.count)
      part.steps[0]!.observations.set(part.current)
      if (part.remembered !== null) into.memory.set(part.remembered.states, part.first * into.shape.memory!)
      this.#act(part, part.steps[0]!)
    }
    let finals = 0
    for (let t = 0; t < into.steps.length; t++) {
      for (const part of parts) {
        const step = part.steps[t]!
        finals = this.#step(part, step, into.shape.values === true ? 0 : finals)
        if (t + 1 < part.steps.length) this.#act(part, part.steps[t + 1]!)
        else part.current.set(step.out.observations)
      }
    }
  }

  /** Where the next rollout begins; false where the environments were reset instead. */
  state(fields: StateFields): boolean {
    randomField(fields, 'random', this.#random)
    let continues = true
    // Several vectors live in other processes and cannot be saved, so their field names never collide.
    for (const { environment, current, remembered } of this.#parts) {
      if (!environmentFields(fields, environment, current, this.#random)) {
        continues = false
        if (fields.restoring) remembered?.clear()
      } else if (remembered !== null) fields.array('memory', remembered.states)
    }
    if (fields.restoring) this.#fresh = !continues
    return continues
  }

  close(): void {
    for (const { environment } of this.#parts) environment.close()
  }

  #act(part: Part, step: ExperienceStep): void {
    step.masks?.set(part.environment.actionMasks!.observations)
    this.#policy.act(step, part)
    if (this.#parts.length > 1) part.environment.begin?.(this.#policy.executable(step.actions))
  }

  /** `finals`: how many final observations the rollout holds; returns how many it holds afterwards. */
  #step(part: Part, step: ExperienceStep, finals: number): number {
    const { environment, remembered, into } = part
    const { out, rawRewards, team } = step
    environment.step(this.#policy.executable(step.actions), out)
    rawRewards.set(environment.rawRewards ?? out.rewards)
    team?.absent.set(environment.team!.absent)
    team?.over.set(environment.team!.over)
    this.#episodes?.record(rawRewards, out.terminated, out.truncated, team)
    const kept = keepFinals(out, environment, into, finals)
    if (kept > finals) this.#policy.bootstrap?.(step, part, finals, kept)
    remembered?.forget(out.terminated, out.truncated)
    return kept
  }
}

/** Packs the final observations of the rows truncated in this step, and their masks, behind the `count` there are; returns the new count. */
function keepFinals(
  { truncated, finalObservations }: VectorBuffers,
  { actionMasks }: WrappedVector,
  into: Experience,
  count: number,
): number {
  let kept = count
  for (let row = 0; row < truncated.length; row++) {
    if (truncated[row] !== 1) continue
    copyRow(finalObservations, row, into.finalObservations, kept, into.shape.observationSize)
    if (into.finalMasks !== null) copyRow(actionMasks!.finalObservations, row, into.finalMasks, kept, into.shape.maskSize!)
    kept++
  }
  return kept
}

function copyRow<T extends Float32Array | Uint8Array>(from: T, row: number, into: T, to: number, width: number): void {
  for (let i = 0; i < width; i++) into[to * width + i] = from[row * width + i]!
}

/** Rows of all vectors together. */
export function rowsOf(environments: readonly WrappedVector[]): number {
  return environments.reduce((sum, { count }) => sum + count, 0)
}

/** The shape of rollouts of `steps` steps of `environment`; `network`: whose memory they begin with. */
export function experienceShape(environment: WrappedVector, steps: number, network?: NetworkSpec): ExperienceShape {
  const { actionSpace, count, observationSpace } = environment
  return {
    steps,
    environments: count,
    observationSize: observationSpace.low.length,
    actionWidth: sizeOf(actionSpace),
    discrete: actionSpace.kind === 'discrete',
    maskSize: maskSize(environment),
    ...(environment.team === undefined ? {} : { agents: environment.team.agents }),
    ...(network?.memory === undefined ? {} : { memory: network.memory }),
  }
}
