/** Agents as a program of Node holds them: loops that run by themselves, whose calls wait for nothing but a learner that they have left far behind. */
import type { DeclaredSpace } from '../envs/module/declared.ts'
import { type Ending, TellingAgent } from '../platform/node/agents/agent.ts'
import type { Episodes } from '../platform/node/agents/episodes.ts'
import type { AgentTask } from '../platform/node/agents/task.ts'
import { GrapevineError } from '../util/errors.ts'

/** An action as the program gets it. */
export type ActionOf<Space extends DeclaredSpace> = Space extends { readonly kind: 'discrete' }
  ? number
  : Space extends { readonly kind: 'box' }
    ? Float32Array
    : Space extends { readonly kind: 'multiDiscrete' | 'multiBinary' }
      ? number[]
      : unknown

export interface Agent<Action> {
  /**
   * What to do now. The first call begins an episode. `mask`: a flag for each choice, true where it is allowed; of an agent that was made with
   * `masked: true`.
   */
  act(observation: unknown, options?: { readonly mask?: unknown }): Action
  /** Adds to what the last action earned. */
  reward(amount: number): void
  /**
   * The episode is over. `truncated`: not because of the task, but because time was up; `observation`: what is seen at the end (that of the last
   * `act`); `info`: metrics of the episode, such as `{ is_success: true }`.
   */
  end(how?: Ending): void
}

/** What `createPeer` was given, for an agent's environment. Throws `usage` where it names another one. */
export function settingsOfAgent(
  { id }: AgentTask,
  flags: Readonly<Record<string, unknown>>,
  joins: boolean,
): Readonly<Record<string, unknown>> {
  if (flags.env !== undefined)
    throw new GrapevineError('usage', 'local', 'env makes no sense with agent(): the program itself is the environment; leave it out.')
  return joins || flags.resume !== undefined ? flags : { ...flags, env: id }
}

export class ProgramAgent implements Agent<unknown> {
  readonly #episodes: Episodes
  readonly #agent: TellingAgent

  constructor(task: AgentTask) {
    this.#episodes = task.episodes
    this.#agent = new TellingAgent(task)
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
