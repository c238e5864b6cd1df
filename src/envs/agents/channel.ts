/**
 * What a program and the thread that learns from its agents tell each other: steps one way, policies the other. Both can take what there is without a turn
 * of their event loop, because a loop that runs by itself may leave it none, and a learner waits in the middle of a step.
 */
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { EpisodeInfo } from '../../ports/info.ts'
import type { PolicyFile } from '../../ports/policy.ts'

/** Words that both share: steps that the program told, those that the learner took, and whether it rests (1). */
export const [TOLD, TAKEN, RESTING] = [0, 1, 2]
export const WORDS = 3

/** The channel's name, and the words. */
export interface Line {
  readonly name: string
  readonly words: Int32Array
}

/** One observation, what the action before it earned, and what the agent did then; where the episode is over that counts for nothing. */
export interface Told {
  readonly observation: Float32Array
  readonly mask: Uint8Array | null
  readonly reward: number
  readonly over: 'terminated' | 'truncated' | null
  /** Of an episode that is over. */
  readonly info?: EpisodeInfo | undefined
  /** As learners sample it. */
  readonly action: ArrayLike<number>
}

/** What agents act by. */
export interface ToldPolicy extends PolicyFile {
  /** Share of actions that are drawn at random, of an algorithm that explores so. */
  readonly epsilon: number
  /** Of what they draw. */
  readonly seed: number
}

/** Names of the two ways of a line. */
export const stepsOf = ({ name }: Line): string => `${name} steps`
export const policiesOf = ({ name }: Line): string => `${name} policies`

/** One end of one way. Keeps no process alive. */
export class Channel<Message> {
  readonly #channel: BroadcastChannel
  readonly #take: (message: Message) => void

  /** `take` hears each message once, in their order: at a turn of the event loop or when `look` is called. */
  constructor(name: string, take: (message: Message) => void = () => undefined) {
    this.#channel = new BroadcastChannel(name)
    this.#take = take
    this.#channel.onmessage = (event) => take((event as unknown as { readonly data: Message }).data)
    this.#port.unref()
  }

  send(message: Message): void {
    this.#channel.postMessage(message)
  }

  look(): void {
    for (let packet = receiveMessageOnPort(this.#port); packet !== undefined; packet = receiveMessageOnPort(this.#port))
      this.#take(packet.message)
  }

  close(): void {
    this.#channel.close()
  }

  /** Node takes one for the other; its types do not know. */
  get #port(): MessagePort {
    return this.#channel as unknown as MessagePort
  }
}
