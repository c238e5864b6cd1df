/**
 * Builds the status texts and warnings that tell the user how peers cooperate, and why. choose.ts makes the decisions.
 *
 * A `Cooperation` has the chosen `way`, its `reason`, and the reason against each `rejected` way. The way `rollouts` shares all
 * transitions, and `samples` only some. `changed` names the averaging settings that differ from their defaults, and `times` has the
 * measured timings. `flag` and `assignment` spell a setting as the user would write it.
 */

import { findAlgorithm } from '../learn/algorithms/registry.ts'
import type { PeerEvent, PeerStatus } from '../observe/events.ts'
import { assignment, flag } from '../util/advice.ts'
import { listed } from '../util/listed.ts'
import { timesSooner } from './choose.ts'
import { LEAST_GAIN } from './limits.ts'
import type { Cooperation, Reason } from './types.ts'

const ORDINALS = ['a second', 'a third', 'a fourth', 'a fifth', 'a sixth', 'a seventh', 'an eighth']

function reasonText(reason: Reason, { times, changed = [] }: Partial<Cooperation> = {}, algorithm = ''): string {
  const step = times && `a step takes ${Number(times.stepMs.toPrecision(2))} ms`
  const texts: Record<Reason, string> = {
    asked: 'the settings ask for it',
    gossip: `the settings ask for it (${flag('cooperation', 'gossip')})`,
    manifest: 'the run was created that way',
    slow_steps: 'environments take most of the time',
    driven: "agents' steps may take most of the time",
    no_averaging: `every peer learns alone (${flag('strategy', 'none')})`,
    turned_off: `that is turned off (${flag('share-experience', 'none')})`,
    custom_averaging: `the run has its own averaging settings (${listed(changed)})`,
    algorithm: `that is the default for ${algorithm}`,
    training_loop: 'your training loop makes the updates',
    custom_model: 'the update time of a custom model is not known',
    recurrent: 'the network is recurrent',
    deterministic: 'a deterministic run is not timed',
    many_peers: 'there are too many peers for closer cooperation',
    not_timed: 'the time of a step is not known',
    fast_steps: step ? `${step} only (${flag('share-experience', 'adaptive')} tries it anyway)` : 'steps take only microseconds',
    slow_updates: `${step ? `${step}, and ` : ''}updates take most of the time`,
    large_observations: 'observations are too large to send',
    bandwidth: `observations would take ${Math.ceil((8 * (times?.bytesPerSecond ?? 0)) / 1e6)} Mbit/s to each other peer`,
    short_iterations: 'iterations are too short for a group',
    rising_rate: 'the learning rate rises with their number, and iterations are too short for a group',
    changes_agree: "the peers' changes are nearly the same",
    untrusted: 'only trusted peers share gradients or transitions, and no other peer has mutual trust with this one',
    late_rollouts: "too few of the other peers' transitions arrive in time",
    observing: 'this peer only observes',
    none_ready: 'no other peer can average gradients with this one yet',
    no_gradients: `${algorithm} cannot average gradients in a group`,
    group_off: `gradient averaging is turned off (${assignment('averageGradients', false)})`,
    own_pace: 'your program steps the agents at its own pace',
    large_model: 'the model is too large for a group',
    no_streams: 'its network cannot carry the messages of a group',
    fast_link: 'the link is fast beside an iteration',
    slow_exchange: 'gradients would take too long to travel for iterations this short',
    large_rollout: "a rollout of all peers' environments would be too large for a run this short",
    slows_group: 'this peer would slow the others down',
  }
  const suggestsSearch = reason === 'changes_agree' && findAlgorithm(algorithm)?.search !== undefined
  return `${texts[reason]}${suggestsSearch ? `; ${flag('search')} would use the machines better` : ''}`
}

const RULE_NAMES = { changes: 'the gossip of changes (each peer sends what it has learned)', snapshots: 'snapshots' }

type Described = Pick<PeerStatus, 'algorithm' | 'steps' | 'group' | 'rule'>

/** Names what the peers of a run exchange, without the reasons. */
export function averagingText(run: Cooperation, rule: keyof typeof RULE_NAMES, strategy: string): string {
  const averages = strategy === 'none' ? 'none' : `${RULE_NAMES[rule]}${rule === 'snapshots' ? ` (${strategy})` : ''}`
  const closer = run.way === 'gradients' ? 'form a group where that is sooner' : run.way !== 'averaging' && 'also share experience'
  return `${averages}${closer && run.way !== 'search' ? `; trusted peers ${closer}` : ''}${lossText(run)}`
}

/** Describes how the peers of a run cooperate, and why. `now` is what this peer is doing at the moment. */
export function cooperationText(run: Cooperation, status: Described, now = run): string {
  return wayText(run, status, now) + lossText(run)
}

/** A clause that names the user's settings which force whole snapshots instead of parameter deltas. Empty if there is nothing to report. */
function lossText({ givesUp }: Cooperation): string {
  // `--preset swarm` is tuned for averaging whole snapshots, so it needs no such notice.
  if (givesUp === undefined || givesUp.includes('preset')) return ''
  return `; with the given ${listed(givesUp)}, peers send whole snapshots instead of changes, which usually gains far less from each further peer`
}

function wayText(run: Cooperation, status: Described, now: Cooperation): string {
  const { algorithm, steps, group, rule } = status
  const byChanges = rule === 'changes' ? ` by ${RULE_NAMES.changes}` : ''
  const why = reasonText(now.reason, now, algorithm)
  const unshared = run.rejected?.rollouts && `; they share no transitions, because ${reasonText(run.rejected.rollouts, run, algorithm)}`
  switch (run.way) {
    case 'search':
      return `each member learns with its own values, and one that falls behind copies a better one (${flag('search')})`
    case 'samples':
      return `trusted peers share a sample of their experience (${flag('share-experience', run.experience?.share)})`
    case 'rollouts':
      if (now.way !== run.way) return `this peer uses its own transitions and averages: ${why}`
      if (run.reason === 'asked') return `trusted peers share transitions (${flag('share-experience', 'all')})`
      // The forecast is shown only before the first step. After that, the peer reports one from its own measurements.
      return `trusted peers share transitions, because ${why}${run.times && steps === 0 ? `; ${forecastText(run.times.collecting, 1)}` : ''}`
    case 'gradients': {
      if (group) return groupText(group)
      const does = `trusted peers average gradients where their link is fast, and otherwise parameters${byChanges}`
      if (now.way === run.way) return `${does}, because ${why}`
      if (now.reason === 'none_ready' || now.reason === 'observing') return `${does} (${why})`
      return `this peer averages parameters${byChanges}, and no gradients, because ${why}`
    }
    case 'averaging': {
      if (run.reason === 'no_averaging') return why
      if (run.reason === 'gossip') return gossipText(run, why, byChanges)
      const averages = `peers average${rule === 'snapshots' ? ` ${RULE_NAMES.snapshots}` : byChanges}: ${why}${run.times && run.rejected?.rollouts !== 'algorithm' ? unshared : ''}`
      // The updates from a replay buffer cannot be divided among peers.
      if (findAlgorithm(algorithm)?.sharing?.sampled !== 'replay') return averages
      if (run.rejected?.rollouts !== 'slow_updates') return `a swarm brings little where updates take the time; ${averages}`
      return `a swarm brings little, because ${reasonText('slow_updates', run)}; peers average: ${why}`
    }
  }
}

function gossipText({ direct }: Cooperation, why: string, byChanges: string): string {
  const how = direct ? `over direct connections (${direct.strategy})` : 'over gossipsub'
  return `every peer trains on its own and averages parameters${byChanges || ` ${how}`}, because ${why}${direct?.isTooLarge ? '; the model is too large for gossipsub' : ''}`
}

const SPEEDUP_LIMITS = {
  members: 'their number',
  slower_members: 'the slower members',
  slower_together: 'each working slower than alone (shared cores, or smaller batches)',
  waiting: 'waiting for the link and for each other',
}

function groupText({ peers, share, times, speedup }: NonNullable<PeerStatus['group']>): string {
  const percent = (part: number) => `${Math.round(100 * part)} %`
  const spent =
    times &&
    `, and spends ${percent(times.collecting)} of its time collecting, ${percent(times.updating)} updating and ${percent(times.waiting)} waiting`
  const gain = speedup && `; their gain is limited by ${SPEEDUP_LIMITS[speedup.limit]}`
  return `${peers} trusted peers average every gradient; this peer makes ${percent(share)} of the steps${spent ?? ''}${gain ?? ''}`
}

export function staysOutWarning(reason: Reason): PeerEvent {
  const message = `This peer stays out of the group that averages gradients, because ${reasonText(reason)}. It averages parameters with its members, and joins when that pays.`
  return { event: 'warning', code: 'stays_out', message }
}

/**
 * Describes the gain from one more peer, if `peers` share transitions and spend the fraction `collecting` of their time stepping
 * environments.
 */
export function forecastText(collecting: number, peers: number): string {
  return oneMoreText(timesSooner(collecting, peers), peers, collecting < 0.5 ? reasonText('slow_updates') : undefined)
}

/** Describes the speed-up `times` from adding one machine to `peers`. If the speed-up is small, `why` is given as the reason. */
export function oneMoreText(times: number, peers: number, why = 'there are many already'): string {
  const machine = `${ORDINALS[peers - 1] ?? 'another'} machine`
  return times >= LEAST_GAIN ? `${machine}: about ${times.toFixed(1)} times sooner` : `${machine} would help little: ${why}`
}

/** Explains what another machine would bring to a peer that currently uses only its own transitions. */
export function aloneForecastText(reason: Reason): string {
  if (reason === 'untrusted') return 'another machine would only be averaged with, unless it and this peer trust each other'
  return `another machine would only be averaged with: ${reasonText(reason)}`
}

export function aloneWarning(reason: Reason): PeerEvent {
  const why =
    reason === 'untrusted'
      ? `only trusted peers share transitions, and it has no invite token with the run's secret; join with the token that grapevine invite prints on a trusted peer. In a run that has no secret, if you trust its peers, add ${flag('trust', true)}`
      : `${reasonText(reason)}; it shares transitions again when that pays`
  return { event: 'warning', code: 'collects_alone', message: `This peer uses only its own transitions and averages, because ${why}.` }
}
