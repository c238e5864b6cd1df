/**
 * Chooses how peers cooperate, as one pure function. A new run gets the way that its settings ask for. Otherwise it gets the first suitable
 * one of: shared rollouts, synchronous rounds with a common start, and parameter averaging. A running peer keeps its run's way, or falls
 * back to parameter averaging, which every peer can do. In a run with rounds, a peer averages gradients instead whenever that is faster.
 */

import { BROADCAST_PEERS } from '../average/limits.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { MAX_GROUP_PEERS } from '../wire/group/messages.ts'
import { MAX_EXPERIENCE_BYTES } from '../wire/limits.ts'
import { exchangeMs, type GroupFacts, groupMs } from './group-time.ts'
import {
  AGREEING_SHARE,
  GROUP,
  LEAST_GAIN,
  LEAST_ROUND_WORK,
  LEAST_TIMES_SOONER,
  LEAST_UNASKED_STEP_MS,
  MAX_SHARED_BYTES_PER_SECOND,
  MOST_WAITING,
  ROUNDS_TIMES_SOONER,
  TIMING_NOISE,
} from './limits.ts'
import type { Cooperation, CooperationRequest, Facts, Reason, RoundOutcome, WayName } from './types.ts'

/** `run` is either the settings of a new run, or the way that was chosen for an existing run. */
export function chooseCooperation(run: CooperationRequest | Cooperation, facts: Facts): Cooperation {
  if (!('way' in run)) return { ...forNewRun(run, facts), times: facts.times, changed: run.changed }
  const gradients = facts.group === undefined ? facts.gradients : (againstGroup(facts.group) ?? 'member')
  if (gradients === 'member') return { way: 'gradients', reason: 'fast_link' }
  const reason = AGAINST_NOW[run.way]?.(facts) ?? null
  const now: Cooperation = reason === null ? run : { way: 'averaging', reason, rejected: { [run.way]: reason } }
  return gradients === undefined ? now : { ...now, rejected: { ...now.rejected, gradients } }
}

/** Why this peer should not be in the group, or null if it should. */
export function againstGroup(group: GroupFacts): Reason | null {
  const { ownMs, othersMs, measuredMs, beforeMs = ownMs, cost = 1 } = group
  const all = [ownMs, ...othersMs]
  const { mostExchanging, leastGain } = measuredMs === undefined ? GROUP.joining : GROUP.staying
  const togetherMs = groupMs(all, group)
  const aloneMs = Math.min(ownMs, TIMING_NOISE * beforeMs)
  if (!(exchangeMs(all, group) / togetherMs <= mostExchanging) || cost * (measuredMs ?? togetherMs) > aloneMs) return 'slow_exchange'
  return groupMs(othersMs, group) < leastGain * togetherMs ? 'slows_group' : null
}

function forNewRun(request: CooperationRequest, { times, roundWork, hasPolicyLag, prefersGroup }: Facts): Cooperation {
  const { search, share, outer, averages, environment } = request
  if (search) return { way: 'search', reason: 'asked' }
  if (request.gossip) return { way: 'averaging', reason: 'gossip' }
  if (typeof share === 'number') return { way: sharesAll(share) ? 'rollouts' : 'samples', reason: 'asked', experience: { share } }
  if (outer === 'rounds') return { way: 'rounds', reason: 'asked' }
  // An environment that the user's program steps cannot be timed in advance, so such a run starts with shared rollouts.
  const isDriven = environment === 'driven'
  const forGroup = hasPolicyLag ? 'policy_lag' : prefersGroup ? 'large_updates' : null
  const rollouts = settingsAgainstRollouts(request) ?? forGroup ?? (isDriven ? null : timesAgainstRollouts(request, times))
  if (rollouts === null) return { way: 'rollouts', reason: isDriven ? 'driven' : 'slow_steps', experience: { share: 1, auto: true } }
  const rounds = settingsAgainstRounds(request, roundWork)
  if (rounds === null) return { way: 'rounds', reason: rollouts, rejected: { rollouts } }
  return { way: 'averaging', reason: averages ? rounds : 'no_averaging', rejected: { rollouts, rounds } }
}

function settingsAgainstRollouts(request: CooperationRequest): Reason | null {
  const { share, algorithm, network, changed } = request
  if (algorithm === null) return 'training_loop'
  if (share === 'none') return 'turned_off'
  if (network !== undefined) return network
  if (share === 'adaptive') return algorithmNamed(algorithm).sharing?.pooled ? null : 'algorithm'
  if (!request.sharesByDefault) return 'algorithm'
  if (request.environment === 'fast') return 'fast_steps'
  if (changed.includes('strategy') || changed.includes('period')) return 'custom_averaging'
  if (request.expectedPeers > BROADCAST_PEERS) return 'many_peers'
  return request.deterministic ? 'deterministic' : null
}

function timesAgainstRollouts(request: CooperationRequest, times: Facts['times']): Reason | null {
  if (times == null) return 'not_timed'
  const isAuto = request.share === 'auto'
  const toBeat = isAuto && settingsAgainstRounds(request) === null ? ROUNDS_TIMES_SOONER : LEAST_TIMES_SOONER
  if (timesSooner(times.collecting, 1) < toBeat) return 'slow_updates'
  if (isAuto && times.stepMs < LEAST_UNASKED_STEP_MS) return 'fast_steps'
  if (times.partBytes > MAX_EXPERIENCE_BYTES) return 'large_observations'
  return times.link !== undefined && times.bytesPerSecond > MAX_SHARED_BYTES_PER_SECOND[times.link] ? 'bandwidth' : null
}

function settingsAgainstRounds(
  { outer, algorithm, changed, expectedPeers, environment }: CooperationRequest,
  roundWork = LEAST_ROUND_WORK,
): Reason | null {
  if (outer === 'rounds') return null
  const changes = algorithm === null ? 'differ' : algorithmNamed(algorithm).changes
  if (changes !== 'differ') return changes === 'agree' ? 'changes_agree' : 'algorithm'
  // If the step time is unknown, an iteration may turn out long enough for gradient averaging. The peers measure that while they run.
  const mayBeLong = environment === undefined && algorithm !== null && algorithmNamed(algorithm).averagesGradients
  if (roundWork < LEAST_ROUND_WORK && !mayBeLong) return roundWork === 0 ? 'rising_rate' : 'short_iterations'
  if (changed.length > 0) return 'custom_averaging'
  return expectedPeers > MAX_GROUP_PEERS ? 'many_peers' : null
}

/** For each way, the reason why this peer cannot use it right now, or null if it can. */
const AGAINST_NOW: Readonly<Partial<Record<WayName, (facts: Facts) => Reason | null>>> = {
  rollouts({ trustedPeers, backoff = null, window }) {
    if (trustedPeers === 0) return 'untrusted'
    if (window === undefined) return backoff
    const { ownSteps, othersSteps, collecting } = window
    // The time that this peer would have needed to collect all the steps alone, as a multiple of the window's length.
    const alone = (collecting * (ownSteps + othersSteps)) / Math.max(1, ownSteps)
    const gain = alone + 1 - collecting
    if (gain >= LEAST_GAIN) return null
    return timesSooner(alone / gain, 1) >= LEAST_TIMES_SOONER ? 'late_rollouts' : 'slow_updates'
  },
  rounds({ observing, round, inRounds, trustedPeers = 1, backoff = null, iterates }) {
    if (observing) return 'observing'
    if (round !== undefined) return againstRound(round)
    if (inRounds) return null
    if (trustedPeers >= MAX_GROUP_PEERS) return 'many_peers'
    if (backoff !== null) return backoff
    if (iterates === false) return 'no_iterations'
    return trustedPeers === 0 || inRounds === false ? 'none_ready' : null
  },
}

function againstRound({ step, heard, waiting, isAtLeast }: RoundOutcome): Reason | null {
  if (step === null) return isAtLeast ? 'slow_peer' : heard === 0 ? 'unheard' : 'slow_link'
  if (waiting > MOST_WAITING) return 'slow_link'
  return step.r - 1 < AGREEING_SHARE * (step.peers - 1) ? 'changes_agree' : null
}

/**
 * Whether a new run shortens its rollouts as peers join, by its preset's `shrink` factor. Peers of the first release cannot join a run that
 * has this setting, so it is used only if the user asks for adaptive sharing or expects several peers. Runs with rounds choose their own
 * rollout sizes.
 */
export function takesPresetShrink(request: CooperationRequest, { way }: Cooperation): boolean {
  if (request.share === 'adaptive' && way === 'rollouts') return true
  return request.expectedPeers > 1 && request.share !== 1 && settingsAgainstRounds(request) !== null
}

/**
 * The speed-up from adding one more equally fast peer to `peers` that share rollouts. Each peer spends the fraction `collecting` of its
 * time on its equal share of the steps. It spends the rest on updates, which do not get faster because every peer makes all of them.
 */
export function timesSooner(collecting: number, peers: number): number {
  return 1 / ((collecting * peers) / (peers + 1) + 1 - collecting)
}
