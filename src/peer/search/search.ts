/**
 * A peer's part in a hyperparameter search. The candidates (`members` in the code) live in the peer's learner (learn/search/population.ts).
 * This class tells the learner the number of trusted peers, and emits the candidates' events. It offers the candidates to other peers for
 * download, and has the learner evaluate other peers' candidates that report a higher score. The learner never waits for any of this.
 *
 * A claim is the message in which a peer reports its candidates' scores. `trusted.may(id, 'give', kind)` asks whether that peer may send
 * such data to this one.
 */

import type { PeerId } from '../../ports/network.ts'
import type { CandidateState, Copy, SearchProgress, SearchStatus } from '../../ports/search.ts'
import type { SearchSpace } from '../../ports/search-space.ts'
import type { CooperationContext, CooperationMode } from '../way.ts'
import { Claims } from './claims.ts'
import { CHECKS_PER_CLAIM, CLAIM_GAP_MS, CLAIM_REPEATS, LOOK_MS } from './limits.ts'
import { Selection } from './selection.ts'
import { CandidateServer } from './transfer.ts'

/** Returns null if the run is not a search. */
export function searchOf(context: CooperationContext): Search | null {
  const { manifest } = context.run
  return manifest.search === undefined ? null : new Search(context, manifest.search, manifest.algorithm.horizonSteps)
}

export class Search implements CooperationMode {
  readonly #context: CooperationContext
  readonly #space: SearchSpace
  readonly #claims: Claims
  readonly #server: CandidateServer
  readonly #selection: Selection
  readonly #share: () => void
  readonly #select: () => void
  /** For each candidate, the score and hyperparameters with which it was last offered. */
  readonly #offered = new Map<number, string>()
  /** The number of peers last sent to the learner, or 0 if none has been sent yet. */
  #peers = 0
  /** How many more times the claim is repeated for a peer that has just joined. */
  #repeats = 0
  /** The number of the learner's events that have been emitted. */
  #emitted: number

  constructor(context: CooperationContext, space: SearchSpace, horizonSteps: number) {
    this.#context = context
    this.#space = space
    this.#claims = new Claims(context, space)
    this.#server = new CandidateServer(context)
    this.#selection = new Selection(context, this.#claims, horizonSteps)
    this.#share = oneAtATime(() => this.#offerAndClaim(), context.onFailure)
    this.#select = oneAtATime(() => this.#selection.run(), context.onFailure)
    // Events in a checkpoint were emitted before the restart.
    this.#emitted = this.#own?.eventCount ?? 0
    for (const { event, ...copy } of this.#own?.events ?? []) if (event === 'copy') this.#claims.copied(copy as Copy)
  }

  async run(): Promise<void> {
    const { learner, clock, signal } = this.#context
    this.#claims.subscribe(this.#select)
    this.#server.serve()
    const release = learner.onProgress(() => this.#poll())
    try {
      for (let looks = 1; ; looks++) {
        await clock.sleep(LOOK_MS, signal)
        this.#poll()
        if (this.#repeats-- > 0 || looks % CHECKS_PER_CLAIM === 0) this.#share()
      }
    } finally {
      release()
    }
  }

  /**
   * A joiner asks `source`, whose weights it copied, for its position in the order of joining, which determines its candidates' first
   * learning rates. Without an answer, the joiner keeps the hyperparameters that it sampled.
   */
  async arrive(source: PeerId | undefined): Promise<void> {
    const { learner, observing, trusted, membership } = this.#context
    if (source !== undefined) await membership.exchangeCredentials(source)
    this.#poll()
    const place = source === undefined || observing || !trusted.may(source, 'give', 'member') ? null : await this.#server.takePlace(source)
    if (place !== null) await learner.search({ kind: 'place', place })
  }

  onAlive(): void {
    this.#poll()
  }

  /** Passes the number of peers to the learner, and the learner's new events to this peer and the others. */
  #poll(): void {
    const { learner, emit, onFailure } = this.#context
    const own = this.#own
    if (own === undefined) return
    const peers = this.#claims.peers().length + 1
    const hasGrown = peers > this.#peers
    if (hasGrown) this.#repeats = CLAIM_REPEATS
    const isNews = peers !== this.#peers
    this.#peers = peers
    // If the learner's thread was replaced, its event count resumes from its last saved state, and can be lower than `#emitted`.
    const events = own.events.slice(Math.max(0, own.events.length - (own.eventCount - this.#emitted)))
    this.#emitted = own.eventCount
    for (const reported of events) {
      const { event, ...copy } = reported
      if (event === 'copy') this.#claims.copied(copy as Copy)
      emit(reported)
    }
    if (isNews || events.length > 0) learner.search({ kind: 'peers', peers }).catch(onFailure)
    if (!hasGrown && events.length === 0) return
    this.#share()
    this.#select()
  }

  status(): { readonly search: SearchStatus } {
    const own = this.#own?.members.map(({ isDue: _, ...member }) => ({ ...member, peer: this.#context.network.id })) ?? []
    return { search: { space: this.#space, members: [...own, ...this.#claims.members()], copies: this.#claims.copies() } }
  }

  counters(): Readonly<Record<string, number>> {
    return this.#selection.counters
  }

  /** The progress of this peer's candidates. An observer has none. */
  get #own(): SearchProgress | undefined {
    return this.#context.observing ? undefined : this.#context.learner.progress().search
  }

  async #offerAndClaim(): Promise<void> {
    const { learner, remotes, clock, signal } = this.#context
    const members = this.#own?.members
    if (members === undefined || remotes.aliveCount === 0) return
    for (const number of new Set([...this.#offered.keys(), ...members.map(({ member }) => member)])) {
      const member = members.find((own) => own.member === number)
      const version = JSON.stringify([member?.scores.at(-1), member?.values])
      if (version === this.#offered.get(number)) continue
      await this.#server.hold(number, (await learner.search({ kind: 'give', member: number })) as CandidateState | null)
      this.#offered.set(number, version)
    }
    await this.#claims.publish(members)
    await clock.sleep(CLAIM_GAP_MS, signal)
  }
}

/** Returns a function that starts `work`. If `work` is already running, it runs once more afterwards. */
function oneAtATime(work: () => Promise<void>, onFailure: (error: unknown) => void): () => void {
  let isWaiting = false
  let turn = Promise.resolve()
  return () => {
    if (isWaiting) return
    isWaiting = true
    const begin = () => {
      isWaiting = false
      return work()
    }
    turn = turn.then(begin).catch(onFailure)
  }
}
