/**
 * Ordinary averaging beside peer/gradients and peer/rounds. A peer does not average with its mates, who hold its parameters already. With
 * all others it does, between two rounds, so that what they bring is part of the start and is never multiplied by the step factor.
 *
 * The common step moves a replica further than its own updates do, which widens the radius that the clip learns, and mates are missing from the
 * crowd that others are measured by. So a mix is bounded again here, as if the mates were averaged with and all had moved by their own updates only.
 */
import { CLIP_FACTOR } from '../../average/limits.ts'
import { clipFactor, crowdFactor } from '../../average/robust.ts'
import type { PeerId } from '../../ports/network.ts'

/** What averaging needs to know of the rounds. */
export interface Beside {
  /** The other peers that this one is in rounds with. */
  mates(): readonly PeerId[]
  /** When no round is under way, calls `add`, or keeps `delta` for all mates to add. */
  mix(delta: Float32Array, add: () => Promise<void>): Promise<void>
  /** How far the own updates of rounds have led since the last call. */
  takeOwnMove(): number
}

/** Norm of a mix at most, with outsiders whose differences have these `norms`, beside so many `mates`. `ownMove`: by own updates in a period. */
export function mostBeside(norms: readonly number[], mates: number, ownMove: number): number {
  const crowd = Array.from({ length: mates }, () => ownMove)
  const bounded = (norm: number) => norm * Math.min(clipFactor(norm, CLIP_FACTOR * ownMove), crowdFactor(norm, crowd, ownMove))
  return norms.reduce((sum, norm) => sum + bounded(norm), 0) / (norms.length + mates + 1)
}
