/** The experience lane of one peer, of which there is one for each mode that shares: sampled.ts and pooled.ts. Learning never waits for it. */
import type { ExperienceFormat } from '../../ports/experience.ts'
import type { PeerId } from '../../ports/network.ts'
import { EXPERIENCE_PROTOCOL, MASKED_EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import type { PeerContext } from '../membership/context.ts'

export interface LaneOptions extends PeerContext {
  readonly format: ExperienceFormat
  /** The least time between two averaging rounds, in milliseconds. */
  readonly minPeriodMs: number
  /** All peers that are there, this one included. */
  readonly view: () => readonly PeerId[]
  /** May what this author sent be used? */
  readonly admits: (author: PeerId) => boolean
}

export interface Lane {
  /** Answers other peers' requests from now on. */
  serve(): void
  /** Exchanges experience at its own pace until the peer stops. */
  run(): Promise<void>
  /** Transitions, or steps of rollouts, taken and given; answers refused, requests without an answer, own offers that others would refuse. */
  counters(): Readonly<Record<string, number>>
}

export function protocolOf(format: ExperienceFormat): string {
  return format.masked === true ? MASKED_EXPERIENCE_PROTOCOL : EXPERIENCE_PROTOCOL
}
