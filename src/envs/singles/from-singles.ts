/**
 * Builds a vector environment from single environments, like DummyVecEnv in Stable-Baselines3. The instances are stepped one after another,
 * with same-step autoreset. Asynchronous instances, which live in another thread, all start each call before any result is awaited, and so
 * run concurrently.
 */

import type { EpisodeInfo } from '../../ports/info.ts'
import { GrapevineError } from '../../util/errors.ts'
import { endAbsentSteps, teamRows } from '../agents/team-rows.ts'
import { allocateMasks, allocateMovers } from '../buffers.ts'
import { InfoSums } from '../infos/sums.ts'
import { instanceSeed } from '../seeds.ts'
import { checkActions, sizeOf } from '../spaces.ts'
import type {
  ActionMasks,
  BoxSpace,
  Environment,
  Movers,
  ResetResult,
  Space,
  StepResult,
  TeamRows,
  VectorBuffers,
  VectorEnvironment,
} from '../types.ts'
import { packStates, unpackStates } from './states.ts'

/**
 * Takes ownership of `singles` (at least one environment, all of the same kind). The vector can save its state and render if all of them
 * can. `masked` says whether their infos have action masks, and is called only if that must be known before the first reset. With `asTeam`,
 * the vector has the per-agent flags `team` even for a single agent.
 */
export function vectorOfSingles(singles: readonly Environment[], masked = () => false, asTeam = false): VectorEnvironment {
  const sums = singles.map(() => new InfoSums())
  const vector: VectorEnvironment = new SinglesVector(singles, sums, masked, asTeam)
  const saves = singles.every(({ saveState, restoreState }) => saveState !== undefined && restoreState !== undefined)
  const draws = singles.every(({ render }) => render !== undefined)
  const { agents = 1 } = singles[0]!
  return Object.assign(
    vector,
    saves
      ? {
          saveState: () => packStates(singles.map((single, i) => sums[i]!.save(single.saveState!()))),
          restoreState(bytes: Uint8Array) {
            for (const [i, part] of unpackStates(bytes, singles.length).entries()) singles[i]!.restoreState!(sums[i]!.restore(part))
          },
        }
      : {},
    draws ? { render: (row: number) => singles[Math.floor(row / agents)]!.render!() } : {},
  )
}

class SinglesVector implements VectorEnvironment {
  readonly count: number
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly team?: TeamRows
  readonly movers?: Movers
  readonly begin?: (actions: Int32Array | Float32Array) => void
  readonly hasAnswer?: () => boolean
  readonly #singles: readonly Environment[]
  readonly #agents: number
  /** The number of values in one environment's observation, for all its agents together. `#actionWidth` is the same for its action. */
  readonly #width: number
  readonly #actionWidth: number
  readonly #masked: () => boolean
  /**
   * Each environment's info from its last step. `#finalInfos` holds a copy of the info that ended its last episode, because `reset` may
   * overwrite the original.
   */
  readonly #infos: (StepResult['info'] | undefined)[]
  readonly #finalInfos: (EpisodeInfo | undefined)[]
  readonly #goalInfos: (string | undefined)[] = []
  readonly #sums: readonly InfoSums[]
  readonly #taskRewards: (number | undefined)[] = []
  readonly #isRemote: boolean
  #masks: ActionMasks | undefined
  #begun = false
  /** Whether instances in another thread have started a step whose results have not been read yet. */
  #isStepping = false
  /** True once `actionMasks` has been read as undefined. Masks may not appear after that. */
  #reportedNoMasks = false

  constructor(singles: readonly Environment[], sums: readonly InfoSums[], masked: () => boolean, asTeam: boolean) {
    const [first] = singles
    if (first === undefined) throw new GrapevineError('shape', 'local', 'A vector environment needs at least one environment.')
    this.#singles = singles
    this.#sums = sums
    this.#agents = first.agents ?? 1
    this.count = singles.length * this.#agents
    if (asTeam || this.#agents > 1) this.team = teamRows(this.#agents, this.count)
    if (first.players === 2) this.movers = allocateMovers(this.count)
    this.observationSpace = first.observationSpace
    this.actionSpace = first.actionSpace
    this.#width = this.#agents * sizeOf(first.observationSpace)
    this.#actionWidth = this.#agents * sizeOf(first.actionSpace)
    this.#masked = masked
    this.#isRemote = first.ahead !== undefined
    this.#infos = singles.map(() => undefined)
    this.#finalInfos = singles.map(() => undefined)
    if (!this.#isRemote) return
    this.begin = (actions) => this.#beginStep(actions)
    this.hasAnswer = () => singles[0]!.ahead!.haveSettled()
  }

  get actionMasks(): ActionMasks | undefined {
    if (this.#masks === undefined && !this.#reportedNoMasks && !this.#begun && this.#masked())
      this.#masks = allocateMasks(this.actionSpace, this.count)
    this.#reportedNoMasks = this.#masks === undefined
    return this.#masks
  }

  reset(seed: number | null, observations: Float32Array): void {
    this.#begun = true
    this.#isStepping = false
    this.#beginAll([...this.#singles.keys()], observations, seed)
  }

  step(actions: Int32Array | Float32Array, out: VectorBuffers): void {
    checkActions(this.actionSpace, actions, this.count)
    const { team } = this
    const ended: number[] = []
    if (this.#isRemote && !this.#isStepping) this.#beginStep(actions)
    this.#isStepping = false
    for (const [i, single] of this.#singles.entries()) {
      const result = single.step(this.#actionOf(actions, i))
      const over = result.terminated || result.truncated
      this.#infos[i] = result.info
      this.#sums[i]!.add(result.info)
      this.#taskRewards[i * this.#agents] = result.taskReward
      this.#goalInfos[i] = result.goalInfo
      if (team === undefined) {
        out.rewards[i] = result.reward
        out.terminated[i] = result.terminated ? 1 : 0
        out.truncated[i] = result.truncated ? 1 : 0
        if (over) this.#keepFinal(result, i, out)
      } else this.#stepAgents(team, result, i, out)
      if (!over) this.#writeObservation(result, i, out.observations)
      else if (this.#isRemote) ended.push(i)
      else this.#begin(single, i, out.observations, {})
    }
    if (ended.length > 0) this.#beginAll(ended, out.observations, null)
    if (team !== undefined) endAbsentSteps(team, out)
  }

  restart(flags: Uint8Array, observations: Float32Array): void {
    const flagged = [...this.#singles.keys()].filter((i) => flags[i * this.#agents] === 1)
    this.#beginAll(flagged, observations, null)
  }

  finalInfo(row: number): EpisodeInfo | undefined {
    return this.#finalInfos[row / this.#agents]
  }

  goalInfo(row: number): string | undefined {
    return this.#goalInfos[row]
  }

  taskReward(row: number): number | undefined {
    return this.#taskRewards[row]
  }

  close(): void {
    const errors: unknown[] = []
    for (const single of this.#singles) single.ahead?.close()
    for (const single of this.#singles) {
      try {
        single.close()
      } catch (error) {
        errors.push(error)
      }
    }
    if (errors.length > 0) throw errors[0]
  }

  #beginStep(actions: Int32Array | Float32Array): void {
    for (const [i, single] of this.#singles.entries()) single.ahead!.step(this.#actionOf(actions, i))
    this.#singles[0]!.ahead!.send()
    this.#isStepping = true
  }

  /** Begins episodes in the environments at `indices`. `seed` is as in `VectorEnvironment.reset`. */
  #beginAll(indices: readonly number[], observations: Float32Array, seed: number | null): void {
    const optionsOf = (i: number): { readonly seed?: number } => (seed === null ? {} : { seed: instanceSeed(seed + i) })
    for (const i of indices) this.#singles[i]!.ahead?.reset(optionsOf(i))
    for (const i of indices) this.#begin(this.#singles[i]!, i, observations, optionsOf(i))
  }

  #begin(single: Environment, i: number, observations: Float32Array, options: { readonly seed?: number }): void {
    const info = this.#infos[i]
    // In a game, `info.player` is not a metric.
    this.#finalInfos[i] = this.#sums[i]!.finish(this.movers === undefined ? info : { ...info, player: undefined })
    this.#infos[i] = undefined
    this.#writeObservation(single.reset(options), i, observations)
  }

  #writeObservation({ observation, info, team }: ResetResult, i: number, observations: Float32Array): void {
    observations.set(observation, i * this.#width)
    this.#recordMaskAndPlayer(info, i, 'observations')
    if (team === undefined) return
    const width = this.#width / this.#agents
    for (let agent = 0, row = i * this.#agents; agent < this.#agents; agent++, row++) {
      this.team!.present[row] = team.present[agent]!
      if (team.present[agent] === 0) observations.fill(0, row * width, (row + 1) * width)
    }
  }

  #keepFinal({ observation, info }: StepResult, i: number, out: VectorBuffers): void {
    out.finalObservations.set(observation, i * this.#width)
    this.#recordMaskAndPlayer(info, i, 'finalObservations')
  }

  #actionOf(actions: Int32Array | Float32Array, i: number): number | Float32Array {
    if (this.#agents === 1 && actions instanceof Int32Array) return actions[i]!
    return Float32Array.from(actions.subarray(i * this.#actionWidth, (i + 1) * this.#actionWidth))
  }

  /**
   * Writes one environment's step to its agents' rows. A time limit truncates the episodes of all agents that acted. If the environment
   * threw and was recreated (mending.ts), the step has no per-agent results. It then ends all agents' episodes, and its reward is split
   * among those present.
   */
  #stepAgents(team: TeamRows, result: StepResult, i: number, out: VectorBuffers): void {
    const first = i * this.#agents
    const present = team.present.subarray(first, first + this.#agents)
    const share = result.team === undefined ? result.reward / Math.max(1, present.filter(Boolean).length) : 0
    const over = result.terminated || result.truncated
    let ended = false
    for (let agent = 0, row = first; agent < this.#agents; agent++, row++) {
      const terminated = result.team?.terminated[agent] ?? Number(result.terminated)
      team.absent[row] = result.team?.absent[agent] ?? 1 - present[agent]!
      team.over[row] = Number(over)
      out.rewards[row] = result.team?.rewards[agent] ?? share * present[agent]!
      out.terminated[row] = terminated
      out.truncated[row] = over && terminated === 0 ? 1 : (result.team?.truncated[agent] ?? 0)
      ended ||= (terminated | out.truncated[row]!) === 1
    }
    if (ended) this.#keepFinal(result, i, out)
  }

  /** Records the player to move and the action mask from an info. An info without a mask allows all actions. */
  #recordMaskAndPlayer({ actionMask, player }: StepResult['info'], i: number, of: keyof ActionMasks): void {
    if (this.movers !== undefined) this.movers[of][i] = player as number
    if (this.#masks === undefined && actionMask === undefined) return
    if (this.#reportedNoMasks) {
      const message = 'The environment gave its first info.actionMask in the middle of an episode; give one from reset() on.'
      throw new GrapevineError('action_mask', 'local', message)
    }
    this.#masks ??= allocateMasks(this.actionSpace, this.count)
    const masks = this.#masks[of]
    const size = masks.length / this.#singles.length
    if (actionMask instanceof Uint8Array) masks.set(actionMask, i * size)
    else masks.fill(1, i * size, (i + 1) * size)
  }
}
