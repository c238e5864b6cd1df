/**
 * An agent lets a Node program that runs its own environment loop get actions from the learner and report rewards. An agent's calls block
 * only if the learner has fallen far behind.
 */

import type { Episodes } from '../envs/loading/program/episodes.ts'
import type { AgentTask } from '../envs/loading/program/task.ts'
import { type Ending, ExternalAgent } from '../platform/node/agents/agent.ts'
import { usageError } from '../util/errors.ts'

export interface Agent<Action> {
  /**
   * Returns the action for an observation. The first call begins an episode. `mask` has one flag per discrete action, true if the action is
   * allowed; it requires an agent created with `masked: true`.
   */
  act(observation: unknown, options?: { readonly mask?: unknown }): Action
  /** Adds `amount` to the reward for the last action. */
  reward(amount: number): void
  /**
   * Ends the episode. `truncated` means that a time limit ended it. `observation` is the final observation, by default that of the last
   * `act`. `info` holds the episode's metrics, such as `{ is_success: true }`.
   */
  end(how?: Ending): void
}

/**
 * The flags of `createPeer`, with `env` set to the id under which the agent's spaces are registered, unless the peer joins or resumes a
 * run. Throws `usage` if the flags already name an environment.
 */
export function settingsOfAgent(
  { id }: AgentTask,
  flags: Readonly<Record<string, unknown>>,
  joins: boolean,
): Readonly<Record<string, unknown>> {
  if (flags.env !== undefined) throw usageError('env makes no sense with agent(): the program itself is the environment; leave it out.')
  return joins || flags.resume !== undefined ? flags : { ...flags, env: id }
}

export class ProgramAgent implements Agent<unknown> {
  readonly #episodes: Episodes
  readonly #agent: ExternalAgent

  constructor(task: AgentTask) {
    this.#episodes = task.episodes
    this.#agent = new ExternalAgent(task)
  }

  act(observation: unknown, { mask }: { readonly mask?: unknown } = {}): unknown {
    this.#episodes.wait()
    return this.#agent.act(observation, { mask })
  }

  reward(amount: number): void {
    this.#agent.reward(amount)
  }

  end(how?: Ending): void {
    this.#agent.end(how)
  }
}
