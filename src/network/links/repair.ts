/**
 * Repairs broken gossip streams. A connection can stay open after one of its gossip streams has died, and gossipsub never opens a
 * replacement. Every peer should have a gossip stream in each direction, whatever it subscribes to. If one of the two is missing for
 * HALF_OPEN_MS, the connection is closed and redialled after a random delay, at most once per peer and REPAIR_INTERVAL_MS.
 */
import type { Connection } from '@libp2p/interface'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { toDial } from '../../util/addresses/address-reach.ts'
import { firstThatWorks } from '../../util/staggered.ts'
import { HEAD_START_MS } from '../limits.ts'
import { slept } from '../operation.ts'
import { HALF_OPEN_MS, REPAIR_CHECK_MS, REPAIR_INTERVAL_MS, REPAIR_JITTER_MS } from './limits.ts'

/** Whether these connections to one peer have, between them, an open gossip stream in each direction. */
export function gossipsBothWays(connections: readonly Pick<Connection, 'streams' | 'status'>[]): boolean {
  const directions = new Set(
    connections
      .filter((connection) => connection.status === 'open')
      .flatMap((connection) => connection.streams)
      .filter((stream) => stream.protocol.startsWith('/meshsub/') && stream.status === 'open')
      .map((stream) => stream.direction),
  )
  return directions.size === 2
}

/** Tracks how long each link has been broken, and decides which to repair. It does no I/O. */
export class RepairPlan {
  readonly #brokenSinceMs = new Map<PeerId, number>()
  readonly #repairedAtMs = new Map<PeerId, number>()

  /** Returns the peers whose connections should be repaired now. `links` maps each connected peer to whether gossip flows both ways. */
  due(links: ReadonlyMap<PeerId, boolean>, nowMs: number): readonly PeerId[] {
    for (const peer of this.#brokenSinceMs.keys()) if (links.get(peer) !== false) this.#brokenSinceMs.delete(peer)
    for (const [peer, at] of this.#repairedAtMs) if (nowMs - at >= REPAIR_INTERVAL_MS) this.#repairedAtMs.delete(peer)
    const due: PeerId[] = []
    for (const [peer, healthy] of links) {
      if (healthy) continue
      const since = this.#brokenSinceMs.get(peer) ?? nowMs
      this.#brokenSinceMs.set(peer, since)
      if (nowMs - since < HALF_OPEN_MS || this.#repairedAtMs.has(peer)) continue
      this.#brokenSinceMs.delete(peer)
      this.#repairedAtMs.set(peer, nowMs)
      due.push(peer)
    }
    return due
  }
}

export interface RepairContext {
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  /** Maps each directly connected peer to whether gossip flows both ways. */
  readonly links: () => ReadonlyMap<PeerId, boolean>
  readonly addresses: (peer: PeerId) => readonly string[]
  readonly connected: (peer: PeerId) => boolean
  readonly hangUp: (peer: PeerId) => Promise<void>
  readonly dial: (address: string, signal: AbortSignal) => Promise<PeerId>
}

/** Periodically reconnects to peers whose gossip streams are broken, until `signal` aborts. Never rejects. */
export async function repairLinks(context: RepairContext, signal: AbortSignal): Promise<void> {
  const plan = new RepairPlan()
  const { clock } = context
  while (await slept(clock, REPAIR_CHECK_MS, signal)) {
    for (const peer of plan.due(context.links(), clock.now())) void repair(context, peer, signal)
  }
}

async function repair(context: RepairContext, peer: PeerId, signal: AbortSignal): Promise<void> {
  const addresses = toDial(context.addresses(peer))
  context.log.info('gossip with a peer is broken; connecting to it again', { peer })
  await context.hangUp(peer)
  if (!(await slept(context.clock, context.random.uniform() * REPAIR_JITTER_MS, signal))) return
  if (context.connected(peer) || addresses.length === 0) return
  try {
    await firstThatWorks(addresses, { clock: context.clock, attempt: context.dial, headStartMs: HEAD_START_MS, signal })
  } catch (error) {
    context.log.debug('repair could not reach a peer', { peer, error: String(error) })
  }
}
