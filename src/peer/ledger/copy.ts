/**
 * This peer's copy of the ledger's entries: those that it has loaded or received, and what the latest heartbeats add. Heartbeats are read
 * where membership keeps them, so receiving one costs the ledger nothing.
 */
import { timedNow } from '../../observe/run-description.ts'
import type { Entries, Entry, Ledger } from '../../ports/ledger.ts'
import type { PeerId } from '../../ports/network.ts'
import { bounded, MAX_DEPARTED, withoutSummed } from '../../wire/ledger/bound.ts'
import { MAX_ENTRY_STEPS } from '../../wire/ledger/encoding.ts'
import { EMPTY_LEDGER, mergedEntries, mergedEntry, NO_ENTRY } from '../../wire/ledger/merge.ts'
import type { PeerContext } from '../membership/context.ts'
import type { RemotePeer } from '../membership/remote-peers.ts'
import { roundedRate, speedOf } from '../membership/totals.ts'
import { CLAIM_SLACK_MS } from './limits.ts'
import type { OwnEntry } from './own-entry.ts'

type Side = 'trusted' | 'guests'

const SIDES: readonly Side[] = ['trusted', 'guests']

/** The steps of the other peers. `lead` is the most that one trusted peer has made, and `leadOfAll` the most in any heartbeat. */
export interface OthersCounts {
  readonly trusted: number
  readonly guests: number
  readonly lead: number
  readonly leadOfAll: number
}

export class LedgerCopy {
  readonly #context: PeerContext
  readonly #own: OwnEntry
  /** The other peers' entries. */
  readonly #byPeer: Record<Side, Map<PeerId, Entry>> = { trusted: new Map(), guests: new Map() }
  readonly #summed: Record<Side, Entries['summed']> = { trusted: EMPTY_LEDGER.trusted.summed, guests: EMPTY_LEDGER.guests.summed }
  #alone = 0

  constructor(context: PeerContext, own: OwnEntry) {
    this.#context = context
    this.#own = own
  }

  /** The highest speed of another trusted peer while no other trained, or 0. */
  get aloneStepsPerSecond(): number {
    return this.#alone
  }

  /** Whether the ledger lists `id` as trusted, or lists no trusted peer at all. */
  mayBeTrusted(id: PeerId): boolean {
    return this.#byPeer.trusted.has(id) || this.#byPeer.trusted.size === 0
  }

  /** The peers that are running as far as this peer can hear, itself included. */
  heard(): PeerId[] {
    return [this.#context.network.id, ...this.#context.remotes.alive().map(({ id }) => id)]
  }

  /** Takes the entry that `sender` has sent about itself. */
  takeEntry(sender: PeerId, entry: Entry): void {
    const side = this.#sideOf(sender)
    if (side === 'guests' && this.#isOlderThanRun(entry)) return
    this.#put(side, sender, entry)
    if (side === 'trusted') this.#own.noteRunSeconds(entry.runSeconds)
    if (this.#byPeer[side].size > 2 * MAX_DEPARTED + this.#context.remotes.aliveCount) this.#keep(side, this.#entries(side))
  }

  /** Takes a ledger that this peer has stored, or that a peer has sent whom it believes. */
  takeLedger(ledger: Ledger): void {
    const { id: self } = this.#context.network
    for (const side of SIDES) {
      const { [self]: ofSelf, ...byPeer } = ledger[side].byPeer
      if (ofSelf !== undefined) this.#own.remember(timedNow(ofSelf))
      const [ours, theirs] = [this.#entries(side), { ...ledger[side], byPeer }]
      // The copy that has summed further has counted the other's small entries.
      const [own, other] = [ours.summed.mostSteps, theirs.summed.mostSteps]
      const [further, nearer] = own >= other ? [ours, theirs] : [theirs, ours]
      this.#keep(side, mergedEntries(further, withoutSummed(nearer, Math.max(own, other), this.#isHeard)))
    }
    this.catchUpTime()
  }

  /**
   * Moves this peer's count of the run's time to the latest that a trusted peer has reached. The time since a report is estimated only for
   * a peer that is gone, because any other reports its own.
   */
  catchUpTime(): void {
    for (const [id, entry] of Object.entries(this.#entries('trusted').byPeer))
      this.#own.noteRunSeconds((this.#isHeard(id) ? entry : timedNow(entry)).runSeconds)
  }

  /** The entries of all peers, this one's included. */
  value(): Pick<Ledger, Side> {
    const { network } = this.#context
    const sides = { trusted: this.#entries('trusted'), guests: this.#entries('guests') }
    const own = this.#isGuest ? 'guests' : 'trusted'
    return { ...sides, [own]: { ...sides[own], byPeer: { ...sides[own].byPeer, [network.id]: this.#own.entry() } } }
  }

  /** The sums of `value`'s steps without this peer's. This is called several times a second, so it builds no entries. */
  counts(): OthersCounts {
    const { remotes } = this.#context
    const counts = { trusted: this.#summed.trusted.steps, guests: this.#summed.guests.steps, lead: 0, leadOfAll: 0 }
    const count = (id: PeerId, remote = remotes.get(id)) => {
      const side = remote !== undefined && this.#isCounted(remote) ? this.#sideOf(id) : null
      const heard = side === null ? 0 : Math.min(remote!.steps, MAX_ENTRY_STEPS)
      const trusted = Math.max(this.#byPeer.trusted.get(id)?.steps ?? 0, side === 'trusted' ? heard : 0)
      const claimed = Math.max(this.#byPeer.guests.get(id)?.steps ?? 0, heard)
      counts.trusted += trusted
      if (claimed > trusted && !this.#isShutOut(remote)) counts.guests += claimed - trusted
      counts.lead = Math.max(counts.lead, trusted)
      counts.leadOfAll = Math.max(counts.leadOfAll, heard)
    }
    for (const remote of remotes.values()) count(remote.id, remote)
    for (const id of this.#byPeer.trusted.keys()) if (remotes.get(id) === undefined) count(id)
    for (const id of this.#byPeer.guests.keys()) if (remotes.get(id) === undefined && !this.#byPeer.trusted.has(id)) count(id)
    return counts
  }

  /** The other peers' entries on one side, with their latest heartbeats. */
  #entries(side: Side): Entries {
    const { remotes, trusted } = this.#context
    const byPeer = Object.fromEntries(this.#byPeer[side])
    for (const remote of remotes.values()) {
      const { id } = remote
      if (side === 'guests' && this.#isShutOut(remote)) delete byPeer[id]
      else if (this.#isCounted(remote) && this.#sideOf(id) === side)
        byPeer[id] = mergedEntry(byPeer[id], entryOf(remote, trusted.nameOf(id)))
    }
    return { byPeer, summed: this.#summed[side] }
  }

  /** Whether a guest claims more time than has passed in the run. Such an entry is left out, and the guest's heartbeats still count. */
  #isOlderThanRun({ seconds, runSeconds, report }: Entry): boolean {
    if (this.#isGuest) return false
    const { timeline } = this.#own
    const spans = [timeline.spans(), ...[...this.#byPeer.trusted.values()].map((entry) => entry.report?.spans ?? [])]
    const { seconds: now, ageSeconds } = timeline.reading()
    const began = spans.reduce((first, [span]) => Math.min(first, span?.[0] ?? first), now - ageSeconds)
    const claimed = Math.max(seconds, runSeconds, report?.spans.reduce((sum, [, length]) => sum + length, 0) ?? 0)
    return claimed > this.#own.runSeconds + now - began + CLAIM_SLACK_MS / 1_000
  }

  #keep(side: Side, entries: Entries): void {
    const { byPeer, summed } = bounded(entries, this.#isHeard)
    this.#byPeer[side].clear()
    this.#summed[side] = summed
    for (const [id, entry] of Object.entries(byPeer)) this.#put(side, id, entry)
  }

  #put(side: Side, id: PeerId, entry: Entry): void {
    this.#byPeer[side].set(id, mergedEntry(this.#byPeer[side].get(id), entry))
    if (side === 'trusted') this.#alone = Math.max(this.#alone, entry.aloneStepsPerSecond)
  }

  /** A guest cannot check proofs of trust, so it files another peer as the trusted peers' ledger does. */
  #sideOf(id: PeerId): Side {
    return (this.#isGuest ? this.#byPeer.trusted.has(id) : !this.#context.isGuest(id)) ? 'trusted' : 'guests'
  }

  get #isGuest(): boolean {
    return this.#context.trusted.isGuestOf(this.#context.run.source)
  }

  /** Whether the peer's heartbeats count. Those of a departed peer do not if a sum has replaced its entry. */
  #isCounted({ id, heartbeat, state, steps }: RemotePeer): boolean {
    if (heartbeat === null || state === 'banned') return false
    if (state === 'alive') return true
    const side = this.#sideOf(id)
    return steps > this.#summed[side].mostSteps || this.#summed[side].mostSteps === 0 || this.#byPeer[side].has(id)
  }

  /** Nothing that a banned or muted guest has claimed counts. */
  #isShutOut(remote: RemotePeer | undefined): boolean {
    return remote !== undefined && (remote.state === 'banned' || this.#context.remotes.isMuted(remote, this.#context.clock.now()))
  }

  readonly #isHeard = (id: PeerId): boolean => this.#context.remotes.get(id)?.state === 'alive'
}

/** The entry that a peer's last heartbeat and its credential's `name` give. */
function entryOf(remote: RemotePeer, name: string | null): Entry {
  const { incarnation, clockMs, leaving, observing, holding, returnMean } = remote.heartbeat!
  const [state, speed] = [leaving ? 'left' : observing ? 'observing' : holding ? 'paused' : 'running', speedOf(remote)] as const
  const stepsPerSecond = speed === null ? null : Math.min(roundedRate(speed), MAX_ENTRY_STEPS)
  return {
    ...NO_ENTRY,
    steps: Math.min(remote.steps, MAX_ENTRY_STEPS),
    name: name === null ? null : { incarnation, text: name },
    heartbeat: { incarnation, clockMs, state, stepsPerSecond, returnMean },
  }
}
