/**
 * Holds what a peer has received in rounds with a common start: the other participants ("mates"), and their latest contributions. A
 * participant that misses a deadline is not waited for again until its next message, so a lost peer costs only one deadline.
 */
import type { Clock } from '../../ports/clock.ts'
import type { PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import type { RoundMessage, RoundNote } from '../../wire/rounds/contribution.ts'
import { KEPT_CONTRIBUTIONS, MATE_ROUNDS } from './limits.ts'
import type { Contributed } from './start.ts'

export interface Arrived extends Contributed {
  readonly atMs: number
  readonly bytes: number
}

interface Mate {
  /** The header of the participant's newest message. */
  note: RoundNote
  /** The last round for which the participant has sent its change, or said that it skips the round. */
  doneRound: number
  contributions: readonly Arrived[]
  /** The number of rounds that this peer has finished since the participant's newest message. */
  silentRounds: number
  isMissed: boolean
}

export class Inbox {
  readonly #clock: Clock
  readonly #mates = new Map<PeerId, Mate>()
  #onNews: () => void = () => undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  mates(): readonly PeerId[] {
    return [...this.#mates.keys()]
  }

  /** The header of each other participant's newest message. */
  notes(): readonly RoundNote[] {
    return [...this.#mates.values()].map(({ note }) => note)
  }

  /** The latest round that another participant has contributed to. */
  newestRound(): number {
    return Math.max(0, ...this.notes().map(({ round, steps }) => (steps > 0 ? round : 0)))
  }

  contributions(round: number): readonly Arrived[] {
    return [...this.#mates.values()].flatMap(({ contributions }) => contributions.filter((one) => one.round === round))
  }

  /** The time by which the changes of more than half of the other participants had arrived, or null if they have not yet. */
  halfInAtMs(round: number): number | null {
    const times = this.contributions(round).map(({ atMs }) => atMs)
    return times.sort((a, b) => a - b)[this.#mates.size >> 1] ?? null
  }

  take(author: PeerId, { body, ...note }: RoundMessage, bytes: number): void {
    const known = this.#mates.get(author)
    if (known !== undefined && note.incarnation < known.note.incarnation) return
    const mate =
      known?.note.incarnation === note.incarnation ? known : { note, doneRound: 0, contributions: [], silentRounds: 0, isMissed: false }
    this.#mates.set(author, mate)
    if (note.round > mate.note.round) Object.assign(mate, { note, silentRounds: 0, isMissed: false })
    if (body !== null || note.steps === 0) mate.doneRound = Math.max(mate.doneRound, note.round)
    if (body !== null && mate.contributions.every(({ round }) => round !== note.round)) {
      const all = [...mate.contributions, { ...note, body, author, bytes, atMs: this.#clock.now() }]
      mate.contributions = all.sort((a, b) => a.round - b.round).slice(-KEPT_CONTRIBUTIONS)
    }
    this.#onNews()
  }

  /** Waits up to `ms` for all other participants to finish `round`. Returns the number that did not. */
  async gather(round: number, ms: number): Promise<number> {
    const awaited = () => [...this.#mates.values()].filter(({ doneRound, isMissed }) => doneRound < round && !isMissed)
    if (awaited().length > 0) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#onNews = () => awaited().length === 0 && resolve()
      await within(this.#clock, ms, promise)
    }
    const missed = awaited()
    for (const mate of missed) mate.isMissed = true
    return missed.length
  }

  /** Drops the contributions up to `round`, and the participants that have been silent for too long. */
  ended(round: number): void {
    for (const [id, mate] of this.#mates) {
      mate.contributions = mate.contributions.filter((one) => one.round > round)
      if (++mate.silentRounds > MATE_ROUNDS) this.#mates.delete(id)
    }
  }

  /** Forgets all participants except `peers`. */
  keep(peers: readonly PeerId[]): void {
    for (const id of this.#mates.keys()) if (!peers.includes(id)) this.#mates.delete(id)
    this.#onNews()
  }
}
