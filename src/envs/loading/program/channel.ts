/**
 * The channels between a user's program, which steps its own environment, and the thread that learns from the program's agents. Steps go to
 * the learner, and policies come back. Both ends can receive without returning to their event loop, because the program's loop may never
 * yield, and the learner blocks in the middle of a step.
 */

import { BroadcastChannel } from 'node:worker_threads'
import type { EpisodeInfo } from '../../../ports/info.ts'
import type { PolicyFile } from '../../../ports/policy.ts'
import { drain } from '../../../util/threads/shared.ts'

/**
 * Indices into the shared Int32Array `Line.words`. TOLD counts the steps that the program has sent, and TAKEN the steps that the learner
 * has taken. RESTING is 1 while the learner is paused, so that the program does not wait for the learner.
 */
export const [TOLD, TAKEN, RESTING] = [0, 1, 2]
export const WORDS = 3

/** A connection between the program and the learner: the base name of its channels, and the counters in shared memory (`words`). */
export interface Line {
  readonly name: string
  readonly words: Int32Array
}

/**
 * One step reported by an agent: the observation, the reward for the previous action, and the action taken next. The action is ignored if
 * the episode is over.
 */
export interface Told {
  readonly observation: Float32Array
  readonly mask: Uint8Array | null
  readonly reward: number
  readonly over: 'terminated' | 'truncated' | null
  /** Set only at the end of an episode. */
  readonly info?: EpisodeInfo | undefined
  /** The action in the form that learners sample, before clipping and rescaling. */
  readonly action: ArrayLike<number>
}

/** The policy that the learner sends to the agents. */
export interface ToldPolicy extends PolicyFile {
  /** The fraction of random actions, for algorithms with epsilon-greedy exploration. */
  readonly epsilon: number
  /** The seed for the agents' action sampling. */
  readonly seed: number
}

/** The name of the channel that carries steps to the learner. `policiesOf` names the channel back. */
export const stepsOf = ({ name }: Line): string => `${name} steps`
export const policiesOf = ({ name }: Line): string => `${name} policies`

/** One end of a one-way channel. An open channel does not keep the process alive. */
export class Channel<Message> {
  readonly #channel: BroadcastChannel
  readonly #take: (message: Message) => void

  /** `take` receives each message once and in order, either from the event loop or during a call of `look`. */
  constructor(name: string, take: (message: Message) => void = () => undefined) {
    this.#channel = new BroadcastChannel(name)
    this.#take = take
    this.#channel.onmessage = (event) => take((event as unknown as { readonly data: Message }).data)
    this.#channel.unref()
  }

  send(message: Message): void {
    this.#channel.postMessage(message)
  }

  /** Delivers the messages that have arrived to the constructor's `take`, without waiting. */
  look(): void {
    drain(this.#channel, this.#take)
  }

  close(): void {
    this.#channel.close()
  }
}
