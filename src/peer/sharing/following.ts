/**
 * Where peers collect together: takes the parts of all others as they are made, one question after the other for each peer. A question has a deadline
 * learned from the last answers, so that one which was lost costs a few parts' time. In a run founded with `--share-experience auto` others are followed
 * only while that pays (worth.ts).
 */
import type { PeerId } from '../../ports/network.ts'
import { experienceOf } from '../../wire/manifest.ts'
import type { PeerContext } from '../members/context.ts'
import { REQUEST_TIMEOUT_MS } from '../members/limits.ts'
import { COLLECTORS_PERIOD_MS, MAX_COLLECTORS, PART_DEADLINE, QUICK_RETRIES, SHARING_WINDOW_MS } from './limits.ts'
import { SharingWorth } from './worth.ts'

interface FollowingOptions extends PeerContext {
  /** Peers that are there and not muted. */
  readonly others: () => readonly PeerId[]
  /** Asks for the next part; false where there was no answer of any use. */
  readonly pull: (peer: PeerId, timeoutMs: number) => Promise<boolean>
  /** Steps so far: of others that came in time, and given to others. */
  readonly steps: () => { readonly taken: number; readonly given: number }
}

/** Counts at the beginning or end of a window. */
type Counts = Readonly<Record<'atMs' | 'updates' | 'steps' | 'taken' | 'given', number>>

export class Following {
  readonly #options: FollowingOptions
  readonly #followed = new Set<PeerId>()
  /** null: the run has its peers collect together in any case. */
  readonly #worth: SharingWorth | null
  #before: Counts | null = null

  constructor(options: FollowingOptions) {
    this.#options = options
    this.#worth = experienceOf(options.run.manifest)?.auto === true ? new SharingWorth() : null
  }

  /** Why this peer collects for itself at present; null: it follows the others. */
  get against(): string | null {
    return this.#worth?.against ?? null
  }

  /** Until the peer stops. */
  async run(): Promise<void> {
    const { clock, signal, others, onFailure } = this.#options
    while (!signal.aborted) {
      if (this.#worth !== null) this.#judge(this.#worth)
      for (const id of this.against === null ? others() : []) {
        if (this.#followed.size >= MAX_COLLECTORS || this.#followed.has(id)) continue
        this.#followed.add(id)
        this.#follow(id)
          .finally(() => this.#followed.delete(id))
          .catch(onFailure)
      }
      await clock.sleep(COLLECTORS_PERIOD_MS, signal)
    }
  }

  /** Takes what this peer collects for as long as it is there. */
  async #follow(id: PeerId): Promise<void> {
    const { clock, signal, others, pull } = this.#options
    const { times, leastMs, fading } = PART_DEADLINE
    let longestMs = REQUEST_TIMEOUT_MS / times
    let failures = 0
    while (!signal.aborted && this.against === null && others().includes(id)) {
      const askedAtMs = clock.now()
      const deadlineMs = Math.max(leastMs, times * longestMs) * (1 + failures)
      if (await pull(id, Math.min(REQUEST_TIMEOUT_MS, Math.ceil(deadlineMs)))) {
        longestMs = Math.max(fading * longestMs, clock.now() - askedAtMs)
        failures = 0
      } else if (++failures > QUICK_RETRIES) await clock.sleep(COLLECTORS_PERIOD_MS, signal)
    }
  }

  /** A window lasts until updates were made in it, and begins anew while this peer or all others do not learn. */
  #judge(worth: SharingWorth): void {
    const { learner, clock, authors, others, emit } = this.#options
    // Simulated updates take no time of their own.
    const { steps, updates, holding, collecting = 1 } = learner.progress()
    const now = { atMs: clock.now(), steps, updates, ...this.#options.steps() }
    if (this.#before === null || holding || others().every((id) => authors.get(id)?.beacon?.holding === true)) this.#before = now
    const before = this.#before
    if (now.atMs - before.atMs < SHARING_WINDOW_MS || updates === before.updates) return
    this.#before = now
    const wasTogether = worth.against === null
    const othersSteps = Math.max(0, now.taken - before.taken)
    worth.judge({ ownSteps: steps - before.steps, othersSteps, collecting, asked: now.given > before.given })
    if (!wasTogether || worth.against === null) return
    const message = `This peer collects for itself and averages, because ${worth.against}; it goes back to collecting together by itself when that pays.`
    emit({ event: 'warning', code: 'collects_alone', message })
  }
}
