/**
 * A single Python environment, without a time limit. `info` has the action mask and the player to move, if there are any. After a step it
 * also has the metrics that `readInfo` keeps.
 */
import { blankObservation } from '../agents/team-rows.ts'
import { episodeOver } from '../builtin/rows.ts'
import type { Picture } from '../picture.ts'
import { asRow, checkActions, sizeOf } from '../spaces.ts'
import type { AgentSteps, BoxSpace, Environment, ResetOptions, ResetResult, Space, StepResult } from '../types.ts'
import type { LaneRows } from '../workers/transport.ts'
import { Bridge } from './bridge.ts'
import type { BridgePlan } from './plan.ts'
import { isTeam } from './tasks/form.ts'

export class BridgeSingle implements Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly players: 1 | 2
  readonly render?: () => Picture
  readonly computeRewards: Environment['computeRewards']
  readonly #bridge: Bridge
  readonly #isTeam: boolean
  readonly #width: number
  readonly #discrete = new Int32Array(1)
  #phase: 'fresh' | 'running' | 'over' = 'fresh'

  /** `plan` must be for a single environment without autoreset. */
  constructor(plan: BridgePlan) {
    this.#bridge = new Bridge(plan)
    this.observationSpace = this.#bridge.observationSpace
    this.actionSpace = this.#bridge.actionSpace
    this.agents = plan.description.agents
    this.players = plan.description.players ?? 1
    this.#isTeam = isTeam(plan.description)
    this.#width = sizeOf(this.observationSpace)
    this.computeRewards = this.#bridge.computeRewards
    if (this.#bridge.render) this.render = () => this.#bridge.render!(0)
  }

  reset({ seed, options }: ResetOptions = {}): ResetResult {
    this.#bridge.reset(seed ?? null, null, options === undefined ? '' : JSON.stringify(options))
    this.#phase = 'running'
    if (!this.#isTeam) return this.#seen()
    const present = this.#bridge.rows(0).team!.present.slice()
    return { ...this.#seen((agent) => present[agent] === 0), team: { present } }
  }

  step(action: number | Float32Array): StepResult {
    if (this.#phase !== 'running') throw episodeOver(this.#phase === 'fresh')
    if (this.#isTeam) return this.#stepAgents(action)
    const actions = asRow(this.actionSpace, action, this.#discrete)
    const answer = this.#step(actions)
    const terminated = answer.terminated[0] === 1
    const truncated = answer.truncated[0] === 1
    if (terminated || truncated) this.#phase = 'over'
    const { observation, info } = this.#seen()
    const [goalInfo] = this.#bridge.goalInfos
    const taskReward = this.#bridge.taskReward(0)
    return {
      observation,
      reward: answer.rewards[0]!,
      terminated,
      truncated,
      info: { ...this.#bridge.infos[0], ...info },
      ...(goalInfo && { goalInfo }),
      ...(taskReward !== undefined && { taskReward }),
    }
  }

  close(): void {
    this.#bridge.close()
  }

  #step(actions: Int32Array | Float32Array): LaneRows {
    checkActions(this.actionSpace, actions, this.agents)
    this.#bridge.begin(0, actions)
    this.#bridge.finish([0])
    return this.#bridge.rows(0)
  }

  /** `action` has one row per agent, and is a Float32Array even for a discrete space. */
  #stepAgents(action: number | Float32Array): StepResult {
    const rows = typeof action === 'number' ? Float32Array.of(action) : action
    const actions = this.actionSpace.kind === 'discrete' ? Int32Array.from(rows) : rows
    const absent = this.#bridge.rows(0).team!.present.map((flag) => 1 - flag)
    const answer = this.#step(actions)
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
    return {
      observation,
      reward,
      terminated: over && !cut,
      truncated: cut,
      info: { ...this.#bridge.infos[0], ...info, rewards: team.rewards },
      team,
    }
  }

  #seen(seesNothing: (agent: number) => boolean = () => false): Pick<StepResult, 'observation' | 'info'> {
    const { observations, masks, movers } = this.#bridge.rows(0)
    const observation = new Float32Array(observations)
    for (let agent = 0; agent < this.agents; agent++) {
      if (seesNothing(agent)) observation.set(blankObservation(this.observationSpace), agent * this.#width)
    }
    return {
      observation,
      info: { ...(masks && { actionMask: masks.observations.slice() }), ...(movers && { player: movers.observations[0] }) },
    }
  }
}
