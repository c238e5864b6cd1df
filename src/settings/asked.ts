/** What a new run is proposed from. */
import type { Assigned } from './assignments.ts'
import type { GivenSettings } from './flags.ts'

/** What the user gave. `sets`: the `set` of each source, under the names that were typed; later ones win. */
export interface Asked {
  readonly given: GivenSettings
  readonly sets: readonly Assigned[]
}
