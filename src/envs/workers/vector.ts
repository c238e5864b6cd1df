/**
 * A vector environment that is stepped by workers. A row is one environment or agent, and a lane is the adjacent rows that one request to a
 * worker steps. This class schedules the lanes and copies their results; a `Transport` carries requests and answers.
 */
import type { EpisodeInfo } from '../../ports/info.ts'
import { endAbsentSteps, teamRows } from '../agents/team-rows.ts'
import { allocateMasks, allocateMovers, checkBuffers, checkLength } from '../buffers.ts'
import type { Picture } from '../picture.ts'
import { checkActions, choicesOf, sizeOf } from '../spaces.ts'
import type { ActionMasks, BoxSpace, Lanes, Movers, Space, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'
import { firstRows } from './first-rows.ts'
import type { Transport } from './transport.ts'

interface Lane {
  readonly index: number
  /** The lane's first row in the vector. */
  readonly first: number
  readonly count: number
  /** True if the lane has begun a step whose result has not been waited for yet. */
  stepping: boolean
}

export class WorkerVector implements VectorEnvironment {
  readonly count: number = 0
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly actionMasks?: ActionMasks
  readonly team?: TeamRows
  readonly movers?: Movers
  readonly lanes?: Lanes
  readonly saveState?: () => Uint8Array
  readonly restoreState?: (bytes: Uint8Array) => void
  readonly render?: (row: number) => Picture
  readonly taskReward?: (row: number) => number | undefined
  readonly #transport: Transport
  readonly #lanes: Lane[] = []
  /** Lengths of one row's observation and action mask. */
  readonly #width: number
  readonly #choices: number
  /** The position of the round robin in which `next` looks for a lane that has finished. */
  #turn = -1

  /** The transport with all its rows, including idle rows. Null once `resized` has handed the workers to another vector. */
  #whole: Transport | null

  constructor(transport: Transport, whole = transport) {
    this.#whole = whole
    this.#transport = transport
    this.observationSpace = transport.observationSpace
    this.actionSpace = transport.actionSpace
    this.#width = sizeOf(this.observationSpace)
    this.#choices = choicesOf(this.actionSpace)
    for (let index = 0; index < transport.lanes; index++) {
      const count = transport.rows(index).rewards.length
      this.#lanes.push({ index, first: this.count, count, stepping: false })
      this.count += count
    }
    const { masks, team, movers } = transport.rows(0)
    if (masks) this.actionMasks = allocateMasks(this.actionSpace, this.count)
    if (team) this.team = teamRows(team.agents, this.count)
    if (movers) this.movers = allocateMovers(this.count)
    if (transport.taskReward) this.taskReward = (row) => transport.taskReward!(row)
    if (transport.render) this.render = (row) => this.#settled().render!(row)
    if (transport.saveState) this.saveState = () => this.#settled().saveState!()
    if (transport.restoreState) this.restoreState = (bytes) => this.#settled().restoreState!(bytes)
    if (transport.lanes > 1)
      this.lanes = {
        counts: this.#lanes.map(({ count }) => count),
        begin: (index, actions) => {
          checkActions(this.actionSpace, actions, this.#lanes[index]!.count)
          this.#begin(this.#lanes[index]!, actions)
        },
        next: () => this.#next(),
        finish: (index, out) => this.#finish([this.#lanes[index]!], out),
      }
  }

  reset(seed: number | null, observations: Float32Array): void {
    checkLength('observations', observations.length, this.count * this.#width)
    this.#settled().reset(seed, null)
    for (const lane of this.#lanes) this.#copyCurrent(lane, 0, lane.count, observations, lane.first)
  }

  restart(flags: Uint8Array, observations: Float32Array): void {
    checkLength('flags', flags.length, this.count)
    checkLength('observations', observations.length, this.count * this.#width)
    this.#settled().reset(null, flags)
    const agents = this.team?.agents ?? 1
    for (const lane of this.#lanes)
      for (let i = 0; i < lane.count; i += agents)
        if (flags[lane.first + i] === 1) this.#copyCurrent(lane, i, agents, observations, lane.first + i)
  }

  begin(actions: Int32Array | Float32Array): void {
    checkActions(this.actionSpace, actions, this.count)
    for (const lane of this.#lanes) this.#begin(lane, rowsOf(actions, lane.first, lane.count, actions.length / this.count))
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    checkBuffers(out, this.count, this.#width)
    if (!this.#lanes.every(({ stepping }) => stepping)) this.begin(actions)
    this.#finish(this.#lanes, out)
  }

  hasAnswer(ofAnyLane: boolean): boolean {
    this.#transport.poll?.()
    for (const { index, stepping } of this.#lanes) if (stepping && this.#transport.isDone(index) === ofAnyLane) return ofAnyLane
    return !ofAnyLane
  }

  ignore(flags: Uint8Array | null): void {
    this.#transport.ignore?.(flags)
  }

  readonly resized = (count: number): VectorEnvironment | undefined => {
    const whole = this.#whole
    if (!whole?.skipsIgnored || count < whole.lanes || count > whole.infos.length) return undefined
    this.#settled()
    this.#whole = null
    return new WorkerVector(firstRows(whole, count), whole)
  }

  finalInfo(row: number): EpisodeInfo | undefined {
    return this.#transport.infos[row]
  }

  goalInfo(row: number): string | undefined {
    return this.#transport.goalInfos[row]
  }

  close(): void {
    this.#whole?.close()
  }

  #begin(lane: Lane, actions: Int32Array | Float32Array): void {
    if (!lane.stepping) this.#transport.begin(lane.index, actions)
    lane.stepping = true
  }

  #next(): number {
    const [transport, lanes] = [this.#transport, this.#lanes]
    for (;;) {
      const pulse = transport.pulse()
      const overdue = lanes.findIndex(({ index, stepping }) => stepping && transport.isOverdue?.(index))
      if (overdue >= 0) return overdue
      for (let i = 0; i < lanes.length; i++) {
        this.#turn = (this.#turn + 1) % lanes.length
        if (lanes[this.#turn]!.stepping && transport.isDone(this.#turn)) return this.#turn
      }
      transport.sleep(pulse)
    }
  }

  /** Waits for the steps in progress in `lanes`, then returns the transport. */
  #settled(lanes: readonly Lane[] = this.#lanes): Transport {
    const begun: number[] = []
    for (const lane of lanes) {
      if (lane.stepping) begun.push(lane.index)
      lane.stepping = false
    }
    this.#transport.finish(begun)
    return this.#transport
  }

  /** Waits for adjacent `lanes` and copies their step to `out`, which holds only their rows. */
  #finish(lanes: readonly Lane[], out: VectorBuffers): void {
    this.#settled(lanes)
    let count = 0
    for (const lane of lanes) {
      this.#copyStep(lane, out, count)
      count += lane.count
    }
    if (this.team) endAbsentSteps({ absent: rowsOf(this.team.absent, lanes[0]!.first, count) }, out)
  }

  /** Copies a lane's last step to `out`, from row `at` on. */
  #copyStep(lane: Lane, out: VectorBuffers, at: number): void {
    const { index, first, count } = lane
    const { rewards, terminated, truncated, finalObservations, masks, team, movers } = this.#transport.rows(index)
    const { packsFinals } = this.#transport
    if (this.team) for (let i = 0; i < count; i++) this.team.absent[first + i] = team!.absent?.[i] ?? 1 - this.team.present[first + i]!
    this.team?.over.set(team!.over, first)
    this.movers?.finalObservations.set(movers!.finalObservations, first)
    this.#copyCurrent(lane, 0, count, out.observations, at)
    out.rewards.set(rewards, at)
    out.terminated.set(terminated, at)
    out.truncated.set(truncated, at)
    const finalMasks = this.actionMasks?.finalObservations
    if (!packsFinals) finalMasks?.set(masks!.finalObservations, first * this.#choices)
    for (let i = 0, ended = 0; i < count; i++) {
      if ((terminated[i]! | truncated[i]!) === 0) continue
      out.finalObservations.set(rowsOf(finalObservations, packsFinals ? ended++ : i, 1, this.#width), (at + i) * this.#width)
      if (packsFinals) finalMasks?.set(rowsOf(masks!.finalObservations, i, 1, this.#choices), (first + i) * this.#choices)
    }
  }

  /**
   * Copies the observations of `count` rows of a lane, starting at its row `from`, to row `at` of `into`; also updates those rows' action
   * masks, presence flags and players to move.
   */
  #copyCurrent({ index, first }: Lane, from: number, count: number, into: Float32Array, at: number): void {
    const { observations, masks, team, movers } = this.#transport.rows(index)
    into.set(rowsOf(observations, from, count, this.#width), at * this.#width)
    this.actionMasks?.observations.set(rowsOf(masks!.observations, from, count, this.#choices), (first + from) * this.#choices)
    this.team?.present.set(rowsOf(team!.present, from, count), first + from)
    this.movers?.observations.set(rowsOf(movers!.observations, from, count), first + from)
  }
}

/** A view of `count` rows of `width` values, starting at row `from`. Most calls ask for all rows, which needs no new view. */
function rowsOf<T extends Float32Array | Int32Array | Uint8Array>(values: T, from: number, count: number, width = 1): T {
  return count * width === values.length ? values : (values.subarray(from * width, (from + count) * width) as T)
}
