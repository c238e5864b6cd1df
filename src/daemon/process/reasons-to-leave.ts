/** Why a daemon ends by itself: it has done what it was started for, or it cannot go on although its learner is well. */

import { isEnvironmentGivenUp } from '../../envs/singles/patience.ts'
import type { Keeper } from '../../peer/keeper.ts'
import type { Peer } from '../../peer/peer.ts'
import type { Clock } from '../../ports/clock.ts'
import { secondsOf } from '../../settings/horizon.ts'
import type { Until } from '../../settings/settings.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { type Ends, successWatch } from './success-goal.ts'

const GIB = 1_073_741_824

/** Between two looks at the run's clock, which jumps when another peer turns out to be further. */
const CLOCK_LOOK_MS = 1_000

export function outOfMemory(usedBytes: number, limitBytes: number): GrapevineError {
  const gib = (bytes: number) => `${(bytes / GIB).toFixed(2)} GiB`
  const message = `This peer has ${gib(usedBytes)} of memory with its workers, more than the ${gib(limitBytes)} it may have (${flag('max-memory')}), and exits; start it again.`
  return new GrapevineError('out_of_memory', 'local', message, { usedBytes, limitBytes })
}

/** Of two peers with one identity others hear the one that began later, so the earlier one leaves. */
export function identityInUse(): GrapevineError {
  const message = `Another peer began later with the identity of this one, from a copy of its data folder: others hear only that one, and this one exits; give each a separate folder (${flag('data-dir')}).`
  return new GrapevineError('identity_in_use', 'local', message)
}

/** Whether the failure left the policy intact, so that a last checkpoint is written. */
export function learnerIsWell(error: unknown): boolean {
  if (isEnvironmentGivenUp(error)) return true
  return error instanceof GrapevineError && ['out_of_memory', 'identity_in_use', 'no_success'].includes(error.code)
}

/** Another daemon has taken the data folder over. */
export function isFolderLost(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'data_dir_lost'
}

/** Calls `stop` at the first that comes: the task is solved, a success rate is reached, some minutes are over, this peer or all together have made some steps. The returned function ends the watch. */
export function watchUntil(until: Until, clock: Clock, peer: Peer, keeper: Keeper, { stop, ...others }: Ends): () => void {
  const { learner } = peer.run
  const { steps, total, minutes }: { readonly kind: string; readonly total?: number; readonly steps?: number; readonly minutes?: number } =
    until
  const ends: (() => void)[] = []
  if (until.kind === 'solved') ends.push(learner.onProgress((progress) => progress.solved !== null && stop('solved')))
  if (until.kind === 'success') ends.push(learner.onProgress(successWatch(until.rate, learner.progress(), { stop, ...others })))
  if (minutes !== undefined) ends.push(watchMinutes(minutes, clock, peer, { stop, ...others }))
  const watchLimit = (isReached: () => boolean, reason: string) => {
    // In the middle of the last rollout its update is still to come: the learner holds after it.
    const reached = () => learner.progress().holding && isReached()
    let isLeaving = false
    const leave = async () => {
      if (isLeaving) return
      isLeaving = true
      // The evaluation of the last step belongs to it.
      await peer.evaluated()
      await keeper.saveReplay()
      stop(reason)
    }
    ends.push(learner.onProgress(() => reached() && void leave()))
    if (reached()) void leave()
  }
  if (steps !== undefined) watchLimit(() => learner.progress().steps >= steps, `reached ${steps} steps`)
  if (total !== undefined) watchLimit(() => (learner.progress().totalSteps ?? 0) >= total, `reached ${total} steps in total`)
  return () => {
    for (const end of ends) end()
  }
}

/** Minutes count the run's time if its schedules follow the clock. Fewer minutes than the schedules have, and those of an observer, count from now. */
function watchMinutes(minutes: number, clock: Clock, { run, runClock, observing }: Peer, { stop, warn }: Ends): () => void {
  const [limitMs, reason] = [minutes * 60_000, `reached ${minutes} minutes`]
  if (runClock === null || observing || secondsOf(minutes) < run.manifest.algorithm!.horizonSeconds!)
    return clock.after(limitMs, () => stop(reason))
  if (limitMs - runClock.elapsedMs < Math.min(CLOCK_LOOK_MS, limitMs / 2))
    warn('time_is_up', `This run has had its ${minutes} minutes, which count from its start; to train on, give a larger number.`)
  const look = () => {
    const leftMs = limitMs - runClock.elapsedMs
    if (leftMs <= 0) stop(reason)
    else cancel = clock.after(Math.min(leftMs, CLOCK_LOOK_MS), look)
  }
  let cancel = clock.after(0, look)
  return () => cancel()
}
