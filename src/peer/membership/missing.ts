/**
 * Detects lost peers sooner than missing heartbeats would, which takes minutes in a large swarm. Averaging partners change with every
 * round, and a peer that cannot reach its partner gossips a notice. Once MISSING_WITNESSES peers have reported the same peer, it is marked
 * silent. A peer that hears a notice about itself replies with a heartbeat, which overrides the notices and blocks new ones for EXCUSED_MS.
 * A peer that only some others cannot reach thus causes little traffic, and false notices silence a peer only until its next heartbeat
 * arrives.
 *
 * A witness is a notice's sender. A `Gcra` is a rate limiter, whose `take` returns 0 within the limit.
 */
import type { PeerId, Verdict } from '../../ports/network.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { setLatest } from '../../util/latest.ts'
import { decodeMissing, encodeMissing, type Missing as Notice } from '../../wire/missing.ts'
import { heartbeatTopic } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import {
  EXCUSED_MS,
  HEARTBEAT_BURST,
  HEARTBEAT_RATE_PER_SECOND,
  MAX_REMOTE_PEERS,
  MISSING_WITNESSES,
  OWN_HEARTBEAT_BURST,
  TOTAL_HEARTBEAT_RATE,
} from './limits.ts'
import type { RemotePeer } from './remote-peers.ts'

interface MissingOptions extends PeerContext {
  /** Called when MISSING_WITNESSES peers have reported `remote` as missing. */
  readonly onMissing: (remote: RemotePeer) => void
  /** Called when another peer reports this one as missing. */
  readonly onAccused: () => void
}

export class Missing {
  readonly #options: MissingOptions
  readonly #own = new Gcra({ perSecond: HEARTBEAT_RATE_PER_SECOND, burst: OWN_HEARTBEAT_BURST })
  readonly #perWitness = new KeyedGcra({ perSecond: HEARTBEAT_RATE_PER_SECOND, burst: HEARTBEAT_BURST }, MAX_REMOTE_PEERS)
  readonly #total = new Gcra(TOTAL_HEARTBEAT_RATE)
  /**
   * For each reported peer: its incarnation (a number that rises at each restart), and the peers that have reported it since it was last
   * heard.
   */
  readonly #witnesses = new Map<PeerId, { readonly incarnation: number; readonly ids: Set<PeerId> }>()
  /** The peers that were reported missing but then responded, with the time and their incarnation then. */
  readonly #excused = new Map<PeerId, { readonly atMs: number; readonly incarnation: number }>()

  constructor(options: MissingOptions) {
    this.#options = options
  }

  /** Publishes a notice that this peer could not reach `id` at its announced addresses. */
  async tell(id: PeerId): Promise<void> {
    const { remotes, network, run, clock } = this.#options
    const remote = remotes.get(id)
    if (remote?.heartbeat == null || remote.heartbeat.addresses.length === 0) return
    const notice = { id, incarnation: remote.heartbeat.incarnation }
    if (!this.#isNews(network.id, remote, notice) || this.#own.take(clock.now()) > 0) return
    this.#count(network.id, remote)
    await network.publish(heartbeatTopic(run.id), encodeMissing(notice))
  }

  /** Validates another peer's notice. It is forwarded only if it adds new information here. */
  receive(witness: PeerId, bytes: Uint8Array): Verdict {
    const { remotes, network, clock, incarnation, refuse, onAccused } = this.#options
    if (witness === network.id) return 'ignore'
    const nowMs = clock.now()
    if (this.#perWitness.take(witness, nowMs) > 0) {
      refuse(witness, 'rate_limited')
      return 'excess'
    }
    if (this.#total.take(nowMs) > 0) {
      refuse(witness, 'rate_limited_total')
      return 'ignore'
    }
    let notice: Notice
    try {
      notice = decodeMissing(bytes)
    } catch {
      refuse(witness, 'bad_beacon')
      return 'reject'
    }
    if (notice.id === network.id) {
      if (notice.incarnation === incarnation) onAccused()
      return 'ignore'
    }
    const remote = remotes.get(notice.id)
    const from = remotes.get(witness)
    if (remote === undefined || from?.state !== 'alive' || remotes.isMuted(from, nowMs) || !this.#isNews(witness, remote, notice))
      return 'ignore'
    this.#count(witness, remote)
    return 'accept'
  }

  /** Call when a message from another peer arrives. Clears the notices that reported that peer as missing. */
  heard({ id, heartbeat }: RemotePeer): void {
    const incarnation = this.#witnesses.get(id)?.incarnation
    this.#witnesses.delete(id)
    // A peer with a new incarnation has restarted, so it really was gone and is not excused from later notices.
    if (incarnation === undefined || heartbeat?.incarnation !== incarnation) return
    setLatest(this.#excused, id, { atMs: this.#options.clock.now(), incarnation }, MAX_REMOTE_PEERS)
  }

  #isNews(witness: PeerId, { id, state, heartbeat }: RemotePeer, { incarnation }: Notice): boolean {
    if (state !== 'alive' || heartbeat?.incarnation !== incarnation || this.#witnesses.get(id)?.ids.has(witness) === true) return false
    const excuse = this.#excused.get(id)
    return excuse?.incarnation !== incarnation || this.#options.clock.now() - excuse.atMs >= EXCUSED_MS
  }

  #count(witness: PeerId, remote: RemotePeer): void {
    const { id, heartbeat } = remote
    const witnesses = this.#witnesses.get(id) ?? { incarnation: heartbeat!.incarnation, ids: new Set() }
    witnesses.ids.add(witness)
    setLatest(this.#witnesses, id, witnesses, MAX_REMOTE_PEERS)
    if (witnesses.ids.size >= MISSING_WITNESSES) this.#options.onMissing(remote)
  }
}
