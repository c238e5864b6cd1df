/**
 * Records a hyperparameter search for the dashboard. It is separate from Recorder, which browser tabs also use although they never take
 * part in a search.
 */
import { movesSearch, SearchHistory } from '../search/history.ts'
import { type SearchView, searchView } from '../search/view.ts'
import type { Observed } from './source.ts'

export class SearchRecorder {
  readonly close: () => void
  readonly #observed: Observed
  readonly #history = new SearchHistory()
  readonly #startedAtMs = performance.now()

  constructor(observed: Observed) {
    this.#observed = observed
    this.close = observed.on((event) => {
      if (movesSearch(event)) this.#recordStatus()
    })
  }

  /** Returns null if the run is not a search. Throws a GrapevineError if the peer is not running. */
  view(): SearchView | null {
    this.#recordStatus()
    const { all } = this.#history
    return all === null ? null : searchView(all)
  }

  #recordStatus(): void {
    this.#history.take(this.#observed.status(), Math.round(performance.now() - this.#startedAtMs) / 1_000)
  }
}
