/**
 * Rollouts on their way from actors to a learner: T steps of B environments under one policy, with all that off-policy correction needs.
 * One lies in one buffer, which may be shared between threads; row t * B + b. What the learner knows better by then (values) is left out.
 */

import type { Arena } from '../../engines/engine.ts'
import type { FinalInfo } from '../../envs/agents/running-episodes.ts'
import { MAX_GOAL_INFO_BYTES } from '../../envs/goals/infos.ts'
import type { TeamStep, VectorBuffers } from '../../envs/types.ts'
import type { EpisodeInfo } from '../../ports/info.ts'
import type { Progress } from '../../ports/learner.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { StateFields } from '../state.ts'

export interface ExperienceShape {
  /** T */
  readonly steps: number
  /** B */
  readonly environments: number
  /** Floats of one observation. */
  readonly observationSize: number
  /** Elements of one action. */
  readonly actionWidth: number
  readonly discrete: boolean
  /** Flags of one action mask; absent or 0: every choice is always allowed. */
  readonly maskSize?: number
  /** Rows of one environment, where it has several agents. */
  readonly agents?: number
  /** Of a game in turns, which has no `agents`. */
  readonly players?: 2
  /** Units of the network's memory; absent: it has none. */
  readonly memory?: number
  /** Whether actors that choose by Q values leave those here. */
  readonly qValues?: boolean
  /** Whether the policy records state values as it acts. It then values final observations at once, so only those of one step are kept. */
  readonly values?: boolean
  /** For hindsight replay: the final observations of terminated episodes are kept like those of truncated ones, and so is each step's info. */
  readonly keepsTerminal?: true
}

/** Where step t of a rollout is written: what the policy saw and did, and what came of it. Final observations are overwritten by the next step. */
export interface ExperienceStep {
  readonly observations: Float32Array
  readonly actions: Actions
  readonly masks: Uint8Array | null
  readonly logProbs: Float32Array
  readonly rawRewards: Float32Array
  readonly bestQ: Float32Array
  readonly actionQ: Float32Array
  readonly values: Float32Array
  readonly nextValues: Float32Array
  readonly out: VectorBuffers
  readonly team: TeamStep | undefined
  /** Of a game, as in Experience; null elsewhere. */
  readonly absent: Uint8Array | null
  readonly handedOver: Uint8Array | null
  readonly finalInfo: FinalInfo
  /** As `writeGoalInfo` fills it; empty without `keepsTerminal`. */
  readonly goalInfos: Uint8Array
}

/** Floats of the head, two doubles: version of the policy, and whether its environments begin here. */
const HEAD_FLOATS = 4

export class Experience {
  readonly shape: ExperienceShape
  /** Which of the learner's environments these are: the number of the first. */
  readonly firstRow: number
  /** [T * B, d] */
  readonly observations: Float32Array
  /** Observations that follow the last step [B, d]. */
  readonly lastObservations: Float32Array
  /** Actions as sampled [T * B, a]. */
  readonly actions: Actions
  /** What could be chosen [T * B, m]; null: everything, always. */
  readonly masks: Uint8Array | null
  /** Log-probabilities of the actions under the policy that took them [T * B]. */
  readonly logProbs: Float32Array
  /** [T * B] */
  readonly rewards: Float32Array
  /** Rewards before any wrapper changed them [T * B]. */
  readonly rawRewards: Float32Array
  /** [T * B], 0 or 1 */
  readonly terminated: Uint8Array
  /** [T * B], 0 or 1 */
  readonly truncated: Uint8Array
  /** 1: a step that no loss counts, as that of an absent agent, or a move of another policy in a game [T * B]; null: there are no agents or players. */
  readonly absent: Uint8Array | null
  /** 1: the observation after the step, or the final one of a truncated game, is the other player's [T * B]; null: it is no game. */
  readonly handedOver: Uint8Array | null
  /** The final observations of the truncated episodes, packed in the order of their rows: room for [T * B, d]. */
  readonly finalObservations: Float32Array
  /** Largest Q value of each of those; empty without `qValues`. */
  readonly finalQ: Float32Array
  /** What could have been chosen there [T * B, m]; null where `masks` are, and without `qValues`. */
  readonly finalMasks: Uint8Array | null
  /** Value of each observation, and of what followed it [T * B]; empty without `values`. */
  readonly values: Float32Array
  readonly nextValues: Float32Array
  /** What the actor's network remembered at the start [B, units]; empty without a memory. */
  readonly memory: Float32Array
  readonly steps: readonly ExperienceStep[]
  /** Of the episodes that ended with one, by row. */
  readonly finalInfos = new Map<number, EpisodeInfo>()
  /** All of it but those. */
  readonly bytes: Uint8Array
  /** While it is written: the row of each final observation. */
  finalRows: number[] = []
  readonly #head: Float64Array
  /** As of TeamStep [T * B]. */
  readonly #over: Uint8Array | null
  readonly #goalInfos: Uint8Array
  /** Of all steps: observations [(T + 1) * B, d], Q values, and where environments write final observations [B, d]. */
  readonly #views: Readonly<Record<'observations' | 'bestQ' | 'actionQ' | 'finalObservations', Float32Array>>
  /** Steps of some rows, by the first of them. */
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
    const observations = floats((rows + count) * width)
    const actions = floats(rows * actionWidth)
    this.observations = observations.subarray(0, rows * width)
    this.lastObservations = observations.subarray(rows * width)
    this.actions = discrete ? new Int32Array(buffer, actions.byteOffset, actions.length) : actions
    this.logProbs = floats(rows)
    this.rewards = floats(rows)
    this.rawRewards = floats(rows)
    this.finalObservations = floats((shape.values ? count : rows) * width)
    this.values = floats(shape.values ? rows : 0)
    this.nextValues = floats(shape.values ? rows : 0)
    // Of each observation acted in, of each action taken, and of final observations.
    const bestQ = floats(qValues ? rows : 0)
    const actionQ = floats(qValues ? rows : 0)
    this.finalQ = floats(qValues ? rows : 0)
    this.memory = floats(count * memory)
    this.terminated = new Uint8Array(buffer, at, rows)
    this.truncated = new Uint8Array(buffer, at + rows, rows)
    at += 2 * rows
    this.absent = hasSeveral(shape) ? new Uint8Array(buffer, at, rows) : null
    this.#over = shape.agents === undefined ? null : new Uint8Array(buffer, at + rows, rows)
    this.handedOver = shape.players === undefined ? null : new Uint8Array(buffer, at + rows, rows)
    if (hasSeveral(shape)) at += 2 * rows
    this.masks = maskSize === 0 ? null : new Uint8Array(buffer, at, rows * maskSize)
    this.finalMasks = maskSize === 0 || !qValues ? null : new Uint8Array(buffer, at + rows * maskSize, rows * maskSize)
    this.#goalInfos = this.bytes.subarray(this.bytes.length - goalInfoBytes(shape))
    this.#views = { observations, bestQ, actionQ, finalObservations: new Float32Array(count * width) }
    this.steps = this.rows(0, count)
  }

  /** The steps of `count` of the environments, from number `first` on. */
  rows(first: number, count: number): readonly ExperienceStep[] {
    const known = this.#rows.get(first)
    if (known !== undefined && known.count === count) return known.steps
    const { environments, observationSize: width, actionWidth, agents, maskSize = 0 } = this.shape
    const { observations, bestQ, actionQ, finalObservations } = this.#views
    const steps = Array.from({ length: this.shape.steps }, (_, t) => {
      const from = t * environments + first
      const perStep = <V extends Actions | Uint8Array>(view: V, size = 1) => view.subarray(from * size, (from + count) * size) as V
      return {
        observations: perStep(observations, width),
        actions: perStep(this.actions, actionWidth),
        masks: this.masks === null ? null : perStep(this.masks, maskSize),
        logProbs: perStep(this.logProbs),
        rawRewards: perStep(this.rawRewards),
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
          observations: observations.subarray((from + environments) * width, (from + environments + count) * width),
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

  /** Updates of the learner behind the policy that acted. */
  get version(): number {
    return this.#head[0]!
  }

  /** Whether the environments were new or started again, so that no episode goes on from an earlier rollout. */
  get fresh(): boolean {
    return this.#head[1] === 1
  }

  /** Another rollout is written here from now on. */
  begin(version: number, fresh: boolean): void {
    this.#head[0] = version
    this.#head[1] = fresh ? 1 : 0
    this.finalRows.length = 0
    if (this.finalInfos.size > 0) this.finalInfos.clear()
  }

  /** Becomes `other`, which has the same shape. */
  copy(other: Experience): void {
    this.bytes.set(other.bytes)
    this.finalRows = other.finalRows.slice()
    this.finalInfos.clear()
    for (const [row, info] of other.finalInfos) this.finalInfos.set(row, info)
  }

  /** Brings final observations that were written in any order into that of their rows. */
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
  const observations = rows + environments + (shape.values ? environments : rows)
  const perRow = actionWidth + 3 + (qValues ? 3 : 0) + (shape.values ? 2 : 0)
  const floats = HEAD_FLOATS + observations * observationSize + rows * perRow + environments * memory
  const flags = rows * ((hasSeveral(shape) ? 4 : 2) + maskSize * (qValues ? 2 : 1))
  return Math.ceil((floats * Float32Array.BYTES_PER_ELEMENT + flags) / 8) * 8 + goalInfoBytes(shape)
}

/** Where a learner gets rollouts from: actors in its own thread, or in others. */
export interface ExperienceSource {
  /** Makes `parameters`, the policy after `version` updates, the one that rollouts begin with from now on. */
  publish(parameters: Arena, version: number): void
  /** The next rollout, the caller's until it is released; null: none came for a while, and the caller may see to other things. */
  take(): Experience | null
  release(experience: Experience): void
  /** Crashes and hangs of actor threads; null without threads. */
  readonly faults: Progress['actors']
  /** Adds what is worth reporting. */
  describe(statistics: Record<string, number>): void
  /** False where environments began, or will begin, anew. */
  state(fields: StateFields): boolean
  stop(): void
}
