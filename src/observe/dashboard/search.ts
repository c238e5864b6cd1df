/** Follows a search for the page. It stands beside the recorder, because a tab has that one too, and takes part in no search. */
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
      if (movesSearch(event)) this.#look()
    })
  }

  /** null: the run is no search. Throws a GrapevineError while the peer does not run. */
  view(): SearchView | null {
    this.#look()
    const { all } = this.#history
    return all === null ? null : searchView(all)
  }

  #look(): void {
    this.#history.take(this.#observed.status(), Math.round(performance.now() - this.#startedAtMs) / 1_000)
  }
}
