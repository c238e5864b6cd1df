/**
 * Lets a learner take over the statistics that early 0.4.0 stored. The third statistic of the wrapper normaliseValues had another form then
 * (envs/wrappers/values/upgrade-horizon.ts), and begins anew. Training never reads that statistic.
 */
import { type Moments, noMoments, type RunningMoments } from '../envs/wrappers/moments.ts'
import { RETURN, STEP } from '../envs/wrappers/values/units.ts'
import { STORED_HORIZON_SIZE } from '../envs/wrappers/values/upgrade-horizon.ts'
import type { LearnerState, StateArray } from '../ports/replica.ts'
import { withNewEpisodes } from './new-episodes.ts'

/** The index of that statistic among a learner's normalisers (`own`), or -1 unless the `stored` sizes show its earlier form. */
function indexIn(own: readonly RunningMoments[], stored: (index: number) => number | undefined): number {
  const isThird = (i: number): boolean => own[i - 2]?.size === STEP.size && own[i - 1]?.size === RETURN.size
  return own.findIndex(({ size }, i) => isThird(i) && size !== STORED_HORIZON_SIZE && stored(i) === STORED_HORIZON_SIZE)
}

export function upgradeNormalisers(stored: readonly Moments[], own: readonly RunningMoments[]): readonly Moments[] {
  const at = indexIn(own, (i) => stored[i]?.mean.length)
  return at === -1 ? stored : stored.with(at, noMoments(own[at]!.size))
}

/** The episodes begin anew too, because the saved environments hold the wrapper's memory in its earlier form. */
export function upgradeHorizon(stored: LearnerState, own: readonly RunningMoments[]): LearnerState {
  const at = indexIn(own, (i) => stored[`normaliser/${i}/1`]?.length)
  if (at === -1) return stored
  const state: Record<string, StateArray> = { ...withNewEpisodes(stored, 0) }
  for (const [part, { length }] of own[at]!.memory.entries()) state[`normaliser/${at}/${part}`] = new Float64Array(length)
  if (state['search/roster'] === undefined) return state
  // Each candidate of a search has its own statistics, whose counts are in the roster.
  const roster = JSON.parse(new TextDecoder().decode(state['search/roster'].slice()))
  for (const { member, state: candidate } of roster.members) {
    candidate.normalisers[at].count = 0
    for (const name of ['mean', 'm2']) state[`search/${member}/${name}/${at}`] = new Float64Array(own[at]!.size)
  }
  return { ...state, 'search/roster': new TextEncoder().encode(JSON.stringify(roster)) }
}
