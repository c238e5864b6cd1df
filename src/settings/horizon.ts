/**
 * A new run's horizon: where its hyperparameter schedules end, and whether each peer's own steps or all peers' steps count towards that.
 */

import { CLASSIC_PRESET } from '../learn/presets.ts'
import type { Horizon } from '../ports/learner-settings.ts'
import { assignedName, assignment, flag } from '../util/advice.ts'
import { HORIZON_COUNTS, MAX_HORIZON_SECONDS } from '../wire/manifest.ts'
import { type Assigned, ENVIRONMENT_PREFIX, isOn, wholeAssignment } from './assignments.ts'
import type { Faults } from './faults.ts'
import type { GivenSettings } from './flags.ts'
import { linearFrom, timestepsIn } from './sb3/entry.ts'
import { hasGoal } from './until.ts'

/** The horizon that ends at the run's step limit, or undefined if the run has none. */
export function horizonAtEnd(until: GivenSettings['until'], assigned: Assigned): Horizon | undefined {
  if (until?.kind === 'total') return { horizonSteps: until.total, horizonCounts: 'total' }
  const steps = until?.kind === 'steps' ? until.steps : timestepsIn(assigned)
  return steps === undefined ? undefined : { horizonSteps: steps, horizonCounts: 'peer' }
}

/** Converts the minutes of `--until minutes=M` to whole seconds for `horizonSeconds`. */
export function secondsOf(minutes: number): number {
  return Math.max(1, Math.round(60 * minutes))
}

/**
 * The horizon for schedules that end with the run: at its step limit, at its time limit, at whichever of the two comes first, or never. The
 * horizon is always a number of steps in a hyperparameter search, with the plain preset `classic`, and with `n_timesteps`.
 * `presetSteps` is used if no step limit is given.
 */
export function horizonOfRun(given: GivenSettings, assigned: Assigned, presetSteps: number): Horizon {
  const { deterministic, search, preset } = given
  const budget = hasGoal(given.until) ? undefined : given.until
  const end = horizonAtEnd(budget, assigned)
  if (search || preset === CLASSIC_PRESET || 'n_timesteps' in assigned) return end ?? { horizonSteps: presetSteps }
  const minutes = deterministic ? undefined : budget?.minutes
  if (minutes !== undefined) return { horizonSteps: presetSteps, ...end, horizonSeconds: secondsOf(minutes) }
  return end ?? { horizonSteps: presetSteps, horizonOpen: true }
}

/** Whether these settings tie the schedules to the end of the run, even if the preset has a horizon of its own. */
export function endsWithRun(set: Assigned): boolean {
  return (
    'n_timesteps' in set || Object.entries(set).some(([name, value]) => !name.startsWith(ENVIRONMENT_PREFIX) && linearFrom(value) !== null)
  )
}

/**
 * The horizon `usual`, overridden by the user's `--set` values. If `horizonSteps` is set without `horizonCounts`, the horizon counts the
 * steps that this peer's copy of the parameters (its replica) has learned from.
 */
export function chosenHorizon(usual: Horizon, assigned: Assigned, given: GivenSettings, faults: Faults): Horizon {
  const isSearch = Boolean(given.search)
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
  // `horizonCounts` is left out in a search, whose peers always count their own steps.
  const counted = { horizonSteps: steps ?? usual.horizonSteps, ...(horizonCounts === undefined || isSearch ? {} : { horizonCounts }) }
  return {
    ...counted,
    ...beyondSteps(steps === undefined && !('horizonCounts' in assigned) ? usual : {}, counted, assigned, given, faults),
  }
}

/**
 * `horizonSeconds` (the schedules end after that time) or `horizonOpen` (they never end), from the user's `--set` values or else from
 * `usual`.
 */
function beyondSteps(
  usual: Partial<Horizon>,
  { horizonCounts }: Horizon,
  assigned: Assigned,
  given: GivenSettings,
  faults: Faults,
): Partial<Horizon> {
  const seconds = wholeAssignment('horizonSeconds', assigned, 1, MAX_HORIZON_SECONDS, faults)
  const isOpen = 'horizonOpen' in assigned && isOn('horizonOpen', assigned, faults)
  const refuse = (name: string, why: string) => faults.add('usage', `${assignedName(name)} ${why}; leave one of them out.`)
  if (given.search && (seconds !== undefined || isOpen))
    refuse(isOpen ? 'horizonOpen' : 'horizonSeconds', `does not go with ${flag('search')}, which spreads its selections over steps`)
  if (given.deterministic && seconds !== undefined)
    refuse('horizonSeconds', `follows the clock, which ${flag('deterministic', true)} rules out`)
  if (isOpen && (seconds !== undefined || horizonCounts !== undefined))
    refuse(
      'horizonOpen',
      `is for a run without a budget, and this one has ${seconds === undefined ? 'steps' : assignedName('horizonSeconds')}`,
    )
  if (isOpen) return { horizonOpen: true }
  const horizonSeconds = seconds ?? usual.horizonSeconds
  if (horizonSeconds !== undefined) return { horizonSeconds }
  return usual.horizonOpen && !('horizonOpen' in assigned) ? { horizonOpen: true } : {}
}
