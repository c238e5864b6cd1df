/** The vector form of a bridged environment. What is not finite never comes this far: it cost its episode in Python. */
import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import { endAbsentSteps, teamRows } from '../agents/team-rows.ts'
import { allocateMovers } from '../buffers.ts'
import type { Picture } from '../picture.ts'
import { checkActions, sizeOf } from '../spaces.ts'
import type { ActionMasks, BoxSpace, Lanes, Movers, Space, TeamRows, VectorBuffers, VectorEnvironment } from '../types.ts'
import { Bridge, type LaneAnswer } from './bridge.ts'
import type { BridgePlan } from './plan.ts'
import { actionSpaceOf, isTeam, observationSpaceOf } from './tasks/description.ts'
import { DRAWING } from './tasks/options.ts'

export class BridgeVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly actionMasks?: ActionMasks
  readonly team?: TeamRows
  readonly movers?: Movers
  readonly lanes?: Lanes
  /** Where it was made for pictures. */
  readonly render?: (row: number) => Picture
  readonly #bridge: Bridge
  readonly #width: number
  #begun = false

  constructor(plan: BridgePlan, tell?: (message: string) => void) {
    this.count = plan.count
    this.observationSpace = observationSpaceOf(plan.description)
    this.actionSpace = actionSpaceOf(plan.description)
    this.#bridge = new Bridge(plan, tell)
    this.#width = sizeOf(this.observationSpace)
    if (plan.options.arguments.render_mode === DRAWING) this.render = (row) => this.#bridge.render(row)
    if (isTeam(plan.description)) this.team = teamRows(plan.description.agents, plan.count)
    if (plan.description.players === 2) this.movers = allocateMovers(plan.count)
    const flags = plan.count * plan.lanes[0]!.layout.choices
    if (flags > 0) this.actionMasks = { observations: new Uint8Array(flags), finalObservations: new Uint8Array(flags) }
    if (plan.lanes.length > 1) this.lanes = this.#lanesOf(plan)
  }

  reset(seed: number | null, observations: Float32Array): void {
    this.#checkLength('observations', observations.length, this.count * this.#width)
    // Never seeded, row i starts as if seeded with i, as in every other environment.
    this.#bridge.reset(seed ?? (this.#begun ? null : 0), null)
    this.#begun = true
    for (let lane = 0; lane < this.#bridge.lanes; lane++) this.#read(this.#bridge.answer(lane), observations, 0)
  }

  restart(flags: Uint8Array, observations: Float32Array): void {
    this.#checkLength('flags', flags.length, this.count)
    this.#checkLength('observations', observations.length, this.count * this.#width)
    this.#requireBegun()
    this.#bridge.reset(null, flags)
    // The other rows look as they did.
    const width = this.#width
    const masks = this.actionMasks?.observations
    for (let lane = 0; lane < this.#bridge.lanes; lane++) {
      const answer = this.#bridge.answer(lane)
      for (let i = 0, row = answer.first; i < answer.count; i++, row++) {
        if (flags[row] !== 1) continue
        if (this.team !== undefined) this.team.present[row] = answer.present[i]!
        if (this.movers !== undefined) this.movers.observations[row] = answer.movers[i]!
        observations.set(answer.observations.subarray(i * width, (i + 1) * width), row * width)
        masks?.set(rowOf(answer.masks, i, answer.count), (row * masks.length) / this.count)
      }
    }
  }

  begin(actions: Int32Array | Float32Array): void {
    checkActions(this.actionSpace, actions, this.count)
    this.#requireBegun()
    this.#bridge.actions.set(actions)
    this.#bridge.begin()
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    const width = this.#width
    const { observations, rewards, terminated, truncated, finalObservations } = out
    this.#checkLength('observations', observations.length, this.count * width)
    this.#checkLength('final observations', finalObservations.length, this.count * width)
    this.#checkLength('rewards', Math.min(rewards.length, terminated.length, truncated.length), this.count)
    if (!this.#bridge.stepping) this.begin(actions)
    this.#bridge.step()
    for (let lane = 0; lane < this.#bridge.lanes; lane++) this.#readStep(this.#bridge.answer(lane), out, 0)
    if (this.team !== undefined) endAbsentSteps(this.team, out)
  }

  finalInfo(row: number): EpisodeInfo | undefined {
    return this.#bridge.infos[row]
  }

  close(): void {
    this.#bridge.close()
  }

  #lanesOf({ lanes }: BridgePlan): Lanes {
    const bridge = this.#bridge
    return {
      counts: lanes.map(({ layout }) => layout.count),
      begin: (lane, actions) => {
        const { first, layout } = lanes[lane]!
        checkActions(this.actionSpace, actions, layout.count)
        bridge.actions.set(actions, (first * actions.length) / layout.count)
        bridge.beginLane(lane)
      },
      next: () => bridge.next(),
      finish: (lane, out) => {
        bridge.finishLane(lane)
        const answer = bridge.answer(lane)
        const { first, count } = answer
        this.#readStep(answer, out, first)
        if (this.team !== undefined) endAbsentSteps({ absent: this.team.absent.subarray(first, first + count) }, out)
      },
    }
  }

  /** The step of one lane; `from`: the row of the vector with which `out` begins. */
  #readStep(answer: LaneAnswer, out: VectorBuffers, from: number): void {
    const { first, count, width, terminated, truncated } = answer
    const { team } = this
    const at = first - from
    if (team !== undefined) for (let row = first; row < first + count; row++) team.absent[row] = 1 - team.present[row]!
    team?.over.set(answer.over, first)
    this.movers?.finalObservations.set(answer.finalMovers, first)
    this.#read(answer, out.observations, from)
    out.rewards.set(answer.rewards, at)
    out.terminated.set(terminated, at)
    out.truncated.set(truncated, at)
    const masks = this.actionMasks?.finalObservations
    for (let i = 0, ended = 0; i < count; i++) {
      if ((terminated[i]! | truncated[i]!) === 0) continue
      out.finalObservations.set(answer.finals.subarray(ended * width, ++ended * width), (at + i) * width)
      masks?.set(rowOf(answer.finalMasks, i, count), ((first + i) * masks.length) / this.count)
    }
  }

  /** The observations that a lane answered last, their masks and their movers. */
  #read(answer: LaneAnswer, observations: Float32Array, from: number): void {
    observations.set(answer.observations, (answer.first - from) * this.#width)
    this.team?.present.set(answer.present, answer.first)
    this.movers?.observations.set(answer.movers, answer.first)
    this.actionMasks?.observations.set(answer.masks, (answer.first * answer.masks.length) / answer.count)
  }

  #requireBegun(): void {
    if (!this.#begun)
      throw new GrapevineError('episode_over', 'local', 'An environment was stepped before its first reset; call reset first.')
  }

  #checkLength(what: string, got: number, expected: number): void {
    if (got !== expected)
      throw new GrapevineError('shape', 'local', `The array of ${what} has ${got} elements where this environment writes ${expected}.`, {
        expected,
        got,
      })
  }
}

/** Row `i` of `count`. */
function rowOf(flags: Uint8Array, i: number, count: number): Uint8Array {
  const width = flags.length / count
  return flags.subarray(i * width, (i + 1) * width)
}
