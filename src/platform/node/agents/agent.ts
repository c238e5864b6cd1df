/**
 * An agent that the user's own loop drives. It answers each observation at once, using the newest policy that the learner has published,
 * and sends observations, actions and rewards to the learner. Until there is a policy, it acts at random. Those random steps are not
 * learned from, nor are steps taken while the agent is too far ahead of the learner.
 */

import { readInfo } from '../../../envs/contract/infos/read.ts'
import { sampleAction } from '../../../envs/contract/spaces.ts'
import { statedFlags } from '../../../envs/javascript/adapting/masks.ts'
import type { ToldPolicy } from '../../../envs/loading/program/channel.ts'
import type { Episode, Episodes } from '../../../envs/loading/program/episodes.ts'
import type { AgentTask } from '../../../envs/loading/program/task.ts'
import { type Pass, policyOf, type TrainedPolicy } from '../../../policies/trained-policy.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { type SeededRandom, seededRandom } from '../../../util/random.ts'
import { kernelPasses } from '../kernel-pass.ts'

export interface StepFeedback {
  /** The reward for the previous action. It is added to any amounts passed to `reward()`. */
  readonly reward?: unknown
  /** The action mask: one flag per discrete action, true if the action is allowed. If absent, all actions are allowed. */
  readonly mask?: unknown
}

/** How an episode ends. */
export interface Ending {
  /** True if the episode was cut off by a time limit instead of reaching a terminal state. */
  readonly truncated?: boolean
  /** The final observation. The default is the observation of the last `act`. */
  readonly observation?: unknown
  /** Like an environment's final `info`: its numbers and booleans become metrics, and `is_success` gives the success rate. */
  readonly info?: unknown
}

export class ExternalAgent {
  readonly #task: AgentTask
  readonly #episodes: Episodes
  readonly #number: number
  #random: SeededRandom
  #episode: Episode | null = null
  #published: ToldPolicy | null = null
  #policy: TrainedPolicy | null = null

  constructor(task: AgentTask) {
    this.#task = task
    this.#episodes = task.episodes
    this.#number = task.episodes.join()
    this.#random = seededRandom(this.#number, 'agent')
  }

  /** Returns the action for an observation. Throws `observation`, `action_mask` or `reward` for invalid input, and then records nothing. */
  act(observed: unknown, { reward = 0, mask: allowed }: StepFeedback = {}): unknown {
    const { acted, masked } = this.#task
    const observation = this.#flatRow(observed)
    if (allowed !== undefined && !masked)
      throw new GrapevineError('action_mask', 'local', 'This agent was made without masks; write masked: true beside its spaces.')
    const mask = masked ? acted.mask(allowed, false) : null
    if (mask !== null && mask.length > 0 && !statedFlags(acted.layout, allowed).includes(1)) {
      const message = `The action mask allows none of the ${mask.length} actions; it needs one flag for each, true where it is allowed.`
      throw new GrapevineError('action_mask', 'local', message)
    }
    this.reward(reward)
    const options = mask === null ? {} : { actionMask: mask }
    const policy = this.#newestPolicy()
    if (policy === null || this.#episodes.isAhead) {
      if (this.#episode !== null) this.#episodes.cutOff(this.#episode)
      this.#episode = null
      return acted.native(policy?.act(observation, options) ?? this.#randomAction(mask))
    }
    const explores = this.#random.uniform() < this.#published!.epsilon
    const action = explores ? this.#randomAction(mask) : policy.act(observation, options)
    if (this.#episode === null || this.#episode.over) this.#episode = this.#episodes.begin()
    // Algorithms with epsilon-greedy exploration have a single discrete action.
    this.#episodes.tell(this.#episode, { observation, mask, over: null, action: explores ? [action as number] : policy.sampled })
    return acted.native(action)
  }

  /** Adds `amount` to the reward for the previous action. */
  reward(amount: unknown): void {
    if (!Number.isFinite(amount)) throw new GrapevineError('reward', 'local', `A reward is a finite number, not ${String(amount)}.`)
    if (this.#episode !== null) this.#episode.reward += amount as number
  }

  /** Ends the episode. Throws for invalid input, as `act` does. */
  end({ truncated = false, observation, info, reward = 0 }: Ending & Pick<StepFeedback, 'reward'> = {}): void {
    const last = observation === undefined ? {} : { observation: this.#flatRow(observation), mask: null }
    this.reward(reward)
    const episode = this.#episode
    this.#episode = null
    this.#policy?.reset()
    if (episode === null || episode.over) return
    this.#episodes.tell(episode, { ...episode.last!, ...last, over: truncated ? 'truncated' : 'terminated', info: readInfo(info) })
  }

  /** Converts an observation to a flat row that does not alias the caller's array. */
  #flatRow(observed: unknown): Float32Array {
    const row = this.#task.seen.row(observed)
    return row === observed ? row.slice() : row
  }

  #newestPolicy(): TrainedPolicy | null {
    const told = this.#episodes.policy
    if (told === null || told === this.#published) return this.#policy
    if (this.#published === null) this.#random = seededRandom(told.seed, 'agent', this.#number)
    this.#published = told
    const pass = passOf(this.#episodes, told)
    this.#policy = policyOf(told, { pass, random: this.#random, after: this.#policy })
    return this.#policy
  }

  #randomAction(mask: Uint8Array | null): number | Float32Array {
    return sampleAction(this.#task.acted.space, this.#random, mask ?? undefined)
  }
}

/** Makes the passes of a large network, which all agents of a task share. */
const passes = new WeakMap<Episodes, ReturnType<typeof kernelPasses>>()

/** A pass on the kernels with the parameters of `policy`, or undefined for a small network. */
function passOf(episodes: Episodes, policy: ToldPolicy): Pass | undefined {
  if (!passes.has(episodes)) passes.set(episodes, kernelPasses(policy))
  return passes.get(episodes)?.(policy.parameters)
}
