/**
 * Pure functions that choose how peers cooperate (the run's "way"). A new run gets the way that its settings ask for. Otherwise it gets the
 * first suitable one of: sharing transitions between replay buffers (`rollouts`), a synchronous group that averages gradients, and
 * parameter averaging. A running peer keeps its run's way, or falls back to parameter averaging, which every peer can do. The functions
 * with "against" in their name return what rules an option out.
 *
 * In a request, `share` is `--share-experience`, `outer: 'rounds'` asks for a group, and `changed` names the averaging settings that differ
 * from their defaults. `algorithm` is null for a custom training loop.
 */

import { BROADCAST_PEERS } from '../average/limits.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { sharesReplay } from '../learn/sharing-support.ts'
import { MAX_GROUP_PEERS } from '../wire/group/messages.ts'
import { MAX_EXPERIENCE_BYTES } from '../wire/limits.ts'
import { exchangeMs, type GroupFacts, gossipMs, groupMs } from './group-time.ts'
import {
  GROUP,
  LEAST_GAIN,
  LEAST_GROUP_WORK,
  LEAST_TIMES_SOONER,
  LEAST_UNASKED_STEP_MS,
  MAX_SHARED_BYTES_PER_SECOND,
  TIMING_NOISE,
} from './limits.ts'
import { algorithmAgainstGroup } from './manifest.ts'
import type { Cooperation, CooperationRequest, Facts, Reason, WayName } from './types.ts'

/** `run` is either the settings of a new run, or the way that was chosen for an existing run. */
export function chooseCooperation(run: CooperationRequest | Cooperation, facts: Facts): Cooperation {
  if (!('way' in run)) return { ...forNewRun(run, facts), times: facts.times, changed: run.changed }
  const reason = AGAINST_NOW[run.way]?.(facts) ?? null
  if (reason !== null) return { way: 'averaging', reason, rejected: { [run.way]: reason } }
  return facts.gradients === 'member' ? { way: 'gradients', reason: 'fast_link' } : run
}

/** Why this peer should not be in the gradient-averaging group, or null if it should. */
export function againstGroup(group: GroupFacts): Reason | null {
  // Iteration times: each member's alone (`ownMs`, `othersMs`), the group's if this peer is in it (`measuredMs`), and this peer's before it
  // joined (`beforeMs`). `cost` is the factor by which the group's larger minibatches raise the steps needed.
  const { ownMs, othersMs, measuredMs, beforeMs = ownMs, cost = 1, rolloutCost = 1 } = group
  const all = [ownMs, ...othersMs]
  const { mostOfGossip, mostExchanging, leastGain } = measuredMs === undefined ? GROUP.joining : GROUP.staying
  const togetherMs = groupMs(all, group)
  const aloneMs = Math.min(ownMs, TIMING_NOISE * beforeMs)
  const expectedMs = cost * (measuredMs ?? togetherMs)
  // `gossips` is true if the alternative to the group is to gossip parameter deltas.
  const pays = group.gossips ? expectedMs <= mostOfGossip * gossipMs(all, group) : exchangeMs(all, group) / togetherMs <= mostExchanging
  if (!pays || expectedMs > aloneMs) return 'slow_exchange'
  if (group.gossips && rolloutCost * expectedMs > mostOfGossip * gossipMs(all, group)) return 'large_rollout'
  return groupMs(othersMs, group) < leastGain * togetherMs ? 'slows_group' : null
}

function forNewRun(request: CooperationRequest, { times, periodWork }: Facts): Cooperation {
  const { search, share, outer, averages, environment } = request
  if (search) return { way: 'search', reason: 'asked' }
  if (request.gossip) return { way: 'averaging', reason: 'gossip' }
  if (typeof share === 'number') return { way: sharesAll(share) ? 'rollouts' : 'samples', reason: 'asked', experience: { share } }
  // An environment that the user's program steps cannot be timed in advance, so such a run starts with shared replay.
  const isProgram = environment === 'program'
  const rollouts = settingsAgainstReplay(request) ?? (isProgram ? null : timesAgainstReplay(request, times))
  if (rollouts === null) return { way: 'rollouts', reason: isProgram ? 'driven' : 'slow_steps', experience: { share: 1, auto: true } }
  const gradients = settingsAgainstGroup(request, periodWork)
  if (gradients === null) return { way: 'gradients', reason: outer === 'rounds' ? 'asked' : 'algorithm' }
  return { way: 'averaging', reason: averages ? gradients : 'no_averaging', rejected: { rollouts, gradients } }
}

function settingsAgainstReplay(request: CooperationRequest): Reason | null {
  const { share, algorithm, network, changed } = request
  if (algorithm === null || !sharesReplay(algorithm)) return 'algorithm'
  if (share === 'none') return 'turned_off'
  // `network` is set only for a recurrent or custom model.
  if (network !== undefined) return network
  if (share === 'adaptive') return null
  if (!request.sharesByDefault) return 'algorithm'
  if (request.environment === 'fast') return 'fast_steps'
  if (changed.includes('strategy') || changed.includes('period')) return 'custom_averaging'
  if (request.expectedPeers > BROADCAST_PEERS) return 'many_peers'
  return request.deterministic ? 'deterministic' : null
}

function timesAgainstReplay(request: CooperationRequest, times: Facts['times']): Reason | null {
  if (times == null) return 'not_timed'
  if (timesSooner(times.collecting, 1) < LEAST_TIMES_SOONER) return 'slow_updates'
  if (request.share === 'auto' && times.stepMs < LEAST_UNASKED_STEP_MS) return 'fast_steps'
  if (times.partBytes > MAX_EXPERIENCE_BYTES) return 'large_observations'
  return times.link !== undefined && times.bytesPerSecond > MAX_SHARED_BYTES_PER_SECOND[times.link] ? 'bandwidth' : null
}

function settingsAgainstGroup(
  { outer, algorithm, changed, expectedPeers, environment }: CooperationRequest,
  periodWork = LEAST_GROUP_WORK,
): Reason | null {
  const unable = algorithmAgainstGroup(algorithm)
  if (unable !== null || outer === 'rounds') return unable
  // A group would change the number of environments and wait for their steps, and the user's program decides both.
  if (environment === 'program') return 'own_pace'
  // If the step time is unknown, an iteration may turn out long enough for gradient averaging. The peers measure that while they run.
  // `periodWork` is samples times epochs times parameters, or 0 if the run raises its learning rate with the number of peers.
  if (periodWork < LEAST_GROUP_WORK && environment === 'fast') return periodWork === 0 ? 'rising_rate' : 'short_iterations'
  if (changed.length > 0) return 'custom_averaging'
  return expectedPeers > MAX_GROUP_PEERS ? 'many_peers' : null
}

/** For each way, the reason why this peer cannot use it right now, or null if it can. */
const AGAINST_NOW: Readonly<Partial<Record<WayName, (facts: Facts) => Reason | null>>> = {
  gradients: ({ gradients = 'member' }) => (gradients === 'member' ? null : gradients),
  rollouts({ trustedPeers, backoff = null, window }) {
    if (trustedPeers === 0) return 'untrusted'
    // `window` has the latest measurements of sharing. `backoff` is the reason why this peer has stopped sharing for a while.
    if (window === undefined) return backoff
    const { ownSteps, othersSteps, collecting } = window
    // The time that this peer would have needed to collect all the steps alone, as a multiple of the window's length.
    const alone = (collecting * (ownSteps + othersSteps)) / Math.max(1, ownSteps)
    const gain = alone + 1 - collecting
    if (gain >= LEAST_GAIN) return null
    return timesSooner(alone / gain, 1) >= LEAST_TIMES_SOONER ? 'late_rollouts' : 'slow_updates'
  },
}

/**
 * Whether a new run shortens its rollouts as peers join, by its preset's `shrink` factor. Shorter rollouts can do harm, for example where
 * rewards are sparse, so the user must have said that several peers are expected. A group chooses its own rollout sizes.
 */
export function takesPresetShrink(request: CooperationRequest): boolean {
  return request.expectedPeers > 1 && settingsAgainstGroup(request) !== null
}

/**
 * The names of the user's settings that force a new run to average whole snapshots instead of gossiping parameter deltas ("changes").
 * Choosing `broadcast` to `all` is not among them, because deltas are broadcast to all peers anyway.
 */
export function againstChanges({ changed, outer }: CooperationRequest, strategy: string, partner: string): readonly string[] {
  const isBroadcast = strategy === 'broadcast' && partner === 'all'
  const allowed = [...(isBroadcast ? ['strategy', 'partner'] : []), ...(outer === 'nesterov' ? [] : ['outer'])]
  return changed.filter((name) => !allowed.includes(name))
}

/** Whether the trusted peers of a new run may form a gradient-averaging group. */
export function allowsGroups({ outer, algorithm }: CooperationRequest, { way }: Cooperation): boolean {
  return way === 'gradients' || (outer === 'rounds' && algorithm !== null)
}

/** Whether a new run of a custom training loop may switch to the gossip of changes. It may unless the user has chosen how to average. */
export function allowsSwitch({ outer, algorithm, changed, gossip }: CooperationRequest): boolean {
  return algorithm === null && changed.every((name) => name === 'outer' && (outer === 'rounds' || (gossip && outer === 'none')))
}

/**
 * The speed-up from adding one more equally fast peer to `peers` with shared replay. Each peer spends the fraction `collecting` of its
 * time on its equal share of the steps. It spends the rest on updates, which do not get faster because every peer makes all of them.
 */
export function timesSooner(collecting: number, peers: number): number {
  return 1 / ((collecting * peers) / (peers + 1) + 1 - collecting)
}
