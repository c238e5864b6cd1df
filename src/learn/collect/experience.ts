/**
 * A rollout on its way from an actor to a learner: T steps of B environments under one policy, with everything that off-policy correction
 * needs. A rollout occupies one buffer, which may be shared between threads. Step t of environment b is row t * B + b. The critic's values
 * and Q values are stored only if the shape asks for them.
 */

import type { Arena } from '../../engines/engine.ts'
import type { FinalInfo } from '../../envs/contract/running-episodes.ts'
import type { BoxSpace, TeamStep, VectorBuffers } from '../../envs/contract/types.ts'
import { MAX_GOAL_INFO_BYTES } from '../../envs/javascript/adapting/goal-infos.ts'
import type { EpisodeInfo } from '../../ports/info.ts'
import type { Progress } from '../../ports/learner.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { StateFields } from '../state.ts'
import { FloatRows, type ObservationRows, StoredRows } from './observation-rows.ts'

export interface ExperienceShape {
  /** T, the steps per environment. */
  readonly steps: number
  /** B, the rows of the vector environment. */
  readonly environments: number
  /** Floats of one observation. */
  readonly observationSize: number
  /** Elements of one action. */
  readonly actionWidth: number
  readonly discrete: boolean
  /** The flags in one action mask. Absent or 0 if all actions are always allowed. */
  readonly maskSize?: number
  /** The rows per environment, if it has several agents. */
  readonly agents?: number
  /** Set for a turn-based game, which never has `agents`. */
  readonly players?: 2
  /** The units of the network's recurrent layer, if it has one. */
  readonly memory?: number
  /** True if the actors record the Q values from which they chose their actions. */
  readonly qValues?: boolean
  /**
   * Whether the policy records state values as it acts. It then computes the values of final observations at once, so the buffer needs room
   * for only one step's final observations.
   */
  readonly values?: boolean
  /**
   * For hindsight replay: the final observations of terminated episodes are kept like those of truncated ones, and so is each step's info.
   */
  readonly keepsTerminal?: true
  /**
   * The observation space, if the observations are kept in a store of frames. The rollout's buffer then has floats for only two steps, which
   * take turns, and the rollout can be neither copied nor shared between threads.
   */
  readonly stored?: BoxSpace | undefined
}

/** The buffers of one step of a rollout: what the policy saw and did, and the result. The next step overwrites the final observations. */
export interface ExperienceStep {
  readonly observations: Float32Array
  readonly actions: Actions
  readonly masks: Uint8Array | null
  readonly logProbs: Float32Array
  readonly rawRewards: Float32Array
  readonly held: Uint8Array
  readonly bestQ: Float32Array
  readonly actionQ: Float32Array
  readonly values: Float32Array
  readonly nextValues: Float32Array
  readonly out: VectorBuffers
  readonly team: TeamStep | undefined
  /** In a game, this step's rows of `Experience.absent`; otherwise null. The same holds for `handedOver`. */
  readonly absent: Uint8Array | null
  readonly handedOver: Uint8Array | null
  readonly finalInfo: FinalInfo
  /** The encoded infos, as `writeGoalInfo` writes them. Empty without `keepsTerminal`. */
  readonly goalInfos: Uint8Array
}

/** The size of the header in float32 units. It holds two doubles: the policy's version, and the flag `fresh`. */
const HEAD_FLOATS = 4

export class Experience {
  readonly shape: ExperienceShape
  /** The index of this rollout's first environment among all of the learner's environments. */
  readonly firstRow: number
  /** [T * B, d]. Empty if the shape is `stored`. */
  readonly observations: Float32Array
  /** The same observations, however they are kept. */
  readonly seen: ObservationRows
  /** The same object as `seen` if the shape is `stored`, and otherwise null. */
  readonly stored: StoredRows | null
  /** Observations that follow the last step [B, d]. */
  readonly lastObservations: Float32Array
  /** Actions as sampled [T * B, a]. */
  readonly actions: Actions
  /** The action masks [T * B, m], or null if all actions are always allowed. */
  readonly masks: Uint8Array | null
  /** Log-probabilities of the actions under the policy that took them [T * B]. */
  readonly logProbs: Float32Array
  /** Rewards after the wrappers [T * B]. */
  readonly rewards: Float32Array
  /** Rewards before any wrapper changed them [T * B]. */
  readonly rawRewards: Float32Array
  /** [T * B], 0 or 1 */
  readonly terminated: Uint8Array
  /** [T * B], 0 or 1 */
  readonly truncated: Uint8Array
  /**
   * Nonzero if the wrapper screenOutliers replaced a value of the step because it was growing too fast [T * B]. The codes are those of HELD
   * in envs/wrappers/layer.ts.
   */
  readonly held: Uint8Array
  /**
   * 1 for a step that no loss counts: that of an agent that took no part in the step, or another policy's move in a game [T * B]. Null
   * without agents or players.
   */
  readonly absent: Uint8Array | null
  /** 1 if the next observation (or the final one of a truncated game) is the other player's view [T * B]. Null unless this is a game. */
  readonly handedOver: Uint8Array | null
  /** The final observations of the truncated episodes, packed in the order of their rows: room for [T * B, d]. */
  readonly finalObservations: Float32Array
  /** The largest Q value of each final observation. Empty without `qValues`. */
  readonly finalQ: Float32Array
  /** The action masks of the final observations [T * B, m]. Null without masks or without `qValues`. */
  readonly finalMasks: Uint8Array | null
  /** The value of each observation [T * B]; `nextValues` has that of its successor. Both are empty unless the shape has `values`. */
  readonly values: Float32Array
  readonly nextValues: Float32Array
  /** The actor's recurrent state at the start of the rollout [B, units]. Empty if the network is not recurrent. */
  readonly memory: Float32Array
  #steps: readonly ExperienceStep[] | null = null
  /** The final info of each episode that ended with one, by row. */
  readonly finalInfos = new Map<number, EpisodeInfo>()
  /** If the shape has `values`: copies of the final observations of the truncated episodes, by row. */
  readonly valuedFinals = new Map<number, Float32Array>()
  /** The rollout's whole buffer. It holds everything except `finalInfos`, `valuedFinals` and `finalRows`. */
  readonly bytes: Uint8Array
  /** The row of each final observation. Valid only while the rollout is being written. */
  finalRows: number[] = []
  readonly #head: Float64Array
  /** With several agents: 1 in all rows of an environment whose episode ended in that step [T * B]. */
  readonly #over: Uint8Array | null
  readonly #goalInfos: Uint8Array
  /** The arrays that the step buffers are views of: observations [`stepsOfFloats` * B, d], Q values, and scratch for final observations [B, d]. */
  readonly #views: Readonly<Record<'observations' | 'bestQ' | 'actionQ' | 'finalObservations', Float32Array>>
  /** A cache for `rows`, keyed by the first row. */
  readonly #rows = new Map<number, { readonly count: number; readonly steps: readonly ExperienceStep[] }>()

  /** `buffer` holds at least `experienceBytes(shape)` from `offset`, a multiple of 8. */
  constructor(shape: ExperienceShape, firstRow = 0, buffer: ArrayBufferLike = new ArrayBuffer(experienceBytes(shape)), offset = 0) {
    const { steps, environments: count, observationSize: width, actionWidth, discrete, maskSize = 0, memory = 0, qValues = false } = shape
    const rows = steps * count
    let at = offset
    const floats = (length: number) => {
      const view = new Float32Array(buffer, at, length)
      at += length * Float32Array.BYTES_PER_ELEMENT
      return view
    }
    this.shape = shape
    this.firstRow = firstRow
    this.bytes = new Uint8Array(buffer, offset, experienceBytes(shape))
    this.#head = new Float64Array(buffer, at, 2)
    at += HEAD_FLOATS * Float32Array.BYTES_PER_ELEMENT
    const observations = floats(stepsOfFloats(shape) * count * width)
    const actions = floats(rows * actionWidth)
    this.observations = observations.subarray(0, shape.stored ? 0 : rows * width)
    this.stored = shape.stored ? new StoredRows(shape.stored, rows, count) : null
    this.seen = this.stored ?? new FloatRows(this.observations, width)
    this.lastObservations = stepIn(observations, shape, steps, 0, count)
    this.actions = discrete ? new Int32Array(buffer, actions.byteOffset, actions.length) : actions
    this.logProbs = floats(rows)
    this.rewards = floats(rows)
    this.rawRewards = floats(rows)
    this.finalObservations = floats((shape.values ? count : rows) * width)
    this.values = floats(shape.values ? rows : 0)
    this.nextValues = floats(shape.values ? rows : 0)
    // The largest Q value of each observation, the Q value of each action taken, and the largest of each final observation.
    const bestQ = floats(qValues ? rows : 0)
    const actionQ = floats(qValues ? rows : 0)
    this.finalQ = floats(qValues ? rows : 0)
    this.memory = floats(count * memory)
    this.terminated = new Uint8Array(buffer, at, rows)
    this.truncated = new Uint8Array(buffer, at + rows, rows)
    this.held = new Uint8Array(buffer, at + 2 * rows, rows)
    at += 3 * rows
    this.absent = hasSeveral(shape) ? new Uint8Array(buffer, at, rows) : null
    this.#over = shape.agents === undefined ? null : new Uint8Array(buffer, at + rows, rows)
    this.handedOver = shape.players === undefined ? null : new Uint8Array(buffer, at + rows, rows)
    if (hasSeveral(shape)) at += 2 * rows
    this.masks = maskSize === 0 ? null : new Uint8Array(buffer, at, rows * maskSize)
    this.finalMasks = maskSize === 0 || !qValues ? null : new Uint8Array(buffer, at + rows * maskSize, rows * maskSize)
    this.#goalInfos = this.bytes.subarray(this.bytes.length - goalInfoBytes(shape))
    this.#views = { observations, bestQ, actionQ, finalObservations: new Float32Array(count * width) }
  }

  /**
   * The step buffers for all environments. They are created at the first use, because their many array views can take more memory than the
   * rollout's data.
   */
  get steps(): readonly ExperienceStep[] {
    this.#steps ??= this.rows(0, this.shape.environments)
    return this.#steps
  }

  /** The step buffers for `count` environments, starting at index `first`. */
  rows(first: number, count: number): readonly ExperienceStep[] {
    const known = this.#rows.get(first)
    if (known !== undefined && known.count === count) return known.steps
    const { environments, observationSize: width, actionWidth, agents, maskSize = 0 } = this.shape
    const { observations, bestQ, actionQ, finalObservations } = this.#views
    const steps = Array.from({ length: this.shape.steps }, (_, t) => {
      const from = t * environments + first
      const perStep = <V extends Actions | Uint8Array>(view: V, size = 1) => view.subarray(from * size, (from + count) * size) as V
      return {
        observations: stepIn(observations, this.shape, t, first, count),
        actions: perStep(this.actions, actionWidth),
        masks: this.masks === null ? null : perStep(this.masks, maskSize),
        logProbs: perStep(this.logProbs),
        rawRewards: perStep(this.rawRewards),
        held: perStep(this.held),
        bestQ: perStep(bestQ),
        actionQ: perStep(actionQ),
        values: perStep(this.values),
        nextValues: perStep(this.nextValues),
        team: agents === undefined ? undefined : { agents, absent: perStep(this.absent!), over: perStep(this.#over!) },
        absent: this.handedOver && perStep(this.absent!),
        handedOver: this.handedOver && perStep(this.handedOver),
        finalInfo: (row: number) => this.finalInfos.get(from + row),
        goalInfos: perStep(this.#goalInfos, MAX_GOAL_INFO_BYTES),
        out: {
          observations: stepIn(observations, this.shape, t + 1, first, count),
          rewards: perStep(this.rewards),
          terminated: perStep(this.terminated),
          truncated: perStep(this.truncated),
          finalObservations: finalObservations.subarray(first * width, (first + count) * width),
        },
      }
    })
    this.#rows.set(first, { count, steps })
    return steps
  }

  /** The learner's update count for the policy that collected this rollout. */
  get version(): number {
    return this.#head[0]!
  }

  /** True if the environments were reset before this rollout, so that no episode continues from an earlier one. */
  get fresh(): boolean {
    return this.#head[1] === 1
  }

  /** Begins a new rollout in this buffer. */
  begin(version: number, fresh: boolean): void {
    this.#head[0] = version
    this.#head[1] = fresh ? 1 : 0
    this.finalRows.length = 0
    if (this.valuedFinals.size > 0) this.valuedFinals.clear()
    if (this.finalInfos.size > 0) this.finalInfos.clear()
  }

  /** Copies `other`, which must have the same shape, into this rollout. */
  copy(other: Experience): void {
    this.bytes.set(other.bytes)
    this.finalRows = other.finalRows.slice()
    this.finalInfos.clear()
    for (const [row, info] of other.finalInfos) this.finalInfos.set(row, info)
  }

  /** Sorts the final observations by row. Workers that step at their own pace write them in any order. */
  sortFinals(): void {
    const { finalRows: rows, shape } = this
    const order = [...rows.keys()].sort((one, other) => rows[one]! - rows[other]!)
    for (const values of [this.finalObservations, this.finalQ, this.finalMasks]) {
      if (values === null || values.length === 0) continue
      const width = values.length / (shape.steps * shape.environments)
      const before = values.slice(0, rows.length * width)
      for (const [to, from] of order.entries()) values.set(before.subarray(from * width, (from + 1) * width), to * width)
    }
  }
}

/** The number of steps whose observations the rollout's buffer holds as floats. */
function stepsOfFloats({ stored, steps }: ExperienceShape): number {
  return stored ? 2 : steps + 1
}

/** The view of `observations` for step `t` of `count` environments, starting at index `first`. */
function stepIn(observations: Float32Array, shape: ExperienceShape, t: number, first: number, count: number): Float32Array {
  const row = (t % stepsOfFloats(shape)) * shape.environments + first
  return observations.subarray(row * shape.observationSize, (row + count) * shape.observationSize)
}

function hasSeveral({ agents, players }: ExperienceShape): boolean {
  return (agents ?? players) !== undefined
}

function goalInfoBytes({ keepsTerminal, steps, environments }: ExperienceShape): number {
  return keepsTerminal ? steps * environments * MAX_GOAL_INFO_BYTES : 0
}

/** Bytes of one rollout, a multiple of 8. */
export function experienceBytes(shape: ExperienceShape): number {
  const { steps, environments, observationSize, actionWidth, maskSize = 0, memory = 0, qValues = false } = shape
  const rows = steps * environments
  const observations = stepsOfFloats(shape) * environments + (shape.values ? environments : rows)
  const perRow = actionWidth + 3 + (qValues ? 3 : 0) + (shape.values ? 2 : 0)
  const floats = HEAD_FLOATS + observations * observationSize + rows * perRow + environments * memory
  const flags = rows * ((hasSeveral(shape) ? 5 : 3) + maskSize * (qValues ? 2 : 1))
  return Math.ceil((floats * Float32Array.BYTES_PER_ELEMENT + flags) / 8) * 8 + goalInfoBytes(shape)
}

/** A learner's source of rollouts: actors in the learner's own thread, or in other threads. */
export interface ExperienceSource {
  /** Publishes `parameters`, the policy after `version` updates, for all rollouts that begin from now on. */
  publish(parameters: Arena, version: number): void
  /** The next rollout, which the caller owns until `release`. Null if none arrived in time, so that the caller can do other work. */
  take(): Experience | null
  release(): void
  /** Called before each update, so that the next rollout is collected meanwhile. Absent if the actors have their own threads. */
  keepUp?(): void
  /** Crashes and hangs of actor threads; null without threads. */
  readonly faults: Progress['actors']
  /** Adds this source's own statistics. */
  describe(statistics: Record<string, number>): void
  /** Saves or restores the source's state. Returns false if the environments' episodes cannot be continued. */
  state(fields: StateFields): boolean
  stop(): void
}
