/** The reasons of mode.ts and the gain of worth.ts, in words. Nothing is decided here. */

import type { PeerEvent } from '../../observe/events.ts'
import { flag } from '../../util/advice.ts'
import { MAX_ROUND_PEERS } from '../../wire/rounds/limits.ts'
import { LEAST_GAIN } from './limits.ts'
import type { PeerReason, RoundsReason, RoundsStanding, RunReason, SharingMode } from './mode.ts'
import { timesSooner } from './worth.ts'

const ORDINALS = ['a second', 'a third', 'a fourth', 'a fifth', 'a sixth', 'a seventh', 'an eighth']

const PEER_REASONS: Readonly<Record<PeerReason, string>> = {
  untrusted: 'only trusted peers share rollouts, and no other peer has mutual trust with this one',
  slow_updates: 'updates take most of the time',
  late_rollouts: "too few of the other peers' rollouts arrive in time",
}

const ROUNDS_REASONS: Readonly<Record<RoundsReason, string>> = {
  changes_agree: "the peers' changes are nearly the same, so a longer common step would gain nothing",
  slow_link: "the other peers' changes take too long to arrive for iterations this short",
  slow_peer: 'it is too slow to finish an iteration with the other peers',
  unheard: "no other peer's changes arrive",
  no_iterations: 'a common step needs a training loop that calls updated() once after each rollout, with its steps',
  many_peers: `a round with a common start has at most ${MAX_ROUND_PEERS} peers`,
}

const SEARCH_HINT = `; ${flag('search')} would use the machines better`

const STEPPING = 'take one common step after each iteration'

/** Of a tab or an observer in a run with rounds with a common start. */
export const OUTSIDE_ROUNDS_TEXT = `trusted daemons ${STEPPING}; this peer takes no part in that`

const POOLING = 'trusted peers share rollouts, because environments take most of the time'

/** What one more peer would gain, where `peers` pool their rollouts and spend the share `collecting` of their time in environments. */
export function forecastText(collecting: number, peers: number): string {
  const times = timesSooner(collecting, peers)
  const machine = `${ORDINALS[peers - 1] ?? 'another'} machine`
  if (times >= LEAST_GAIN) return `${machine}: about ${times.toFixed(1)} times sooner`
  return `${machine} would help little: ${collecting < 0.5 ? PEER_REASONS.slow_updates : 'there are many already'}`
}

/** The same for a peer that uses only its own rollouts. */
export function aloneForecastText(reason: PeerReason): string {
  if (reason === 'untrusted') return 'another machine would only be averaged with, unless it and this peer trust each other'
  return `another machine would only be averaged with: ${PEER_REASONS[reason]}`
}

export function aloneWarning(reason: PeerReason): PeerEvent {
  const why =
    reason === 'untrusted'
      ? `only trusted peers share rollouts, and it has no invite token with the run's secret; join with the token that grapevine invite prints on a trusted peer. In a run that has no secret, if you trust its peers, add ${flag('trust', true)}`
      : `${PEER_REASONS[reason]}; it shares rollouts again when that pays`
  return { event: 'warning', code: 'collects_alone', message: `This peer uses only its own rollouts and averages, because ${why}.` }
}

/** What `auto` came to for a new run, and why; undefined where there was nothing to decide. */
export function choiceText(mode: SharingMode): string | undefined {
  if (mode.kind === 'sampled' || mode.reason === undefined) return undefined
  if (mode.reason.code === 'slow_steps') return `${POOLING}; ${forecastText(mode.reason.collecting, 1)}`
  if (mode.reason.code === 'driven') return "trusted peers share rollouts while their agents' steps take most of the time"
  return `peers average and do not share rollouts: ${runReasonText(mode.reason)}`
}

/** What a peer and its trusted peers do at present, and why. `against`: why it uses only its own rollouts in a run that pools them. */
export function cooperationText(mode: SharingMode, against: PeerReason | null): string {
  if (against !== null) return `this peer uses its own rollouts and averages: ${PEER_REASONS[against]}`
  if (mode.kind === 'sampled') return `trusted peers share a sample of their experience (${flag('share-experience', mode.share)})`
  if (mode.kind === 'none') return choiceText(mode) ?? 'peers average: the run was created without shared rollouts'
  return mode.when === 'auto' ? POOLING : `trusted peers share rollouts (${flag('share-experience', 'all')})`
}

/** The same in a run with rounds with a common start. `canSearch`: its algorithm has a search space. */
export function roundsText(standing: RoundsStanding, canSearch: boolean): string {
  if (standing.kind === 'ready') return `trusted peers learn from their own rollouts and ${STEPPING}; no other is ready for that yet`
  if (standing.kind === 'averages') {
    const measured = standing.reason === 'changes_agree' ? ` (r = ${standing.r?.toFixed(1)})` : ''
    return `this peer averages for now: ${ROUNDS_REASONS[standing.reason]}${measured}${canSearch && measured !== '' ? SEARCH_HINT : ''}`
  }
  const { peers, r, factor, waiting } = standing
  const changes = r - 1 > (peers - 1) / 2 ? 'mostly differ' : 'mostly agree'
  return `${peers} trusted peers ${STEPPING}, ${factor.toFixed(1)} times their mean change; their changes ${changes} (r = ${r.toFixed(1)} of ${peers}), and this peer waits ${Math.round(100 * waiting)} % of its time`
}

/** The same where an algorithm's peers are known to learn alike. */
export function agreeingText(algorithm: string, canSearch: boolean): string {
  return `peers average: with ${algorithm} their changes mostly agree, so a longer common step would gain nothing${canSearch ? SEARCH_HINT : ''}`
}

function runReasonText(reason: RunReason): string {
  switch (reason.code) {
    case 'custom_model':
      return 'the update time of a custom model is not known'
    case 'recurrent':
      return 'rollouts of a recurrent network cannot be shared'
    case 'algorithm':
      return `${reason.algorithm} does not support it`
    case 'not_timed':
      return 'the time of a step is not known'
    case 'slow_updates':
      return `${stepText(reason.stepMs)}, and ${PEER_REASONS.slow_updates}`
    case 'fast_steps':
      return `${stepText(reason.stepMs)} only (${flag('share-experience', 'auto')} tries it anyway)`
    case 'large_observations':
      return 'observations are too large to send'
    case 'bandwidth':
      return `observations would take ${Math.ceil((8 * reason.bytesPerSecond) / 1e6)} Mbit/s to each other peer`
  }
}

function stepText(stepMs: number): string {
  return `a step takes ${Number(stepMs.toPrecision(2))} ms`
}
