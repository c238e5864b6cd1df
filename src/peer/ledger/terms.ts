/**
 * The run's terms as this peer writes or follows them. The creator writes them at each start, from its `--until`. Every joiner follows
 * their horizon. A trusted joiner without an `--until` also follows their budget: it enforces the limits itself, so that it ends without
 * the creator too, and it ends at once when it hears of the end. A joiner with another `--until` keeps its own.
 */
import type { Budget, Terms } from '../../ports/ledger.ts'
import { mergedTerms } from '../../wire/ledger/merge.ts'
import type { PeerContext } from '../membership/context.ts'

interface Follower {
  /** Called with the run's budget, and again whenever the creator has been restarted, with a budget or without. */
  onBudget(budget: Budget | null): void
  onEnded(reason: string): void
}

/** Whether a peer stops because of its own steps, which says nothing about the other peers' steps. */
function isOwnLimit(reason: string): boolean {
  return /^reached \d+ steps$/.test(reason)
}

export class RunTerms {
  value: Terms | null
  /** Whether this peer has stopped because the whole run is over. */
  hasRunEnded = false
  readonly #context: PeerContext
  readonly #until: Budget | undefined
  /**
   * The start of the creator whose budget and end apply here. Stored terms do not apply until a peer that ends with them confirms them, or
   * a resumed peer would stop at an end that its user has just decided to go beyond.
   */
  #confirmed: number | null = null
  #horizonOf: number | null = null
  #follower: Follower | null = null

  /** `until` is this peer's own `--until`. Without one, as in the simulator and in a browser tab, the peer only follows the horizon. */
  constructor(context: PeerContext, stored: Terms | null, until: Budget | undefined) {
    this.#context = context
    this.value = stored
    this.#until = until
  }

  /** Whether this peer's limits and goal are those of the run. */
  get endsWithRun(): boolean {
    const { budget = null, incarnation, by } = this.value ?? {}
    if (incarnation !== this.#confirmed) return false
    const isSame = (['kind', 'steps', 'total', 'minutes'] as const).every((name) => budget?.[name] === this.#until?.[name])
    return this.#follows || isSame || by === this.#context.network.id
  }

  /** Writes the terms, if this peer has created the run. `totalSteps` are those of all trusted peers so far. */
  write(totalSteps: number): void {
    const { run, learner, incarnation, network, observing } = this.#context
    if (run.joined || this.#until === undefined) return
    const { kind, steps, total, minutes } = this.#until
    const { steps: made, continuedHorizon: horizon = null } = learner.progress()
    // A limit that is reached already only asks for the final evaluation, and an observer without a limit only watches. Neither changes
    // what the other peers do.
    if ((steps !== undefined && made >= steps) || (total !== undefined && totalSteps >= total) || (observing && kind === 'forever')) return
    const limits = Object.entries({ steps, total, minutes }).filter(([, limit]) => limit !== undefined)
    this.value = {
      incarnation,
      by: network.id,
      budget: kind === 'forever' ? null : { kind, ...Object.fromEntries(limits) },
      horizon,
      ended: null,
    }
    this.#confirmed = incarnation
  }

  /** Takes the terms that another peer has sent. They are `binding` if that peer ends with them, and it and this peer trust each other. */
  take(theirs: Terms | null, binding: boolean): void {
    const { run, learner, onFailure } = this.#context
    const terms = mergedTerms(this.value, theirs)
    this.value = terms
    if (terms === null || !run.joined) return
    if (terms.horizon !== null && terms.incarnation !== this.#horizonOf) {
      this.#horizonOf = terms.incarnation
      learner.continueSchedules(terms.horizon).catch(onFailure)
    }
    const wasConfirmed = this.#confirmed
    if (binding && theirs?.incarnation === terms.incarnation) this.#confirmed = terms.incarnation
    // Newer terms end an older budget even before they are confirmed.
    else if (this.#confirmed !== terms.incarnation) this.#confirmed = null
    if (wasConfirmed !== this.#confirmed) this.#follower?.onBudget(this.#budget)
    if (this.#ended !== null) this.#follower?.onEnded(this.#ended)
  }

  /** `follower` is called only if this peer follows the run's budget. The returned function unsubscribes. */
  follow(follower: Follower): () => void {
    if (this.#follows) {
      this.#follower = follower
      follower.onBudget(this.#budget)
      if (this.#ended !== null) follower.onEnded(this.#ended)
    }
    return () => {
      this.#follower = null
    }
  }

  /** Call this when the peer has reached a limit or a goal. Returns whether the terms now have an end that others should hear. */
  end(reason: string): boolean {
    const terms = this.value
    if (terms === null || !this.endsWithRun) return false
    const isOfRun = !this.#context.run.joined || !isOwnLimit(reason)
    // A peer that merely follows the budget never ends the run for others.
    if (isOfRun && !this.#follows) this.value = { ...terms, ended: terms.ended ?? reason }
    this.hasRunEnded = isOfRun || terms.ended !== null
    return this.#ended !== null
  }

  get #budget(): Budget | null {
    return this.#confirmed === null ? null : this.value!.budget
  }

  get #ended(): string | null {
    return this.#confirmed === null ? null : this.value!.ended
  }

  get #follows(): boolean {
    const { run, observing } = this.#context
    return this.#until?.kind === 'forever' && run.joined && !observing && run.manifest.program === undefined
  }
}
