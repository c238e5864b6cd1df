/** Checkpoints of releases up to 0.6.0 lack the counts of membership/learned.ts. The step count of their schedules stands in for those. */
import { savedScheduleSteps } from '../../learn/state.ts'
import type { Checkpoint } from '../../store/checkpoint-file.ts'
import type { Run } from '../run/run.ts'

/** The step counts with which a peer resumes a checkpoint. */
export function storedLearned({ facts, state }: Pick<Checkpoint, 'facts' | 'state'>): NonNullable<Run['learned']> {
  return facts.learned ?? { steps: Math.round(savedScheduleSteps(state)), lostSteps: 0, together: {} }
}
