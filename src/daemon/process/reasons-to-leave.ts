/** The reasons why a daemon stops by itself: it has reached its goal or limit, or it cannot continue although its learner is healthy. */

import { isTooManyRows, roomFor } from '../../envs/contract/options/max-rows.ts'
import { isEnvironmentGivenUp } from '../../envs/host/fault-texts.ts'
import type { Keeper } from '../../peer/keeper.ts'
import type { Peer } from '../../peer/peer.ts'
import type { Clock } from '../../ports/clock.ts'
import { secondsOf } from '../../settings/horizon.ts'
import type { CommandSettings } from '../../settings/machines/commands.ts'
import { continueWithRows } from '../../settings/machines/successor.ts'
import type { Until } from '../../settings/settings.ts'
import type { Deadline } from '../../store/deadline.ts'
import { flag } from '../../util/advice.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { RunManifest } from '../../wire/manifest.ts'
import { type Ends, successWatch } from './success-goal.ts'

const GIB = 1_073_741_824

/**
 * The interval between checks of the run's clock, in milliseconds. That clock holds the run's training time, which the peers share. A
 * single timer would not do, because the clock jumps forward when another peer's clock is ahead.
 */
const CLOCK_LOOK_MS = 1_000

/**
 * The time that a peer has for its final evaluation after the command `stop` or a signal, in milliseconds. Comparisons are planned to end
 * within `wantedMs`, and the peer waits at most `mostMs`. Together with the shutdown, that must fit in PEER_STOP_MS (launch/limits.ts),
 * after which a launched peer is killed, and in LEAVE_MS (session/limits.ts).
 */
export const VERDICT_TIME = { stop: { wantedMs: 1_500, mostMs: 3_000 }, signal: { wantedMs: 800, mostMs: 1_800 } }

/** The longest that a peer delays its end, in milliseconds, until its neighbours have heard that the run is over. */
const INFORM_MS = 1_000

/**
 * Pauses training for the final evaluation, and waits for that evaluation if it can end in time. An error from pausing is ignored, because
 * the daemon reports a failed learner elsewhere.
 */
export async function concludeBriefly(peer: Peer, keeper: Keeper, clock: Clock, { wantedMs, mostMs } = VERDICT_TIME.stop): Promise<void> {
  const { evaluations, run } = peer
  if (evaluations?.obstacle !== null || !evaluations.hurry(wantedMs, mostMs)) return
  peer.stats.endTraining()
  const held = run.learner.hold().catch(() => undefined)
  const concluded = held.then(() => evaluations.conclude(false, () => closeTraining(peer, keeper)))
  await within(clock, mostMs, concluded)
}

/**
 * Closes the training environments, so that the final evaluation can create its own instances. The run is saved first, because the replay
 * buffer is discarded with the environments.
 */
async function closeTraining({ run }: Peer, keeper: Keeper): Promise<void> {
  await keeper.saveFinished()
  await run.learner.closeEnvironments?.().catch(() => undefined)
}

export function outOfMemory(usedBytes: number, limitBytes: number): GrapevineError {
  const gib = (bytes: number) => `${(bytes / GIB).toFixed(2)} GiB`
  const message = `This peer has ${gib(usedBytes)} of memory with its workers, more than the ${gib(limitBytes)} it may have (${flag('max-memory')}), and exits; start it again.`
  return new GrapevineError('out_of_memory', 'local', message, { usedBytes, limitBytes })
}

/**
 * The error for the older of two peers with the same identity. The older peer must exit, because other peers listen only to the newer peer.
 */
export function identityInUse(): GrapevineError {
  const message = `Another peer began later with the identity of this one, from a copy of its data folder: others hear only that one, and this one exits; give each a separate folder (${flag('data-dir')}).`
  return new GrapevineError('identity_in_use', 'local', message)
}

/**
 * If a Sequence observation had more rows than `maxRows`, returns the error with a command that continues the run in `folder` with a larger
 * `maxRows`. Any other error is returned unchanged.
 */
export function withContinuation(error: unknown, settings: CommandSettings, manifest: RunManifest | undefined, folder: string): unknown {
  if (!isTooManyRows(error) || manifest === undefined || manifest.program) return error
  const advice = continueWithRows(settings, manifest, folder, roomFor(Number(error.data.rows)))
  return new GrapevineError(
    error.code,
    error.fault,
    `${error.data.what}. To continue from this run's policy with more rows, ${advice}`,
    error.data,
  )
}

/** Whether the failure left the policy intact, so that a last checkpoint is written. */
export function learnerIsWell(error: unknown): boolean {
  if (isEnvironmentGivenUp(error)) return true
  return error instanceof GrapevineError && ['out_of_memory', 'identity_in_use', 'no_success'].includes(error.code)
}

/** Whether the error means that another daemon has taken over the data folder. */
export function isFolderLost(error: unknown): boolean {
  return error instanceof GrapevineError && error.code === 'data_dir_lost'
}

/**
 * Calls `stop` when the first condition of `until` is met: solved, a plateau, a success rate, a number of minutes, or a number of steps of
 * this peer or of all peers. A joiner without a condition ends with the run's budget. The returned function stops the watch.
 */
export function watchUntil(
  until: Until,
  clock: Clock,
  peer: Peer,
  keeper: Keeper,
  { stop: leave, ...others }: Ends,
  deadline: Deadline | null = null,
): () => void {
  const { learner } = peer.run
  let isLeaving = false
  const stop = async (reason: string, isAtLimit = false) => {
    if (isLeaving) return
    isLeaving = true
    peer.stats.endTraining()
    const informed = peer.ledger.end(reason)
    // Pause training and finish the final evaluation before leaving. At a step limit, the learner has already paused. An error is ignored
    // here, because the daemon reports a failed learner elsewhere.
    if (peer.evaluations !== null && !isAtLimit) await learner.hold().catch(() => undefined)
    others.concluding?.()
    await peer.evaluations?.conclude(reason === 'solved' || reason === 'success', () => closeTraining(peer, keeper))
    await keeper.saveFinished()
    await within(clock, INFORM_MS, informed)
    leave(reason)
  }
  const { steps, total, minutes }: { readonly kind: string; readonly total?: number; readonly steps?: number; readonly minutes?: number } =
    until
  const ends: (() => void)[] = []
  if (until.kind === 'solved') ends.push(peer.solved.on(() => void stop('solved')))
  if (until.kind === 'success') {
    const stopAtGoal = (reason: string) => {
      if (isLeaving) return
      // Record the rate that met the goal. The learner still finishes its iteration, whose episodes can lower the rate again.
      peer.stats.tell()
      void stop(reason)
    }
    ends.push(peer.succeeded.on(() => stopAtGoal('success')))
    ends.push(learner.onProgress(successWatch(until.rate, learner.progress(), { stop: stopAtGoal, ...others })))
  }
  // The promise of `plateau` rejects if the peer stops for another reason, which is not an error.
  if ('plateau' in until)
    peer.plateau().then(
      () => stop('plateau'),
      () => undefined,
    )
  if (minutes !== undefined) ends.push(watchMinutes(minutes, deadline, clock, peer, { stop, ...others }))
  const watchLimit = (isReached: () => boolean, reason: string) => {
    // Wait until the learner has paused, because the last rollout reaches the step limit before its update is made.
    const reached = () => learner.progress().holding && isReached()
    ends.push(learner.onProgress(() => reached() && void stop(reason, true)))
    if (reached()) void stop(reason, true)
  }
  if (steps !== undefined) watchLimit(() => learner.progress().steps >= steps, `reached ${steps} steps`)
  if (total !== undefined) watchLimit(() => (learner.progress().totalSteps ?? 0) >= total, `reached ${total} steps in total`)
  ends.push(followBudget(clock, peer, { stop, ...others }))
  return () => {
    for (const end of ends) end()
  }
}

/**
 * Stops a peer that has no stop condition of its own when the run's step or time budget is used up, or when a neighbour reports that the
 * run has ended. The returned function stops the watch.
 */
function followBudget(clock: Clock, peer: Peer, ends: Ends): () => void {
  let watches: (() => void)[] = []
  const release = () => {
    for (const end of watches) end()
  }
  const unfollow = peer.ledger.terms.follow({
    onEnded: ends.stop,
    onBudget(budget) {
      const { steps, total, minutes } = budget ?? {}
      const look = () => {
        if (steps !== undefined && peer.run.learner.progress().steps >= steps) ends.stop(`reached ${steps} steps`)
        if (total !== undefined && peer.ledger.totalSteps >= total) ends.stop(`reached ${total} steps in total`)
      }
      release()
      watches = [peer.run.learner.onProgress(look), ...(minutes === undefined ? [] : [watchMinutes(minutes, null, clock, peer, ends)])]
    },
  })
  return () => {
    unfollow()
    release()
  }
}

/**
 * Watches `--until minutes`. If the run's schedules, such as the learning rate's, depend on time instead of steps, the minutes count from
 * the run's start. Otherwise the `deadline` that `start --hosts` stored applies, if it is for the same number of minutes. In all other
 * cases the minutes count from now, as they also do if this peer only observes, or if the limit is shorter than the schedules.
 */
function watchMinutes(
  minutes: number,
  deadline: Deadline | null,
  clock: Clock,
  { run, runClock, observing, ledger }: Peer,
  { stop, warn }: Ends,
): () => void {
  const [limitMs, reason] = [minutes * 60_000, `reached ${minutes} minutes`]
  const isOfRun = runClock !== null && !observing && secondsOf(minutes) >= run.manifest.algorithm!.horizonSeconds!
  const endMs = clock.now() + (runClock === null && deadline?.minutes === minutes ? deadline.leftMs : limitMs)
  const leftMs = () => (isOfRun ? limitMs - runClock.elapsedMs : endMs - clock.now())
  if (isOfRun && leftMs() < Math.min(CLOCK_LOOK_MS, limitMs / 2))
    warn('time_is_up', `This run has had its ${minutes} minutes, which count from its start; to train on, give a larger number.`)
  const look = () => {
    if (leftMs() <= 0) stop(reason)
    else cancel = clock.after(Math.min(leftMs(), CLOCK_LOOK_MS), look)
  }
  let cancel = isOfRun ? clock.after(0, look) : clock.after(leftMs(), () => stop(reason))
  ledger.own.leftMs = leftMs
  return () => {
    ledger.own.leftMs = null
    cancel()
  }
}
