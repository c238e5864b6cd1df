/**
 * In push-sum averaging (push-sum.ts), each peer holds a scalar weight and sends half of it along with its parameters. These types show
 * where one peer's weight is. Simulations use them to check that no weight is lost.
 */

/** A push-sum message: half of the sender's weight, and its parameters. */
export interface Push {
  /** A swarm-wide id of the message. */
  readonly name: string
  readonly weight: number
  readonly values: Float32Array
}

export interface Mass {
  /** The weight of this peer's own replica. */
  readonly weight: number
  /** Messages that were accepted but not yet averaged. */
  readonly arrived: readonly Push[]
  /** Messages that were sent but not yet acknowledged. Their weight is in transit, unless the receiver has already accepted them. */
  readonly sent: readonly Push[]
  hasTaken(name: string): boolean
}
