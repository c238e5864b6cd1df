import type { PeerId } from './network.ts'

/** Passes a run's secret between the peers of one user of one machine. No other user can read a secret there, or plant one. */
export interface SameUser {
  /** Offers this peer's secret of `run` (its id in hex) until the peer stops. Never rejects. */
  offer(run: string, secret: Uint8Array): Promise<void>
  /** The secret of `run` that `peer` offers, or null if it offers none or is another user's. Never rejects. */
  secretOf(run: string, peer: PeerId): Promise<Uint8Array | null>
}
