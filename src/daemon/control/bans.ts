/**
 * The banned peers, with the reason and end of each ban. A ban takes effect as soon as `ban` is called, and is stored when its promise
 * resolves. It ends with `lift`, or at its end time, which is wall-clock time so that it survives restarts.
 */
import type { Clock } from '../../ports/clock.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Storage } from '../../ports/storage.ts'
import { type Ban, loadBans, saveBans } from '../../store/bans.ts'

export class Bans {
  readonly #storage: Storage
  readonly #clock: Clock
  readonly #byPeer: Map<PeerId, Ban>

  private constructor(storage: Storage, clock: Clock, stored: readonly Ban[]) {
    this.#storage = storage
    this.#clock = clock
    this.#byPeer = new Map(stored.map((ban) => [ban.peer, ban]))
  }

  static async load(storage: Storage, clock: Clock): Promise<Bans> {
    return new Bans(storage, clock, await loadBans(storage))
  }

  has(peer: PeerId): boolean {
    const ban = this.#byPeer.get(peer)
    return ban !== undefined && (ban.untilSeconds === null || this.#clock.unixSeconds() < ban.untilSeconds)
  }

  /** The bans that are in effect. */
  list(): readonly Ban[] {
    return [...this.#byPeer.values()].filter(({ peer }) => this.has(peer))
  }

  /** Bans a peer for `seconds`, or permanently if that is null. This replaces any earlier ban of the peer. */
  async ban(peer: PeerId, why: string, seconds: number | null): Promise<Ban> {
    const sinceSeconds = this.#clock.unixSeconds()
    const ban: Ban = { peer, why, sinceSeconds, untilSeconds: seconds === null ? null : sinceSeconds + seconds }
    this.#byPeer.delete(peer)
    this.#byPeer.set(peer, ban)
    await this.#save()
    return ban
  }

  /** Lifts a ban. Resolves with false if the peer was not banned. */
  async lift(peer: PeerId): Promise<boolean> {
    const was = this.has(peer)
    this.#byPeer.delete(peer)
    await this.#save()
    return was
  }

  /** Drops expired bans, and stores the rest. */
  async #save(): Promise<void> {
    for (const peer of [...this.#byPeer.keys()]) if (!this.has(peer)) this.#byPeer.delete(peer)
    await saveBans(this.#storage, this.list())
  }
}
