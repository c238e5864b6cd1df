/**
 * The dashboard's view of one peer, real or simulated: the data that it shows and the commands that it can send. All values are plain JSON.
 */

import type { BoardGame, PlayFrame } from '../../ports/play.ts'
import type { PeerEvent, PeerStatus } from '../events.ts'
import type { Past } from './history.ts'

export const COMMANDS = ['pause', 'resume', 'stop', 'checkpoint', 'ban'] as const
export type CommandName = (typeof COMMANDS)[number]

/** Runs a command. `peer` is the peer id for `ban`. A GrapevineError that it throws becomes the HTTP response. */
export type Command = (peer: string) => Promise<void> | void

/** A connection between two peers, as drawn in the swarm graph. */
export interface Link {
  readonly a: string
  readonly b: string
}

/** Why a peer has ended for good. `message` is a sentence. */
export interface Ending {
  readonly hasFailed: boolean
  readonly message: string
}

export interface Observed {
  /** Throws a GrapevineError if the peer is not running. */
  status(): PeerStatus
  /** Null while the peer runs. */
  ending?(): Ending | null
  /** Named training statistics of the last update (`train/entropy_loss`, ...). */
  statistics(): Readonly<Record<string, number>>
  /** The CPU time of the learner thread in milliseconds, or null if it is unknown. */
  learnerCpuMs(): number | null
  /**
   * The run's manifest and this peer's local settings, without secrets. `consensus` has two levels of the consensus distance, which is how
   * far the peers' weights are apart, relative to their norm: up to `target` learning is unaffected, and from `danger` on it suffers.
   */
  readonly facts: {
    readonly manifest: unknown
    readonly settings: unknown
    readonly consensus?: { readonly target: number; readonly danger: number }
  }
  /**
   * The invitation: a command `line` to paste, the invite token (`word`) in that line, and whether it works from other machines. Returns
   * null if no peer can join.
   */
  invitation(): { readonly line: string; readonly word: string; readonly beyondThisMachine: boolean } | null
  readonly past?: Past | undefined
  /** The connections between all peers. If null, only this peer's own connections are drawn, from its status. */
  readonly links: (() => readonly Link[]) | null
  /** The pairs of peers that exchange parameters or gradients. If absent, the graph shows the connections. */
  readonly exchanges?: (status: PeerStatus) => readonly Link[]
  on(listener: (event: PeerEvent) => void): () => void
  /** The available commands. The page shows buttons only for these. */
  readonly commands: Readonly<Partial<Record<CommandName, Command>>>
  /** Plays the policy and passes each frame to `show`, until the returned function is called. Null if the policy cannot be played. */
  readonly watch: ((show: (frame: PlayFrame) => void, failed: (message: string) => void) => () => void) | null
  /**
   * The Connect Four position after the policy has replied to `moves`. Throws `illegal_move`. Absent or null if users cannot play against
   * the policy.
   */
  readonly board?: ((moves: readonly number[]) => Promise<BoardGame>) | null
}
