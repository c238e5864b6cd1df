/** Where the schedules of a new run end, and whose steps count towards that. */

import type { Horizon } from '../ports/learner-settings.ts'
import { assignedName, assignment, flag } from '../util/advice.ts'
import { HORIZON_COUNTS } from '../wire/horizon.ts'
import { type Assigned, ENVIRONMENT_PREFIX, wholeAssignment } from './assignments.ts'
import type { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'
import { linearFrom, timestepsIn } from './sb3/entry.ts'

/** The horizon that ends with the run; undefined: it has no fixed number of steps. */
export function horizonAtEnd({ until }: GivenSettings, assigned: Assigned): Required<Horizon> | undefined {
  if (until?.kind === 'total') return { horizonSteps: until.total, horizonCounts: 'total' }
  const steps = until?.kind === 'steps' ? until.steps : timestepsIn(assigned)
  return steps === undefined ? undefined : { horizonSteps: steps, horizonCounts: 'peer' }
}

/** Whether these settings tie the schedules to the end of the run, also where a preset has a horizon. */
export function endsWithRun(set: Assigned): boolean {
  return (
    'n_timesteps' in set || Object.entries(set).some(([name, value]) => !name.startsWith(ENVIRONMENT_PREFIX) && linearFrom(value) !== null)
  )
}

/** What was set, over `usual`. A `horizonSteps` that is set alone counts the steps that the replica has learned from. */
export function chosenHorizon(usual: Horizon, assigned: Assigned, isSearch: boolean, faults: Faults): Horizon {
  const steps = wholeAssignment('horizonSteps', assigned, 1, Number.MAX_SAFE_INTEGER, faults)
  if (timestepsIn(assigned) === undefined) wholeAssignment('n_timesteps', assigned, 1, Number.MAX_SAFE_INTEGER, faults)
  const asked = assigned.horizonCounts ?? (steps === undefined ? usual.horizonCounts : undefined)
  const horizonCounts = HORIZON_COUNTS.find((counts) => counts === asked)
  if (horizonCounts !== asked) faults.add('usage', `${assignedName('horizonCounts')} must be peer or total, not ${JSON.stringify(asked)}`)
  if (isSearch && horizonCounts === 'total')
    faults.add(
      'usage',
      `${flag('search')} spreads its selections over the steps of each peer, which a total leaves open; give them with ${assignment('horizonSteps', 'N')}.`,
    )
  // The peers of a search count their own steps in any case.
  return { horizonSteps: steps ?? usual.horizonSteps, ...(horizonCounts === undefined || isSearch ? {} : { horizonCounts }) }
}
