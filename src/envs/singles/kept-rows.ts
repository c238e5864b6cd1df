/**
 * A copy of what the rows of a vector environment last showed: observations, action masks, agents' flags and players to move. The copy
 * outlives a vector that fails and is replaced, so that the running episodes can be truncated at their last observations.
 */
import { endAbsentSteps, teamRows } from '../agents/team-rows.ts'
import { allocateMovers } from '../buffers.ts'
import type { ActionMasks, Movers, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'

/** The rows from `first` up to but excluding `end`. */
export interface RowRange {
  readonly first: number
  readonly end: number
}

/** In all methods, `observations` and `out` hold only the rows of `range`. */
export class KeptRows {
  readonly actionMasks: ActionMasks | undefined
  readonly team: TeamRows | undefined
  readonly movers: Movers | undefined
  readonly all: RowRange
  readonly #observations: Float32Array

  constructor({ count, observationSpace, actionMasks: masks, team, movers }: VectorEnvironment) {
    this.actionMasks = masks && { observations: masks.observations.slice(), finalObservations: masks.finalObservations.slice() }
    this.team = team && teamRows(team.agents, count)
    this.movers = movers && allocateMovers(count)
    this.all = { first: 0, end: count }
    this.#observations = new Float32Array(count * observationSpace.low.length)
  }

  /** Keeps the observations in which the rows of `vector` act next. */
  keepCurrent(vector: VectorEnvironment, observations: Float32Array, range = this.all): void {
    this.#observations.set(observations, (range.first * this.#observations.length) / this.all.end)
    if (this.actionMasks) this.#copy(vector.actionMasks!.observations, this.actionMasks.observations, range)
    if (this.movers) this.#copy(vector.movers!.observations, this.movers.observations, range)
    if (this.team) this.#copy(vector.team!.present, this.team.present, range)
  }

  /** Keeps the result of a step of `vector`. */
  keepStep(vector: VectorEnvironment, observations: Float32Array, range = this.all): void {
    this.keepCurrent(vector, observations, range)
    if (this.actionMasks) this.#copy(vector.actionMasks!.finalObservations, this.actionMasks.finalObservations, range)
    if (this.movers) this.#copy(vector.movers!.finalObservations, this.movers.finalObservations, range)
    if (!this.team) return
    this.#copy(vector.team!.absent, this.team.absent, range)
    this.#copy(vector.team!.over, this.team.over, range)
  }

  /** Writes a step that truncates every episode at its last observation, with reward 0. The caller supplies `out.observations`. */
  truncate(out: VectorBuffers, range = this.all): void {
    out.finalObservations.set(this.rowsOf(this.#observations, range))
    for (const pair of [this.actionMasks, this.movers]) if (pair) this.#copy(pair.observations, pair.finalObservations, range)
    out.rewards.fill(0)
    out.terminated.fill(0)
    out.truncated.fill(1)
    if (!this.team) return
    const absent = this.rowsOf(this.team.present, range).map((flag) => 1 - flag)
    this.team.absent.set(absent, range.first)
    this.team.over.fill(1, range.first, range.end)
    endAbsentSteps({ absent }, out)
  }

  /** The part of `values`, an array over all rows, that belongs to `range`. */
  rowsOf<Values extends Float32Array | Uint8Array>(values: Values, range: RowRange): Values {
    const width = values.length / this.all.end
    return range === this.all ? values : (values.subarray(range.first * width, range.end * width) as Values)
  }

  #copy(from: Uint8Array, into: Uint8Array, range: RowRange): void {
    into.set(this.rowsOf(from, range), (range.first * into.length) / this.all.end)
  }
}
