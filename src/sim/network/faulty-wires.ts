/**
 * Simulated network links ("wires") with faults, all drawn from one seed. Messages between two peers arrive in the order in which they were
 * sent, unless they are chosen for reordering. A peer sends its messages one after another, at its bandwidth.
 * A lost gossip message just disappears. A lost request or response is reset or stalls, with equal probability.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Random } from '../../ports/random.ts'
import type { StreamFate, Wires } from './wires.ts'

/**
 * The fault settings of one peer's links. Traffic between two peers gets the worse of their two settings, except that only the sender's
 * bandwidth counts.
 */
export interface WireState {
  /** The range from which each message's latency is drawn uniformly, or null to use the swarm's. */
  latencyMs: readonly [number, number] | null
  /** The peer's outgoing bandwidth, or null if it is unlimited. */
  bytesPerMs: number | null
  loss: number
  duplication: number
  /** The probability that a gossip message is delayed so that others overtake it. `reorderingMs` is that delay. */
  reordering: number
  reorderingMs: number
}

/** Blocks all traffic from one set of peers to another. If the cut is `silent`, neither side notices, and their connections stay open. */
export interface Cut {
  readonly from: ReadonlySet<number>
  readonly to: ReadonlySet<number>
  readonly silent: boolean
}

export interface FaultyWiresOptions {
  readonly clock: Clock
  readonly random: Random
  readonly nodes: number
  readonly latencyMs: readonly [number, number]
  readonly bytesPerMs: number | null
  readonly loss: number
}

export class FaultyWires implements Wires {
  readonly peers: readonly WireState[]
  /** The cuts that are currently active. */
  readonly cuts = new Set<Cut>()
  /** Counts of the injected faults, so that a test can check that they happened. */
  readonly counts = { lost: 0, duplicated: 0, reordered: 0, reset: 0, stalled: 0 }
  readonly #options: FaultyWiresOptions
  /** The arrival time of the last message on each link, indexed [from, to]. */
  readonly #arrivals: Float64Array
  /** The time at which each peer will have finished sending its queued messages. */
  readonly #busyUntil: Float64Array

  constructor(options: FaultyWiresOptions) {
    const { nodes, bytesPerMs, loss } = options
    this.#options = options
    this.#arrivals = new Float64Array(nodes * nodes)
    this.#busyUntil = new Float64Array(nodes)
    this.peers = Array.from({ length: nodes }, () => ({
      latencyMs: null,
      bytesPerMs,
      loss,
      duplication: 0,
      reordering: 0,
      reorderingMs: 0,
    }))
  }

  gossip(from: number, to: number, bytes: number): readonly number[] {
    const worst = this.#worst(from, to)
    const afterMs = this.#travel(from, to, bytes)
    if (this.isCut(from, to) || this.#happens(worst.loss)) {
      this.counts.lost++
      return []
    }
    const late = this.#happens(worst.reordering)
    if (late) this.counts.reordered++
    const first = late ? afterMs + worst.reorderingMs : afterMs
    if (!this.#happens(worst.duplication)) return [first]
    this.counts.duplicated++
    return [first, first + this.#latency(from, to)]
  }

  stream(from: number, to: number, bytes: number, retransmits = false): StreamFate {
    const afterMs = this.#travel(from, to, bytes)
    if (this.isCut(from, to)) {
      this.counts.stalled++
      return 'stall'
    }
    if (!this.#happens(this.#worst(from, to).loss)) return afterMs
    if (retransmits && this.#worst(from, to).loss < 1) {
      const roundTripMs = 2 * this.#latency(from, to)
      this.#arrivals[from * this.peers.length + to]! += roundTripMs
      return afterMs + roundTripMs
    }
    if (this.#happens(0.5)) {
      this.counts.reset++
      return 'reset'
    }
    this.counts.stalled++
    return 'stall'
  }

  queuedMs(from: number): number {
    return this.#busyUntil[from]! - this.#options.clock.now()
  }

  severed(from: number, to: number): boolean {
    for (const cut of this.cuts) if (!cut.silent && cut.from.has(from) && cut.to.has(to)) return true
    return false
  }

  /** The milliseconds until a message sent now arrives. It never overtakes earlier messages on the same link. */
  #travel(from: number, to: number, bytes: number): number {
    const nowMs = this.#options.clock.now()
    const { bytesPerMs } = this.peers[from]!
    let sentMs = nowMs
    if (bytesPerMs !== null) {
      sentMs = Math.max(nowMs, this.#busyUntil[from]!) + bytes / bytesPerMs
      this.#busyUntil[from] = sentMs
    }
    const way = from * this.peers.length + to
    const arrivalMs = Math.max(sentMs + this.#latency(from, to), this.#arrivals[way]!)
    this.#arrivals[way] = arrivalMs
    return arrivalMs - nowMs
  }

  #latency(from: number, to: number): number {
    const { latencyMs, random } = this.#options
    const [a, b] = [this.peers[from]!.latencyMs ?? latencyMs, this.peers[to]!.latencyMs ?? latencyMs]
    const [low, high] = a[1] >= b[1] ? a : b
    return low === high ? low : low + (high - low) * random.uniform()
  }

  #worst(from: number, to: number): WireState {
    const [a, b] = [this.peers[from]!, this.peers[to]!]
    return {
      ...a,
      loss: Math.max(a.loss, b.loss),
      duplication: Math.max(a.duplication, b.duplication),
      reordering: Math.max(a.reordering, b.reordering),
      reorderingMs: Math.max(a.reorderingMs, b.reorderingMs),
    }
  }

  isCut(from: number, to: number): boolean {
    for (const cut of this.cuts) if (cut.from.has(from) && cut.to.has(to)) return true
    return false
  }

  #happens(probability: number): boolean {
    return probability > 0 && this.#options.random.uniform() < probability
  }
}
