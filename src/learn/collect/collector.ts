/**
 * The only loop that steps environments for training. It fills an `Experience` with T steps of each environment under a `RolloutPolicy`,
 * and handles action masks, recurrent state, agents that sit out a step (`absent`), the turns of two-player games, and final observations
 * for every algorithm. Episodes continue across rollouts. Nothing is allocated per step.
 *
 * The environments may be split into lanes: sets of adjacent rows that one worker process or thread steps together.
 * Each lane then makes its T steps at its own pace, and the policy acts for one lane while the others step. While a slow lane
 * finishes, the others may continue into the next rollouts, as far as the caller allows. The order of random draws then depends on timing.
 *
 * A learner that collects during its update calls `open`, then `advance` as often as it can, and `collect` when it needs the rollout.
 */

import type { Arena, EngineNetwork } from '../../engines/engine.ts'
import { readInfo } from '../../envs/contract/infos/read.ts'
import type { FinalInfo } from '../../envs/contract/running-episodes.ts'
import { drawSeed } from '../../envs/contract/seeds.ts'
import { sizeOf } from '../../envs/contract/spaces.ts'
import type { Movers, TeamStep, VectorBuffers } from '../../envs/contract/types.ts'
import { writeGoalInfo } from '../../envs/javascript/adapting/goal-infos.ts'
import type { FaultAccount, Screen } from '../../envs/wrappers/layer.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { copy } from '../../util/copy.ts'
import type { SeededRandom } from '../../util/random.ts'
import { AHEAD_BYTES } from '../limits.ts'
import { maskSize } from '../maths/masks.ts'
import type { Actions } from '../networks/heads/head.ts'
import { Remembered } from '../networks/memory.ts'
import { environmentFields, randomField, type StateFields } from '../state.ts'
import type { CorrelatedNoise } from './correlated-noise.ts'
import { Experience, type ExperienceShape, type ExperienceStep } from './experience.ts'
import { faultEpisodeFields, faultTotalFields } from './fault-fields.ts'
import type { TrainingVector } from './lanes.ts'
import { excursionFields, rangeFields } from './screen-fields.ts'
import type { Signs } from './signs.ts'

/** Counts steps and episodes: one call per step of all environments. */
export interface EpisodeRecord {
  /** Collects the symptoms of a run that does not learn, such as continuous actions that stay at their bounds. */
  readonly signs?: Signs
  record(rewards: Float32Array, terminated: Uint8Array, truncated: Uint8Array, team?: TeamStep, finalInfo?: FinalInfo): void
}

/** A second policy that plays one side in some rows of a game. */
export interface OtherPlayer {
  /**
   * Called after the policy has acted in `step`. Replaces the actions of this player's moves, and flags those rows absent, so that nothing
   * is learned from them. May overwrite the outputs of `network`.
   */
  reply(step: ExperienceStep, turn: Turn, network: EngineNetwork, random: SeededRandom): void
}

export interface CollectorOptions {
  readonly environment: TrainingVector & { readonly rival?: OtherPlayer }
  /** Must accept at least as many rows as the environment has. */
  readonly network: EngineNetwork
  readonly random: SeededRandom
  /** Null or absent if the actions' noise is independent between steps. */
  readonly noise?: CorrelatedNoise | null
  /** Environment i is seeded with `seed` + i. */
  readonly seed: number
  /** Receives each step once all environments have made it. If absent, the consumer of the rollout counts the episodes. */
  readonly episodes?: EpisodeRecord
}

/** The rows for which the policy acts now (one lane, or all environments), and the rollout that they write to. */
export interface Turn {
  readonly environment: WrappedVector
  /** The index of the lane's first row in the whole vector. */
  readonly first: number
  /** The recurrent state of these rows, or null if the network is not recurrent. */
  readonly remembered: Remembered | null
  readonly into: Experience
  readonly parameters: Arena
}

/** The part of collecting that differs between algorithms: how actions are chosen, and what is recorded with them. */
export interface RolloutPolicy {
  /**
   * Writes the actions of a step whose observations and masks are set. If the user's own program chooses the actions, the environment has a
   * method `taken`. `act` calls that method to overwrite the policy's actions with those that the program really took.
   */
  act(step: ExperienceStep, turn: Turn): void
  /** Converts sampled `actions` to those that the environments receive. */
  executable(actions: Actions): Actions
  /**
   * Called if the step truncated episodes, so that the policy can compute the values to bootstrap from. The final observations are the rows
   * [from, to) of `into.finalObservations`. The recurrent state has not been reset yet.
   */
  bootstrap?(step: ExperienceStep, turn: Turn, from: number, to: number): void
}

/**
 * Called between two steps of a lane, with the number of steps that the lane has made in this rollout. The function may sleep. If it
 * returns true, the rollout ends early, as soon as all lanes have made the steps that the fastest lane has begun.
 */
export type EndsAt = (made: number) => boolean

interface Part extends Turn {
  into: Experience
  parameters: Arena
  /** The steps that this lane has made since the start of the rollout being collected. */
  at: number
  /** True if the policy has acted for step `at`, and the step's result is outstanding. */
  stepping: boolean
  /** The observations with which this lane's next rollout begins [rows, d]. */
  readonly current: Float32Array
}

export class Collector {
  readonly #options: CollectorOptions
  readonly #parts: readonly Part[]
  readonly #policy: RolloutPolicy
  /** The rollout being collected, followed by later ones that fast lanes have already begun. */
  readonly #open: Experience[] = []
  readonly #spare: Experience[] = []
  #fresh = true
  /**
   * Set between `open` and `collect`, while a rollout is collected ahead. `random`, `ranges` and `faultTotals` are the state of the random
   * stream, the screens and the penalty for faults at `open`. A checkpoint saves that state, because it does not depend on how far the
   * rollout has got.
   */
  #early: {
    readonly version: number
    readonly length: number
    readonly random: SeededRandom['state']
    readonly ranges: readonly Uint8Array[]
    readonly faultTotals: readonly Float64Array[]
  } | null = null

  /** Resets all environments. */
  constructor(options: CollectorOptions, createPolicy: (options: CollectorOptions) => RolloutPolicy) {
    const { environment: whole, network, seed } = options
    this.#options = options
    this.#policy = createPolicy(options)
    let end = 0
    this.#parts = (whole.split?.vectors ?? [whole]).map((environment) => {
      const { count, observationSpace } = environment
      const current = new Float32Array(count * observationSpace.low.length)
      end += count
      // `collect` sets `into` and `parameters` before anything reads them.
      const turn = { environment, first: end - count, remembered: Remembered.of(network, count), into: null!, parameters: null! }
      return { ...turn, current, at: 0, stepping: false }
    })
    this.#reset(seed)
  }

  /** A copy of all rows' recurrent state at the start of the next rollout. Undefined if the network is not recurrent. */
  get memory(): { readonly states: Float32Array } | undefined {
    if (this.#parts[0]!.remembered === null) return undefined
    const units = this.#options.network.spec.memory!
    const states = new Float32Array(this.#options.environment.count * units)
    for (const { remembered, first } of this.#parts) states.set(remembered!.states, first * units)
    return { states }
  }

  /** The largest number of steps of the next rollout that any lane has made or begun. */
  get begunLength(): number {
    return Math.max(...this.#parts.map(({ at, stepping }) => at + Number(stepping)))
  }

  /**
   * Begins to collect the next rollout ahead: `advance` may now make up to `length` steps, and `collect` must then complete the rollout
   * with the same `into`. Returns false, and does nothing, if no worker threads or processes step the environments. It also returns false
   * if checkpoints hold the environments' state, or if a game's `rival` (an earlier snapshot that plays one side) may be replaced in the
   * meantime, since the results would then depend on timing.
   */
  open(parameters: Arena, version: number, into: Experience, length = into.shape.steps): boolean {
    const { environment, random } = this.#options
    if (!environment.hasAnswer || !environment.begin || environment.saveState || (environment.rival && !environment.split)) return false
    this.#take(into, version, parameters)
    this.#early ??= {
      version,
      length,
      random: random.state,
      ranges: this.#screens.map((screen) => screen.saveRanges()),
      faultTotals: this.#faultAccounts.map(({ totals }) => totals.slice()),
    }
    return true
  }

  /**
   * Takes the step results that have arrived from the workers, and sends the workers their next actions. With `waits`, it waits for one
   * result. Returns false once nothing is left to do before `collect`.
   */
  advance(waits: boolean): boolean {
    if (this.#early === null) return false
    const { version, length } = this.#early
    const { split, hasAnswer } = this.#options.environment
    const parts = this.#parts
    for (let taken = 0; ; taken++) {
      let isStepping = false
      for (const part of parts) {
        if (!part.stepping && part.at < length) this.#act(part, version)
        isStepping ||= part.stepping
      }
      if (!isStepping || taken === parts.length || !((waits && taken === 0) || hasAnswer!(split !== undefined))) return isStepping
      this.#step(parts[split?.next() ?? 0]!)
    }
  }

  /**
   * Fills `into` with the next steps under `parameters`, the policy after `version` updates, and returns the rollout's length.
   *
   * Fast lanes may meanwhile continue into at most `ahead` further rollouts of the same shape. Later calls return those rollouts, with the
   * version under which they were begun. If `ahead` is 0, `length` may be less than `into` has room for, but not less than `begunLength`,
   * and `endsAt` may end the rollout even sooner.
   */
  collect(parameters: Arena, version: number, into: Experience, ahead = 0, length = into.shape.steps, endsAt?: EndsAt): number {
    const { split } = this.#options.environment
    const parts = this.#parts
    let limit = length * (split === undefined ? 1 : 1 + Math.min(ahead, Math.floor(AHEAD_BYTES / into.bytes.length)))
    this.#take(into, version, parameters)
    this.#early = null
    for (const part of parts) if (!part.stepping && part.at < limit) this.#act(part, version)
    for (let done = this.#record(0); done < length;) {
      const part = parts[split?.next() ?? 0]!
      this.#step(part)
      done = this.#record(done)
      if (part.at < limit && endsAt?.(part.at)) limit = length = this.begunLength
      if (part.at < limit) this.#act(part, version)
    }
    if (split !== undefined) into.sortFinals()
    for (const part of parts) {
      if (length < into.shape.steps) part.current.set(into.rows(part.first, part.environment.count)[length]!.observations)
      part.at -= length
    }
    this.#open.shift()
    this.#options.noise?.endRollout()
    const actions = length < into.shape.steps ? into.actions.subarray(0, (into.actions.length / into.shape.steps) * length) : into.actions
    this.#options.episodes?.signs?.noteActions(actions, this.#options.environment.actionSpace)
    this.#options.episodes?.signs?.recorder.note(into, length)
    return length
  }

  /**
   * Saves or restores the point at which the next rollout begins. Returns false if the episodes cannot be continued, which is always so
   * with lanes; a restore then resets the environments.
   */
  state(fields: StateFields): boolean {
    const { environment, random } = this.#options
    const { current, remembered } = this.#parts[0]!
    randomField(fields, 'random', this.#early === null ? random : { state: this.#early.random })
    rangeFields(fields, this.#screens, this.#early?.ranges)
    faultTotalFields(fields, this.#faultAccounts, this.#early?.faultTotals)
    const continues = environment.split === undefined && environmentFields(fields, environment, current, random)
    if (continues && environment.screen) excursionFields(fields, environment.screen)
    if (continues && environment.faultAccount) faultEpisodeFields(fields, environment.faultAccount)
    if (continues && remembered !== null) fields.array('memory', remembered.states)
    this.#options.noise?.state(fields, continues)
    if (!fields.restoring) return continues
    if (environment.split !== undefined) this.#reset(drawSeed(random))
    if (!continues) for (const part of this.#parts) part.remembered?.clear()
    this.#fresh = !continues
    return continues
  }

  close(): void {
    this.#options.environment.close()
  }

  /** The wrapper screenOutliers of each lane. Empty without that wrapper. */
  get #screens(): Screen[] {
    return this.#parts.flatMap(({ environment }) => environment.screen ?? [])
  }

  get #faultAccounts(): FaultAccount[] {
    return this.#parts.flatMap(({ environment }) => environment.faultAccount ?? [])
  }

  #reset(seed: number): void {
    this.#options.environment.split?.reset(seed)
    for (const { environment, first, current } of this.#parts) environment.reset(seed + first, current)
  }

  /** Makes `into` the first open rollout, and copies into it any steps that lanes have already made of that rollout. */
  #take(into: Experience, version: number, parameters: Arena): void {
    const [begun] = this.#open
    for (const part of this.#parts) part.parameters = parameters
    this.#open[0] = into
    if (begun === undefined) into.begin(version, this.#fresh)
    else if (begun !== into) {
      into.copy(begun)
      this.#spare.push(begun)
    }
    this.#fresh = false
  }

  /** Records the steps of the first open rollout, starting at `from`, that all lanes have made. Returns the total number of such steps. */
  #record(from: number): number {
    const { steps } = this.#open[0]!
    let done = steps.length
    for (const { at } of this.#parts) done = Math.min(done, at)
    for (let t = from; t < done; t++) {
      const { rawRewards, out, team, finalInfo } = steps[t]!
      this.#options.episodes?.record(rawRewards, out.terminated, out.truncated, team, finalInfo)
    }
    return done
  }

  /** The buffers for the lane's step `at`. Also points `part.into` at the rollout that holds them. */
  #stepOf(part: Part): ExperienceStep {
    const { length } = this.#open[0]!.steps
    part.into = this.#open[Math.floor(part.at / length)]!
    return part.into.rows(part.first, part.environment.count)[part.at % length]!
  }

  #act(part: Part, version: number): void {
    const { environment, first, remembered, at } = part
    const { shape } = this.#open[0]!
    if (at === this.#open.length * shape.steps) {
      const next = this.#spare.pop() ?? new Experience(shape)
      next.begin(version, false)
      this.#open.push(next)
    }
    const step = this.#stepOf(part)
    if (at % shape.steps === 0) {
      step.observations.set(part.current)
      if (remembered !== null) part.into.memory.set(remembered.states, first * shape.memory!)
    }
    part.into.stored?.write((at % shape.steps) * shape.environments + first, step.observations)
    step.masks?.set(environment.actionMasks!.observations)
    step.absent?.fill(0)
    // Temporarily store the player to move. `noteHandovers` converts the flags after the step.
    step.handedOver?.set(environment.movers!.observations)
    this.#policy.act(step, part)
    this.#options.environment.rival?.reply(step, part, this.#options.network, this.#options.random)
    part.stepping = true
    if (environment !== this.#options.environment || this.#early !== null) environment.begin!(this.#policy.executable(step.actions))
  }

  #step(part: Part): void {
    const step = this.#stepOf(part)
    const { environment, remembered, into, first } = part
    const { out, rawRewards, team } = step
    const { steps, environments, values } = into.shape
    environment.step(this.#policy.executable(step.actions), out)
    copy(environment.rawRewards ?? out.rewards, rawRewards)
    if (environment.held) step.held.set(environment.held)
    team?.absent.set(environment.team!.absent)
    team?.over.set(environment.team!.over)
    if (step.handedOver !== null) noteHandovers(step.handedOver, out, environment.movers!)
    const before = into.finalRows.length
    const row = (part.at % steps) * environments + first
    keepFinals(step, environment, into, row)
    if (environment.finalInfo !== undefined) keepInfos(step, environment, into, row)
    if (into.shape.keepsTerminal)
      for (let i = 0; i < environment.count; i++) writeGoalInfo(step.goalInfos, i, environment.goalInfo?.(i) ?? '')
    if (into.finalRows.length > before) {
      this.#policy.bootstrap?.(step, part, before, into.finalRows.length)
      if (values === true) into.finalRows.length = 0
    }
    remembered?.forget(out.terminated, out.truncated)
    part.stepping = false
    if (++part.at % steps === 0) part.current.set(out.observations)
  }
}

/** Converts `flags` in place. On entry each row holds the player who moved, and on return 1 if the other player moves next. */
function noteHandovers(flags: Uint8Array, { terminated, truncated }: VectorBuffers, movers: Movers): void {
  for (let row = 0; row < flags.length; row++) {
    const next = (truncated[row] === 1 ? movers.finalObservations : movers.observations)[row]
    flags[row] = terminated[row] === 0 && next !== flags[row] ? 1 : 0
  }
}

/**
 * Appends to `into` the final observations and masks of the rows truncated in this step (and terminated ones, with `keepsTerminal`).
 * `first` is the step's first row in `into`.
 */
function keepFinals({ out }: ExperienceStep, { actionMasks }: WrappedVector, into: Experience, first: number): void {
  for (let row = 0; row < out.truncated.length; row++) {
    if (out.truncated[row] !== 1 && !(into.shape.keepsTerminal && out.terminated[row] === 1)) continue
    const place = into.finalRows.push(first + row) - 1
    copyRow(out.finalObservations, row, into.finalObservations, place, into.shape.observationSize)
    if (into.finalMasks !== null) copyRow(actionMasks!.finalObservations, row, into.finalMasks, place, into.shape.maskSize!)
  }
}

function keepInfos({ out, team }: ExperienceStep, environment: WrappedVector, into: Experience, first: number): void {
  for (let row = 0; row < environment.count; row += team?.agents ?? 1) {
    if ((team?.over[row] ?? out.terminated[row]! | out.truncated[row]!) === 0) continue
    const info = readInfo(environment.finalInfo!(row))
    if (info !== undefined) into.finalInfos.set(first + row, info)
  }
}

function copyRow<T extends Float32Array | Uint8Array>(from: T, row: number, into: T, to: number, width: number): void {
  for (let i = 0; i < width; i++) into[to * width + i] = from[row * width + i]!
}

/** The shape of a rollout of `steps` steps of `environment`. If `network` is recurrent, the rollout includes its initial state. */
export function experienceShape(environment: TrainingVector, steps: number, network?: NetworkSpec): ExperienceShape {
  const { actionSpace, count, observationSpace } = environment
  return {
    steps,
    environments: count,
    observationSize: observationSpace.low.length,
    actionWidth: sizeOf(actionSpace),
    discrete: actionSpace.kind === 'discrete',
    maskSize: maskSize(environment),
    ...(environment.keepsTerminal && { keepsTerminal: true }),
    ...(environment.team === undefined ? {} : { agents: environment.team.agents }),
    ...(environment.movers === undefined ? {} : { players: 2 }),
    ...(network?.memory === undefined ? {} : { memory: network.memory }),
  }
}
