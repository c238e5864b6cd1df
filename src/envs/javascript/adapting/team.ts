/**
 * An environment with several agents that share one policy, with one row per agent. An agent takes part in a step if the previous step gave
 * it an observation and did not flag it as terminated or truncated. So agents may enter, leave and come back. The episode is over when
 * every agent has left or been flagged.
 */
import { GrapevineError } from '../../../util/errors.ts'
import type { OwnEnvironment } from '../../contract/declared.ts'
import type { OwnSpaces } from '../../contract/options/order.ts'
import { choicesOf } from '../../contract/spaces.ts'
import { blankObservation } from '../../contract/team-rows.ts'
import type { AgentSteps, Ahead, BoxSpace, Environment, ResetOptions, ResetResult, Space, StepResult } from '../../contract/types.ts'
import { isList } from '../../contract/values.ts'
import { aheadOf } from './members.ts'
import { type AgentForms, agentForms } from './padding.ts'
import { maskIn, type Result, readBeginning, readResult, requireReward } from './results.ts'

type Info = Readonly<Record<string, unknown>>

/** An agent's status in the episode: acting, not yet entered, or finished. */
const PRESENT = 0
const WAITING = 1
const LEFT = 2

/** The prefix of a saved state in which some agents are absent. A state without this prefix is just the environment's own bytes. */
const SAVED_MARK = new TextEncoder().encode('grapevine agents')

export class Team implements Environment {
  readonly observationSpace: BoxSpace
  readonly actionSpace: Space
  readonly agents: number
  readonly ahead: Ahead | undefined
  readonly #own: OwnEnvironment
  readonly #forms: AgentForms
  readonly #states: Uint8Array
  readonly #blank: Float32Array
  /** The last observation of every agent. An agent that gets no new observation keeps its row. */
  #last: Float32Array

  constructor(own: OwnEnvironment, spaces: OwnSpaces, agents: number, maxRows?: number) {
    this.#own = own
    this.#forms = agentForms(spaces, agents, maxRows)
    const { seen, acted } = this.#forms.each[0]!
    this.observationSpace = seen.space
    this.actionSpace = acted.space
    this.agents = agents
    this.ahead = aheadOf(own, (actions) => this.#native(actions))
    this.#states = new Uint8Array(agents)
    this.#blank = blankObservation(seen.space, agents)
    this.#last = this.#blank
  }

  reset(options: ResetOptions = {}): ResetResult {
    const { observation, info } = readBeginning(this.#own.reset(options))
    const observations = this.#each('observation', observation, false)
    for (const [i, seen] of observations.entries()) this.#states[i] = isGiven(seen) ? PRESENT : WAITING
    this.#last = this.#blank
    const present = this.#present()
    return { observation: this.#rows(observations), info: this.#masked(info, observations, present), team: { present } }
  }

  /** `actions` has one row per agent, and is a Float32Array even for a discrete space. */
  step(actions: number | Float32Array): StepResult {
    const result = readResult(this.#own.step(this.#native(actions) as never))
    const observations = this.#each('observation', result.observation, false)
    const team = this.#advance(result, observations)
    const over = this.#states.every((state) => state === LEFT)
    const cut = over && team.truncated.some((flag, i) => flag === 1 && team.terminated[i] === 0)
    return {
      observation: this.#rows(observations),
      reward: team.rewards.reduce((sum, value) => sum + value, 0),
      terminated: over && !cut,
      truncated: cut,
      info: { ...this.#masked(result.info, observations, team.present), rewards: team.rewards },
      team,
    }
  }

  /** Prefixes `own`, the environment's own saved state, with the agents' statuses if any agent is absent. */
  save(own: Uint8Array): Uint8Array {
    if (this.#states.every((state) => state === PRESENT)) return own
    const bytes = new Uint8Array(SAVED_MARK.length + this.agents + own.length)
    bytes.set([...SAVED_MARK, ...this.#states])
    bytes.set(own, SAVED_MARK.length + this.agents)
    return bytes
  }

  /** Restores the agents' statuses from `bytes`, and returns the remaining bytes, which are the environment's own state. */
  restore(bytes: Uint8Array): Uint8Array {
    this.#states.fill(PRESENT)
    if (SAVED_MARK.some((byte, i) => bytes[i] !== byte)) return bytes
    this.#states.set(bytes.subarray(SAVED_MARK.length, SAVED_MARK.length + this.agents))
    return bytes.subarray(SAVED_MARK.length + this.agents)
  }

  close(): void {
    this.#own.close?.()
  }

  /**
   * Updates the agents' statuses after a step. An agent that loses its observation without a flag counts as terminated. An agent that
   * enters in this step gets its entry of a list of rewards, but nothing if the reward is one number for all agents.
   */
  #advance(result: Result, observations: readonly unknown[]): AgentSteps {
    const ended = this.#each('terminated', result.terminated)
    const late = this.#each('truncated', result.truncated)
    const given = this.#each('reward', result.reward)
    const absent = this.#present().map((flag) => 1 - flag)
    const rewards = new Float32Array(this.agents)
    const terminated = new Uint8Array(this.agents)
    const truncated = new Uint8Array(this.agents)
    for (let i = 0; i < this.agents; i++) {
      const acted = absent[i] === 0
      const flagged = Boolean(ended[i] || late[i])
      const stays = !flagged && isGiven(observations[i])
      if (acted || (stays && isList(result.reward))) rewards[i] = requireReward(given[i] ?? 0)
      if (acted && !stays) {
        terminated[i] = ended[i] || !late[i] ? 1 : 0
        truncated[i] = late[i] ? 1 : 0
      }
      if (stays) this.#states[i] = PRESENT
      else if (acted || flagged) this.#states[i] = LEFT
    }
    return { rewards, terminated, truncated, absent, present: this.#present() }
  }

  /** Splits the flat `actions` into one action per agent, in the form that the environment's `step` expects. */
  #native(actions: number | Float32Array): unknown[] {
    const rows = actions as Float32Array
    const width = rows.length / this.agents
    const discrete = this.actionSpace.kind === 'discrete'
    return this.#forms.each.map(({ acted }, i) => acted.native(discrete ? rows[i]! : rows.slice(i * width, (i + 1) * width)))
  }

  #present(): Uint8Array {
    return this.#states.map((state) => (state === PRESENT ? 1 : 0))
  }

  #rows(observations: readonly unknown[]): Float32Array {
    const rows = this.#last.slice()
    for (const [i, seen] of observations.entries())
      if (isGiven(seen)) rows.set(this.#forms.each[i]!.seen.row(seen), (i * rows.length) / this.agents)
    this.#last = rows
    return rows
  }

  /** Adds the agents' concatenated action masks to `info`, if there are any. An agent without a mask may take any action. */
  #masked(info: Info, observations: readonly unknown[], present: Uint8Array): Info {
    const masks = this.#masks(info, observations)
    if (masks === null) return info
    const size = choicesOf(this.actionSpace)
    const actionMask = new Uint8Array(this.agents * size)
    for (const [i, mask] of masks.entries()) actionMask.set(this.#forms.each[i]!.acted.mask(mask, present[i] === 0), i * size)
    return { ...info, actionMask }
  }

  #masks(info: Info, observations: readonly unknown[]): readonly unknown[] | null {
    const each = (what: string, masks: unknown) => this.#each(what, masks ?? null, !isGiven(masks))
    if (maskIn(info) !== undefined) return each('info.actionMask', maskIn(info))
    const observed = observations.map(maskIn)
    if (observed.some((mask) => mask !== undefined)) return observed
    if (typeof this.#own.actionMasks === 'function') return each('actionMasks()', this.#own.actionMasks())
    return this.#forms.needsMasks ? observed : null
  }

  /** Returns `value` as a list with one entry per agent. If `shared` is true, a single value is accepted and applies to all agents. */
  #each(what: string, value: unknown, shared = true): readonly unknown[] {
    if (isList(value) && value.length === this.agents) return Array.from(value)
    const isObject = typeof value === 'object' && value !== null
    if (shared && !isObject) return Array(this.agents).fill(value)
    const given = isList(value) ? `a list of ${value.length}` : isObject ? 'an object' : String(value)
    const message = `The environment has ${this.agents} agents and must return ${what} as a list with one for each, not ${given}.`
    throw new GrapevineError('environment', 'local', message)
  }
}

function isGiven(value: unknown): boolean {
  return value !== undefined && value !== null
}
