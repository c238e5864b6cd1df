/**
 * Attackers for simulations: real peers that send false data. Attackers know all honest peers' replicas, and know about each other.
 *
 * A `lie` replaces the parameters that the peer shows to others, whatever the averaging strategy. If peers gossip parameter deltas
 * ("changes", wire/change.ts), the message's slice of parameters (`piece`) is taken from the lie, and its delta is the lie minus the honest
 * mean. A `forge` replaces the parameter frames (messages with encoded parameters) that the peer publishes.
 */
import type { Blocks } from '../../peer/gossip/changes/blocks.ts'
import type { Random } from '../../ports/random.ts'
import type { Change } from '../../wire/change.ts'

export interface Knowledge {
  /** This attacker's index, starting at 0. `attackers` is their total number. */
  readonly index: number
  readonly attackers: number
  /** The honest peers' current replicas, each [n]. There is at least one replica. Do not keep the arrays. */
  honest(): readonly Float32Array[]
  readonly random: Random
  /** The quantiser that encodes the run's parameter deltas in blocks. */
  blocks(): Blocks
}

export interface Attack {
  /** Returns a new array with the parameters to show instead of the attacker's real ones, `own` [n]. */
  readonly lie?: (own: Float32Array, knowledge: Knowledge) => Float32Array
  /** Frames to publish instead of `frame`. */
  readonly forge?: (frame: Uint8Array, knowledge: Knowledge) => readonly Uint8Array[]
  /** Messages to publish instead of `change`. */
  readonly forgeChange?: (change: Change) => readonly Uint8Array[]
  /**
   * Returns the parameter delta to send. `pull` [n] is the lie minus the honest mean, and `own` [n] is the attacker's honest delta. If this
   * function is absent, `pull` is sent.
   */
  readonly disguise?: (pull: Float32Array, own: Float32Array) => Float32Array
}

/** Mean of the honest replicas and, coordinate by coordinate, their standard deviation. */
export function honestMoments(knowledge: Knowledge): { readonly mean: Float32Array; readonly deviation: Float32Array } {
  const replicas = knowledge.honest()
  const n = replicas[0]!.length
  const mean = new Float32Array(n)
  const deviation = new Float32Array(n)
  for (let i = 0; i < n; i++) {
    let sum = 0
    for (const replica of replicas) sum += replica[i]!
    const centre = sum / replicas.length
    let squares = 0
    for (const replica of replicas) squares += (replica[i]! - centre) ** 2
    mean[i] = centre
    deviation[i] = Math.sqrt(squares / replicas.length)
  }
  return { mean, deviation }
}
