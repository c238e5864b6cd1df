/**
 * A lane is the adjacent rows of a vector that one channel steps. It copies the server's results to the caller, and keeps what the rows
 * last showed, because an episode that a fault cuts short ends there. In all methods, the lane's rows begin at row `at` of the caller's
 * arrays.
 */
import type { EpisodeInfo } from '../../ports/info.ts'
import { choicesOf, sizeOf } from '../contract/spaces.ts'
import type { VectorBuffers, VectorEnvironment } from '../contract/types.ts'
import { Heard } from './heard.ts'
import { Patience } from './patience.ts'
import type { Channel } from './protocol.ts'

type Shown = Pick<VectorEnvironment, 'observationSpace' | 'actionSpace' | 'actionMasks' | 'team' | 'movers'>

export interface Place {
  /** The lane's first row in the vector. */
  readonly first: number
  /** The number of rows in use. The server's further rows are idle. */
  readonly count: number
  /** The number of the server's first instance among those of all servers, from which seeds are counted. */
  readonly firstInstance: number
}

export class Lane implements Place {
  readonly first: number
  readonly count: number
  readonly firstInstance: number
  readonly heard = new Heard()
  /** Each instance's place among the consecutive seeds of a reset. Null if they follow `firstInstance`. */
  seedPlaces: readonly number[] | null = null
  channel: Channel
  patience = new Patience()
  /** Whether a step has begun and was not completed yet. */
  isStepping = false
  /** True if the server has begun new episodes in all rows, and no step has truncated the earlier ones yet. */
  isLost = false
  readonly #shown: Shown
  readonly #width: number
  readonly #choices: number
  readonly #last: Float32Array

  /** `shown` is the vector, whose masks and flags the lane keeps up to date. */
  constructor(channel: Channel, { first, count, firstInstance }: Place, shown: Shown) {
    this.channel = channel
    this.first = first
    this.count = count
    this.firstInstance = firstInstance
    this.#shown = shown
    this.#width = sizeOf(shown.observationSpace)
    this.#choices = choicesOf(shown.actionSpace)
    this.#last = new Float32Array(count * this.#width)
  }

  get isDone(): boolean {
    return this.isLost || this.channel.isAnswered()
  }

  /** Starts a step. `ignored` has the flags of the whole vector. */
  begin(actions: Int32Array | Float32Array, at: number, ignored: Uint8Array | null): void {
    if (this.isStepping) return
    const { rows } = this.channel
    copyRows(actions, at, rows.actions, 0, this.count, rows.actions.length / rows.rewards.length)
    if (rows.ignored !== undefined)
      for (let row = 0; row < rows.ignored.length; row++) rows.ignored[row] = row < this.count ? (ignored?.[this.first + row] ?? 0) : 1
    if (!this.isLost) this.channel.send('step')
    this.isStepping = true
  }

  /** Copies all that the server's last step gave, except the next observations. */
  copyOutcome(out: VectorBuffers, at: number): void {
    const { first, count } = this
    const { rows } = this.channel
    const { actionMasks, team, movers } = this.#shown
    for (let row = 0; row < count; row++) {
      out.rewards[at + row] = rows.rewards[row]!
      out.terminated[at + row] = rows.terminated[row]!
      out.truncated[at + row] = rows.truncated[row]!
      if (team) team.absent[first + row] = rows.team!.absent?.[row] ?? 1 - team.present[first + row]!
      if ((rows.terminated[row]! | rows.truncated[row]!) === 0) continue
      copyRows(rows.finalObservations, row, out.finalObservations, at + row, 1, this.#width)
      if (actionMasks) copyRows(rows.actionMasks!.finalObservations, row, actionMasks.finalObservations, first + row, 1, this.#choices)
    }
    team?.over.set(rows.team!.over, first)
    movers?.finalObservations.set(rows.movers!.finalObservations, first)
  }

  /** Copies the server's observations of `count` rows from row `from` on, with their masks, present agents and players to move. */
  show(observations: Float32Array, at: number, from = 0, count = this.count): void {
    const { rows } = this.channel
    const { actionMasks, team, movers } = this.#shown
    const row = this.first + from
    copyRows(rows.observations, from, observations, at + from, count, this.#width)
    copyRows(observations, at + from, this.#last, from, count, this.#width)
    if (actionMasks) copyRows(rows.actionMasks!.observations, from, actionMasks.observations, row, count, this.#choices)
    if (team) copyRows(rows.team!.present, from, team.present, row, count)
    if (movers) copyRows(rows.movers!.observations, from, movers.observations, row, count)
  }

  /**
   * Replaces the outcome of `count` rows from row `from` on: their episodes end where they were last shown, with reward 0 and `info`. They
   * are truncated, so that a learner bootstraps from a real observation and does not take the fault for a terminal state.
   */
  truncate(out: VectorBuffers, at: number, info: EpisodeInfo, from = 0, count = this.count): void {
    const { actionMasks, team, movers } = this.#shown
    const { first, heard } = this
    copyRows(this.#last, from, out.finalObservations, at + from, count, this.#width)
    if (actionMasks) copyRows(actionMasks.observations, first + from, actionMasks.finalObservations, first + from, count, this.#choices)
    if (movers) copyRows(movers.observations, first + from, movers.finalObservations, first + from, count)
    for (let row = from; row < from + count; row++) {
      out.rewards[at + row] = out.terminated[at + row] = 0
      out.truncated[at + row] = 1
      heard.infos[row] = info
      heard.goalInfos[row] = heard.taskRewards[row] = undefined
      if (!team) continue
      team.absent[first + row] = 1 - team.present[first + row]!
      // A single agent is absent only between two episodes.
      team.over[first + row] = team.agents === 1 ? team.present[first + row]! : 1
    }
  }
}

type Values = Float32Array | Int32Array | Uint8Array

/** Most calls copy the whole of `from`, which needs no new view. */
export function copyRows(from: Values, row: number, to: Values, toRow: number, count: number, width = 1): void {
  to.set(count * width === from.length ? from : from.subarray(row * width, (row + count) * width), toRow * width)
}
