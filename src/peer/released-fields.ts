/** The status field and the counters that programs of earlier releases read in a run of an on-policy algorithm. They never change. */
import { asksForGroup } from '../cooperation/manifest.ts'
import type { Way, WayContext } from './way.ts'

const COUNTERS = {
  ...{ commonRounds: 0, commonLate: 0, commonWaitMs: 0, commonMissed: 0, commonRefused: 0 },
  ...{ experienceIn: 0, experienceOut: 0, experienceRefused: 0, experienceUnanswered: 0, experienceWithheld: 0 },
}

export function releasedFieldsOf({ run }: WayContext): Way | null {
  return asksForGroup(run.manifest) ? { status: () => ({ rounds: null }), counters: () => COUNTERS } : null
}
