/**
 * The server for JavaScript instances (host/protocol.ts), which are stepped one after another like those of DummyVecEnv in
 * Stable-Baselines3. Asynchronous instances, which live in another thread, all start each call before any result is awaited, and so run
 * concurrently.
 */

import { GrapevineError } from '../../util/errors.ts'
import { allocateActions, allocateBuffers, allocateMasks, allocateMovers } from '../contract/buffers.ts'
import { InfoSums } from '../contract/infos/sums.ts'
import type { Picture } from '../contract/picture.ts'
import { sizeOf } from '../contract/spaces.ts'
import { teamRows } from '../contract/team-rows.ts'
import type { ActionMasks, Environment, ResetOptions, ResetResult, StepResult, TeamRows } from '../contract/types.ts'
import { closeBroken } from '../host/fault-texts.ts'
import type { Fault, Notice, Notices, Offer, Reset, Server } from '../host/protocol.ts'
import { packStates, unpackStates } from '../host/states.ts'
import { faultOf } from './fault.ts'

export interface Serving {
  /** Creates the instance with this number again. */
  remake(instance: number): Environment
  /** Whether the instances' infos have action masks. */
  readonly masked: boolean
  /** Gives the rows the per-agent flags `team` even for a single agent. */
  readonly asTeam?: boolean
  /** Called after each successful step of each instance. */
  readonly stepped?: (() => void) | undefined
  /** Moves the arrays among `fields` to memory that the caller's thread shares. */
  readonly share?: <Fields extends object>(fields: Fields) => Fields
}

export class InstanceServer implements Server {
  readonly offer: Offer
  readonly rows: ReturnType<typeof rowsFor>
  readonly ahead: Server['ahead']
  readonly #instances: Environment[]
  readonly #serving: Serving
  readonly #agents: number
  /** The number of values in one instance's observation, for all its agents together. `#actionWidth` is the same for its action. */
  readonly #width: number
  readonly #actionWidth: number
  /** Each instance's info from its last step. */
  readonly #infos: (StepResult['info'] | undefined)[]
  readonly #sums: readonly InfoSums[]
  #notices: Notice[] | undefined
  /** Whether asynchronous instances have started a step whose results have not been read yet. */
  #isStepping = false

  /** Takes ownership of `instances`: at least one, and all of the same kind. */
  constructor(instances: readonly Environment[], serving: Serving) {
    const [first] = instances
    if (first === undefined) throw new GrapevineError('shape', 'local', 'A vector environment needs at least one environment.')
    const { observationSpace, actionSpace, agents = 1 } = first
    const saves = instances.every(({ saveState, restoreState }) => saveState !== undefined && restoreState !== undefined)
    this.offer = { observationSpace, actionSpace, saves, draws: instances.every(({ render }) => render !== undefined), restarts: true }
    this.rows = rowsFor(first, instances.length * agents, serving)
    this.ahead = first.ahead && { beginStep: () => this.#beginStep(), haveSettled: () => this.#instances[0]!.ahead!.haveSettled() }
    this.#instances = [...instances]
    this.#serving = serving
    this.#agents = agents
    this.#width = agents * sizeOf(observationSpace)
    this.#actionWidth = agents * sizeOf(actionSpace)
    this.#infos = instances.map(() => undefined)
    this.#sums = instances.map(() => new InfoSums())
  }

  reset({ flags, seeds, remake }: Reset): Notices {
    const flagged = [...this.#instances.keys()].filter((i) => flags === null || flags[i] === 1)
    this.#beginAll(remake ? flagged.filter((i) => this.#remake(i)) : flagged, seeds)
    return this.#takeNotices()
  }

  step(): Notices {
    if (this.ahead !== undefined && !this.#isStepping) this.#beginStep()
    this.#isStepping = false
    let ended: number[] | undefined
    for (let i = 0; i < this.#instances.length; i++) {
      if (!this.#stepOne(i)) continue
      if (this.ahead === undefined) this.#begin(i, {})
      else ended = [...(ended ?? []), i]
    }
    if (ended !== undefined) this.#beginAll(ended, null)
    return this.#takeNotices()
  }

  render(row: number): Picture {
    return this.#instances[Math.floor(row / this.#agents)]!.render!()
  }

  saveState(): Uint8Array {
    return packStates(this.#instances.map((instance, i) => this.#sums[i]!.save(instance.saveState!())))
  }

  restoreState(bytes: Uint8Array): void {
    const parts = unpackStates(bytes, this.#instances.length)
    for (const [i, instance] of this.#instances.entries()) instance.restoreState!(this.#sums[i]!.restore(parts[i]!))
  }

  close(): void {
    const errors: unknown[] = []
    for (const instance of this.#instances) instance.ahead?.close()
    for (const instance of this.#instances) {
      try {
        instance.close()
      } catch (error) {
        errors.push(error)
      }
    }
    if (errors.length > 0) throw errors[0]
  }

  #beginStep(): void {
    for (const [i, instance] of this.#instances.entries()) instance.ahead!.step(this.#actionOf(i))
    this.#instances[0]!.ahead!.send()
    this.#isStepping = true
  }

  /** Returns whether the instance's episode has ended. */
  #stepOne(i: number): boolean {
    const { rows } = this
    const row = i * this.#agents
    let result: StepResult
    try {
      result = this.#instances[i]!.step(this.#actionOf(i))
    } catch (error) {
      this.#fail(i, 'step', error)
      return false
    }
    this.#serving.stepped?.()
    const { info, goalInfo, taskReward } = result
    const over = result.terminated || result.truncated
    this.#infos[i] = info
    this.#sums[i]!.add(info)
    if (goalInfo !== undefined) this.#note({ row, goalInfos: [goalInfo] })
    if (taskReward !== undefined) this.#note({ row, taskRewards: [taskReward] })
    if (rows.team === undefined) {
      rows.rewards[i] = result.reward
      rows.terminated[i] = result.terminated ? 1 : 0
      rows.truncated[i] = result.truncated ? 1 : 0
      if (over) this.#keepFinal(result, i)
    } else this.#stepAgents(rows.team, result, i)
    if (!over) this.#show(result, i)
    return over
  }

  /** Writes one instance's step to its agents' rows. A time limit truncates the episodes of all agents that acted. */
  #stepAgents(team: TeamRows, result: StepResult, i: number): void {
    const { rows } = this
    const over = result.terminated || result.truncated
    let ended = false
    for (let agent = 0, row = i * this.#agents; agent < this.#agents; agent++, row++) {
      const terminated = result.team?.terminated[agent] ?? Number(result.terminated)
      team.absent[row] = result.team?.absent[agent] ?? 0
      team.over[row] = Number(over)
      rows.rewards[row] = result.team?.rewards[agent] ?? result.reward / this.#agents
      rows.terminated[row] = terminated
      rows.truncated[row] = over && terminated === 0 ? 1 : (result.team?.truncated[agent] ?? 0)
      ended ||= (terminated | rows.truncated[row]!) === 1
    }
    if (ended) this.#keepFinal(result, i)
  }

  #beginAll(indices: readonly number[], seeds: Reset['seeds']): void {
    const optionsOf = (i: number): ResetOptions => (seeds === null ? {} : { seed: seeds[i]! })
    for (const i of indices) this.#instances[i]!.ahead?.reset(optionsOf(i))
    for (const i of indices) this.#begin(i, optionsOf(i))
  }

  #begin(i: number, options: ResetOptions): void {
    // The metrics are copied first, because `reset` may overwrite the info. In a game, `info.player` is not a metric.
    const info = this.#sums[i]!.finish(this.rows.movers === undefined ? this.#infos[i] : { ...this.#infos[i], player: undefined })
    this.#infos[i] = undefined
    if (info !== undefined) this.#note({ row: i * this.#agents, info })
    let begun: ResetResult
    try {
      begun = this.#instances[i]!.reset(options)
    } catch (error) {
      this.#fail(i, 'reset', error)
      return
    }
    this.#show(begun, i)
  }

  /** Returns whether the instance could be created again. */
  #remake(i: number): boolean {
    closeBroken(this.#instances[i]!)
    try {
      this.#instances[i] = this.#serving.remake(i)
      return true
    } catch (error) {
      this.#fail(i, 'make', error)
      return false
    }
  }

  #fail(i: number, call: Fault['call'], error: unknown): void {
    this.#infos[i] = undefined
    this.#note(faultOf(error, { row: i * this.#agents, of: 'instance', call }))
  }

  #note(notice: Notice): void {
    this.#notices ??= []
    this.#notices.push(notice)
  }

  #takeNotices(): Notices {
    const notices = this.#notices
    this.#notices = undefined
    return notices
  }

  #show({ observation, info, team }: ResetResult, i: number): void {
    const { observations } = this.rows
    observations.set(observation, i * this.#width)
    this.#recordMaskAndPlayer(info, i, 'observations')
    if (team === undefined) return
    const width = this.#width / this.#agents
    for (let agent = 0, row = i * this.#agents; agent < this.#agents; agent++, row++) {
      this.rows.team!.present[row] = team.present[agent]!
      if (team.present[agent] === 0) observations.fill(0, row * width, (row + 1) * width)
    }
  }

  #keepFinal({ observation, info }: StepResult, i: number): void {
    this.rows.finalObservations.set(observation, i * this.#width)
    this.#recordMaskAndPlayer(info, i, 'finalObservations')
  }

  #actionOf(i: number): number | Float32Array {
    const { actions } = this.rows
    if (this.#agents === 1 && actions instanceof Int32Array) return actions[i]!
    return Float32Array.from(actions.subarray(i * this.#actionWidth, (i + 1) * this.#actionWidth))
  }

  /** Records the player to move and the action mask from an info. An info without a mask allows all actions. */
  #recordMaskAndPlayer({ actionMask, player }: StepResult['info'], i: number, of: keyof ActionMasks): void {
    const { actionMasks, movers } = this.rows
    if (movers !== undefined) movers[of][i] = player as number
    if (actionMasks === undefined) {
      if (actionMask === undefined) return
      const message = 'The environment gave its first info.actionMask in the middle of an episode; give one from reset() on.'
      throw new GrapevineError('action_mask', 'local', message)
    }
    const size = actionMasks[of].length / this.#instances.length
    if (actionMask instanceof Uint8Array) actionMasks[of].set(actionMask, i * size)
    else actionMasks[of].fill(1, i * size, (i + 1) * size)
  }
}

function rowsFor({ observationSpace, actionSpace, agents = 1, players }: Environment, count: number, serving: Serving) {
  const { masked, asTeam, share = (fields) => fields } = serving
  return {
    ...share({ ...allocateBuffers({ count, observationSpace }), actions: allocateActions(actionSpace, count) }),
    actionMasks: masked ? share(allocateMasks(actionSpace, count)) : undefined,
    team: asTeam || agents > 1 ? share(teamRows(agents, count)) : undefined,
    movers: players === 2 ? share(allocateMovers(count)) : undefined,
  }
}
