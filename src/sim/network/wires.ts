/**
 * The interface of simulated network links ("wires"), which decide whether and when each message arrives. Peers are identified by their
 * slot on the hub.
 * A gossip message may be lost, duplicated or reordered. A stream keeps its order, and either delivers, is reset or stalls.
 */

/**
 * The milliseconds until one direction of a request has arrived, or how it fails: with an error (`reset`), or with no response at all
 * (`stall`).
 */
export type StreamFate = number | 'reset' | 'stall'

export interface Wires {
  /** For one gossip message to a neighbour, the milliseconds until each copy arrives. The list is empty if the message is lost. */
  gossip(from: number, to: number, bytes: number): readonly number[]
  /**
   * The outcome of one direction of a request, a response, a dial or a close notification. With `retransmits`, for a message on a stream
   * that stays open, a loss only delays the message, as with TCP.
   */
  stream(from: number, to: number, bytes: number, retransmits?: boolean): StreamFate
  /** The milliseconds until a peer has sent all that it has queued. Absent if bandwidth is unlimited. */
  queuedMs?(from: number): number
  /** Whether the link carries nothing at all. */
  isCut?(from: number, to: number): boolean
  /** Whether the link is cut in a way that both peers notice. A connection over such a link is closed after KEEP_ALIVE_MS. */
  severed(from: number, to: number): boolean
}

/** Links on which every message arrives, after the same delay. */
export function perfectWires(delayMs: number): Wires {
  const arrival = [delayMs]
  return { gossip: () => arrival, stream: () => delayMs, severed: () => false }
}
