/**
 * The vector environment that clients get from the host. It checks their arguments, and divides their calls among the lanes. Whatever may
 * bring a fault goes through the supervisor.
 */
import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import { allocateBuffers, allocateMasks, allocateMovers, checkBuffers, checkLength } from '../contract/buffers.ts'
import type { Picture } from '../contract/picture.ts'
import { checkActions, episodeOver, sizeOf } from '../contract/spaces.ts'
import { endAbsentSteps, teamRows } from '../contract/team-rows.ts'
import type { ActionMasks, BoxSpace, Lanes, Movers, Space, TeamRows, VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { Lane } from './lane.ts'
import { ask, type Channels } from './protocol.ts'
import { packStates, unpackStates } from './states.ts'

/** What a vector needs from its supervisor. */
export interface Keeper {
  lanes: readonly Lane[]
  readonly isOpen: boolean
  /** Throws unless `isOpen`. */
  readonly channels: Channels
  /** Begins episodes in the instances whose first row is flagged, or in all. The lanes have not shown them yet. */
  reset(seed: number | null, flags: Uint8Array | null): void
  /** Waits for the step of a lane, and writes it to `out` from row `at` on. */
  complete(lane: Lane, out: VectorBuffers, at: number): void
  close(): void
}

export class HostedVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly actionMasks: ActionMasks | undefined
  readonly team: TeamRows | undefined
  readonly movers: Movers | undefined
  readonly lanes: Lanes | undefined
  declare readonly begin?: (actions: Int32Array | Float32Array) => void
  declare readonly hasAnswer?: (ofAnyLane: boolean) => boolean
  declare readonly restart?: (flags: Uint8Array, observations: Float32Array) => void
  declare readonly saveState?: () => Uint8Array
  declare readonly restoreState?: (bytes: Uint8Array) => void
  declare readonly render?: (row: number) => Picture
  declare readonly taken?: (actions: Int32Array | Float32Array) => void
  readonly #keeper: Keeper
  readonly #lanes: readonly Lane[]
  readonly #laneOfRow: readonly Lane[]
  readonly #width: number
  #ignored: Uint8Array | null = null
  #wasReset = false
  /** The position of the round robin in which `next` looks for a lane that has finished. */
  #turn = -1

  /** With a `count` below the servers' rows, the vector takes its rows evenly from the start of each server's, and the others are idle. */
  constructor(keeper: Keeper, count?: number) {
    const { offer, all, overlap, taken } = keeper.channels
    const { actionMasks, team, movers } = all[0]!.rows
    const sizes = all.map(({ rows }) => rows.rewards.length)
    const counts = count === undefined ? sizes : dealt(count, sizes)
    this.#keeper = keeper
    this.count = sumOf(counts)
    this.observationSpace = offer.observationSpace
    this.actionSpace = offer.actionSpace
    this.#width = sizeOf(offer.observationSpace)
    this.actionMasks = actionMasks && allocateMasks(offer.actionSpace, this.count)
    this.team = team && teamRows(team.agents, this.count)
    this.movers = movers && allocateMovers(this.count)
    keeper.lanes = this.#lanes = all.map((channel, i) => {
      const firstInstance = sumOf(sizes.slice(0, i)) / (team?.agents ?? 1)
      return new Lane(channel, { first: sumOf(counts.slice(0, i)), count: counts[i]!, firstInstance }, this)
    })
    this.#laneOfRow = this.#lanes.flatMap((lane) => Array<Lane>(lane.count).fill(lane))
    this.lanes = all.length === 1 ? undefined : this.#separateLanes(counts)
    if (overlap) this.begin = (actions) => this.#begin(actions)
    if (overlap) this.hasAnswer = (ofAnyLane) => this.#hasAnswer(ofAnyLane)
    if (offer.restarts) this.restart = (flags, observations) => this.#restart(flags, observations)
    if (offer.saves) this.saveState = () => this.#save()
    if (offer.saves) this.restoreState = (bytes) => this.#restore(bytes)
    if (offer.draws) this.render = (row) => this.#render(row)
    if (taken) this.taken = (actions) => keeper.channels.taken!(actions)
  }

  reset(seed: number | null, observations: Float32Array): void {
    checkLength('observations', observations.length, this.count * this.#width)
    if (seed !== null) checkSeed(seed, this.count)
    this.#settle()
    this.#keeper.reset(seed, null)
    this.#wasReset = true
    for (const lane of this.#lanes) lane.show(observations, lane.first)
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    checkBuffers(out, this.count, this.#width)
    this.#begin(actions)
    for (const lane of this.#lanes) this.#keeper.complete(lane, out, lane.first)
    if (this.team) endAbsentSteps(this.team, out)
  }

  ignore(flags: Uint8Array | null): void {
    this.#ignored = flags
  }

  interleaveSeeds(): readonly number[] {
    const sizes = this.#lanes.map((_, i) => this.#instancesOf(i))
    return this.#lanes.flatMap((lane, at) => {
      const placeOf = (i: number): number => sumOf(sizes.map((size, other) => Math.min(size, other < at ? i + 1 : i)))
      lane.seedPlaces = Array.from({ length: sizes[at]! }, (_, i) => placeOf(i))
      return lane.seedPlaces
    })
  }

  readonly resized = (count: number): VectorEnvironment | undefined => {
    if (!this.#ownsChannels || !this.#keeper.isOpen) return undefined
    const { all } = this.#keeper.channels
    if (!all[0]!.rows.ignored || count < all.length || count > sumOf(all.map(({ rows }) => rows.rewards.length))) return undefined
    this.#settle()
    return new HostedVector(this.#keeper, count)
  }

  finalInfo(row: number): EpisodeInfo | undefined {
    const { heard, first } = this.#laneOfRow[row]!
    return heard.infos[row - first]
  }

  goalInfo(row: number): string | undefined {
    const { heard, first } = this.#laneOfRow[row]!
    return heard.goalInfos[row - first]
  }

  taskReward(row: number): number | undefined {
    const { heard, first } = this.#laneOfRow[row]!
    return heard.taskRewards[row - first]
  }

  close(): void {
    if (this.#ownsChannels) this.#keeper.close()
  }

  /** False once `resized` has handed the channels to another vector. */
  get #ownsChannels(): boolean {
    return this.#keeper.lanes === this.#lanes
  }

  #separateLanes(counts: readonly number[]): Lanes {
    return {
      counts,
      begin: (index, actions) => {
        this.#checkStep(actions, counts[index]!)
        this.#lanes[index]!.begin(actions, 0, this.#ignored)
      },
      next: () => {
        this.#keeper.channels.wait(() => this.#turnToFinished())
        return this.#turn
      },
      finish: (index, out) => {
        const lane = this.#lanes[index]!
        this.#keeper.complete(lane, out, 0)
        if (this.team) endAbsentSteps({ absent: this.team.absent.subarray(lane.first, lane.first + lane.count) }, out)
      },
    }
  }

  #turnToFinished(): boolean {
    for (let i = 0; i < this.#lanes.length; i++) {
      this.#turn = (this.#turn + 1) % this.#lanes.length
      const lane = this.#lanes[this.#turn]!
      if (lane.isStepping && lane.isDone) return true
    }
    return false
  }

  #begin(actions: Int32Array | Float32Array): void {
    this.#checkStep(actions, this.count)
    for (const lane of this.#lanes) lane.begin(actions, lane.first, this.#ignored)
  }

  #checkStep(actions: Int32Array | Float32Array, count: number): void {
    // Asking for the channels throws if they are closed.
    checkActions(this.#keeper.channels.offer.actionSpace, actions, count)
    if (!this.#wasReset) throw episodeOver(true)
  }

  #hasAnswer(ofAnyLane: boolean): boolean {
    this.#keeper.channels.poll?.()
    for (const lane of this.#lanes) if (lane.isStepping && lane.isDone === ofAnyLane) return ofAnyLane
    return !ofAnyLane
  }

  #restart(flags: Uint8Array, observations: Float32Array): void {
    checkLength('flags', flags.length, this.count)
    checkLength('observations', observations.length, this.count * this.#width)
    if (!this.#wasReset) throw episodeOver(true)
    this.#settle()
    this.#keeper.reset(null, flags)
    const agents = this.team?.agents ?? 1
    for (const lane of this.#lanes)
      for (let row = 0; row < lane.count; row += agents) if (flags[lane.first + row] === 1) lane.show(observations, lane.first, row, agents)
  }

  #render(row: number): Picture {
    const lane = this.#laneOfRow[row]!
    return ask(this.#settle(), this.#lanes.indexOf(lane), 'render', row - lane.first)
  }

  /** During an outage no episode is running, and the saved state is empty. */
  #save(): Uint8Array {
    if (!this.#keeper.isOpen) return new Uint8Array(0)
    const channels = this.#settle()
    const saved = this.#lanes.map((_, i) => ask(channels, i, 'saveState'))
    return saved.length === 1 ? saved[0]! : packStates(saved.flatMap((bytes, i) => unpackStates(bytes, this.#instancesOf(i))))
  }

  #restore(bytes: Uint8Array): void {
    const channels = this.#settle()
    const parts = this.#lanes.length === 1 ? null : unpackStates(bytes, this.count / (this.team?.agents ?? 1))
    for (const i of this.#lanes.keys()) ask(channels, i, 'restoreState', parts ? packStates(parts.splice(0, this.#instancesOf(i))) : bytes)
    this.#wasReset = true
  }

  #instancesOf(lane: number): number {
    return this.#lanes[lane]!.count / (this.team?.agents ?? 1)
  }

  /** Completes the steps in progress, and drops their results. */
  #settle(): Channels {
    for (const lane of this.#lanes) if (lane.isStepping) this.#keeper.complete(lane, allocateBuffers(this), lane.first)
    return this.#keeper.channels
  }
}

/** Throws `seed` unless the seeds from `seed` on can be given to `count` instances. */
export function checkSeed(seed: number, count: number): void {
  if (!Number.isSafeInteger(seed) || seed < 0 || !Number.isSafeInteger(seed + count))
    throw new GrapevineError('seed', 'local', `A seed must be an integer from 0 to 2^53 - 1, but it is ${seed}.`, { seed })
}

/** Deals `count` rows out to lanes of these `sizes`, one at a time. */
function dealt(count: number, sizes: readonly number[]): number[] {
  const counts = sizes.map(() => 0)
  for (let lane = 0, left = count; left > 0; lane = (lane + 1) % sizes.length) {
    if (counts[lane] === sizes[lane]) continue
    counts[lane]!++
    left--
  }
  return counts
}

function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0)
}
