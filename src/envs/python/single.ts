/**
 * A single Python environment, without a time limit and without a supervisor: like one in JavaScript, it throws at a fault. `info` has the
 * action mask and the player to move, if there are any. After a step it also has the metrics that `readInfo` keeps.
 */

import { goalLayout, rewardFailure } from '../contract/goals.ts'
import type { Picture } from '../contract/picture.ts'
import { instanceSeed } from '../contract/seeds.ts'
import { asRow, checkActions, episodeOver, sizeOf } from '../contract/spaces.ts'
import { blankObservation } from '../contract/team-rows.ts'
import type { AgentSteps, BoxSpace, Environment, GoalRewards, ResetOptions, ResetResult, Space, StepResult } from '../contract/types.ts'
import { faultError } from '../host/fault-texts.ts'
import { Heard } from '../host/heard.ts'
import { ask, type Fault, type Rows } from '../host/protocol.ts'
import { checkSeed } from '../host/vector.ts'
import { PythonChannels } from './channels.ts'
import { decodeRewards, goalsFrame } from './frames.ts'
import type { BridgePlan } from './plan.ts'
import type { PythonRequests } from './worker.ts'

export class PythonSingle implements Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly players: 1 | 2
  /** Present only if the environment was created with a render mode. Throws the error `no_picture` if the environment renders nothing. */
  readonly render?: () => Picture
  readonly computeRewards: Environment['computeRewards']
  readonly #id: string
  readonly #channels: PythonChannels
  readonly #rows: Rows
  readonly #heard = new Heard()
  readonly #discrete = new Int32Array(1)
  #phase: 'fresh' | 'running' | 'over' = 'fresh'

  /** `plan` must be for a single environment without autoreset. */
  constructor(plan: BridgePlan) {
    const { agents, players = 1, goals } = plan.description
    this.#id = plan.id
    this.#channels = new PythonChannels(plan)
    this.#rows = this.#channels.all[0]!.rows
    const { observationSpace, actionSpace, draws } = this.#channels.offer
    this.observationSpace = observationSpace
    this.actionSpace = actionSpace
    this.agents = agents
    this.players = players
    this.computeRewards = goals && goalLayout(observationSpace) ? (pairs, infos) => this.#computeRewards(pairs, infos) : undefined
    if (draws) this.render = () => this.#ask('render', 0)
  }

  reset({ seed, options }: ResetOptions = {}): ResetResult {
    if (seed !== undefined) checkSeed(seed, 1)
    const seeds = seed === undefined ? null : [instanceSeed(seed)]
    this.#refuse(this.#heard.add(this.#ask('reset', { flags: null, seeds, options: options && JSON.stringify(options) })), seeds)
    this.#phase = 'running'
    const present = this.#rows.team?.present.slice()
    return present ? { ...this.#seen((agent) => present[agent] === 0), team: { present } } : this.#seen()
  }

  step(action: number | Float32Array): StepResult {
    if (this.#phase !== 'running') throw episodeOver(this.#phase === 'fresh')
    if (this.#rows.team) return this.#stepAgents(action)
    this.#step(asRow(this.actionSpace, action, this.#discrete))
    const [terminated, truncated] = [this.#rows.terminated[0] === 1, this.#rows.truncated[0] === 1]
    if (terminated || truncated) this.#phase = 'over'
    const { observation, info } = this.#seen()
    const { infos, goalInfos, taskRewards } = this.#heard
    return {
      ...{ observation, reward: this.#rows.rewards[0]!, terminated, truncated, info: { ...infos[0], ...info } },
      ...(goalInfos[0] && { goalInfo: goalInfos[0] }),
      ...(taskRewards[0] !== undefined && { taskReward: taskRewards[0] }),
    }
  }

  /** Asks a game's scripted opponent for its move. The environment must have been reset. */
  move(move: Parameters<PythonRequests['move']>[0]): ReturnType<PythonRequests['move']> {
    return this.#ask('move', move)
  }

  close(): void {
    this.#channels.close()
  }

  #ask<Method extends keyof PythonRequests>(method: Method, argument?: Parameters<PythonRequests[Method]>[0]) {
    return ask<PythonRequests, Method>(this.#channels, 0, method, argument)
  }

  #step(actions: Int32Array | Float32Array): void {
    checkActions(this.actionSpace, actions, this.agents)
    this.#rows.actions.set(actions)
    this.#refuse(this.#heard.stepped(this.#ask('step')), null)
  }

  #refuse([fault]: readonly Fault[], seeds: readonly number[] | null): void {
    if (fault === undefined) return
    this.#phase = 'over'
    throw faultError(fault, { id: this.#id, instances: [0], seeds: seeds ?? undefined })
  }

  /** `action` has one row per agent, and is a Float32Array even for a discrete space. */
  #stepAgents(action: number | Float32Array): StepResult {
    const rows = typeof action === 'number' ? Float32Array.of(action) : action
    const answer = this.#rows
    const absent = answer.team!.present.map((flag) => 1 - flag)
    this.#step(this.actionSpace.kind === 'discrete' ? Int32Array.from(rows) : rows)
    const ofActing = (flags: Uint8Array) => flags.map((flag, agent) => (absent[agent] === 1 ? 0 : flag))
    const team: AgentSteps = {
      rewards: Float32Array.from(answer.rewards),
      terminated: ofActing(answer.terminated),
      truncated: ofActing(answer.truncated),
      absent,
      present: answer.team!.present.slice(),
    }
    const over = answer.team!.over[0] === 1
    const cut = over && team.truncated.some((flag, agent) => flag === 1 && team.terminated[agent] === 0)
    if (over) this.#phase = 'over'
    const { observation, info } = this.#seen((agent) => absent[agent] === 1 && team.present[agent] === 0)
    const reward = [...answer.rewards].reduce((sum, value) => sum + value, 0)
    const all = { ...this.#heard.infos[0], ...info, rewards: team.rewards }
    return { observation, reward, terminated: over && !cut, truncated: cut, info: all, team }
  }

  #seen(seesNothing: (agent: number) => boolean = () => false): Pick<StepResult, 'observation' | 'info'> {
    const { observations, actionMasks, movers } = this.#rows
    const observation = new Float32Array(observations)
    for (let agent = 0; agent < this.agents; agent++) {
      if (seesNothing(agent)) observation.set(blankObservation(this.observationSpace), agent * sizeOf(this.observationSpace))
    }
    return {
      observation,
      info: { ...(actionMasks && { actionMask: actionMasks.observations.slice() }), ...(movers && { player: movers.observations[0] }) },
    }
  }

  /** If the process has failed, the rewards are NaN, and a reset starts another. */
  #computeRewards(pairs: Float32Array, infos: readonly Uint8Array[]): GoalRewards {
    const payload = this.#ask('rewards', goalsFrame(pairs, infos))
    if (payload === null) {
      this.reset()
      return { rewards: new Float32Array(infos.length).fill(Number.NaN), terminated: null }
    }
    const answer = decodeRewards(payload, infos.length)
    if (typeof answer === 'string') throw rewardFailure(answer)
    return answer
  }
}
