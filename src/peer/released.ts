/**
 * Backward compatibility. Earlier releases reported these counters and metrics, and the status field `rounds`, in runs of on-policy
 * algorithms. They are still reported, as 0 or null, so that programs that read them keep working.
 */
import type { CooperationContext, CooperationMode } from './way.ts'

const COUNTERS = {
  ...{ commonRounds: 0, commonLate: 0, commonWaitMs: 0, commonMissed: 0, commonRefused: 0 },
  ...{ experienceIn: 0, experienceOut: 0, experienceRefused: 0, experienceUnanswered: 0, experienceWithheld: 0 },
}

const STATISTICS = { 'train/foreign_share': 0, 'train/foreign_dropped': 0, 'train/foreign_rollouts': 0 }

export function releasedFieldsOf({ run: { manifest } }: CooperationContext): CooperationMode | null {
  if (!manifest.averaging.group) return null
  return { status: () => ({ rounds: null }), counters: () => COUNTERS, ...(manifest.experience && { statistics: STATISTICS }) }
}
