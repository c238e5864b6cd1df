/**
 * What the dashboard shows and may ask for: one peer, real or simulated. All values are plain JSON.
 */

import type { BoardGame, PlayFrame } from '../../ports/play.ts'
import type { PeerEvent, PeerStatus } from '../events.ts'
import type { Past } from './history.ts'

export const COMMANDS = ['pause', 'resume', 'stop', 'checkpoint', 'ban'] as const
export type CommandName = (typeof COMMANDS)[number]

/** Carries out a command; `peer` is the id that `ban` names. A GrapevineError that it throws is the answer. */
export type Command = (peer: string) => Promise<void> | void

/** A line between two peers in the picture of the swarm. */
export interface Link {
  readonly a: string
  readonly b: string
}

export interface Observed {
  /** Throws a GrapevineError while there is nothing to tell. */
  status(): PeerStatus
  /** Named training statistics of the last update (`train/entropy_loss`, ...). */
  statistics(): Readonly<Record<string, number>>
  /** CPU milliseconds of the learner's thread; null where unknown. */
  learnerCpuMs(): number | null
  /**
   * What all agree on, and what is this peer's own. Holds no secrets. `consensus`: relative distances of the replicas that learning bears well, and
   * from which on it suffers.
   */
  readonly facts: {
    readonly manifest: unknown
    readonly settings: unknown
    readonly consensus?: { readonly target: number; readonly danger: number }
  }
  /** The invitation: a line to paste, the word in it that names the run, and whether it leads here from other machines. null: no peer can join. */
  invitation(): { readonly line: string; readonly word: string; readonly beyondThisMachine: boolean } | null
  readonly past?: Past | undefined
  /** null: this peer's own connections, as its status tells them. */
  readonly links: (() => readonly Link[]) | null
  on(listener: (event: PeerEvent) => void): () => void
  /** What can be asked for; the page shows buttons for these only. */
  readonly commands: Readonly<Partial<Record<CommandName, Command>>>
  /** Lets the policy play for as long as the returned function was not called; null where it cannot. */
  readonly watch: ((show: (frame: PlayFrame) => void, failed: (message: string) => void) => () => void) | null
  /** A game of Connect Four after the policy has answered `moves`; throws `illegal_move`. Absent or null: nobody can play against it. */
  readonly board?: ((moves: readonly number[]) => Promise<BoardGame>) | null
}
