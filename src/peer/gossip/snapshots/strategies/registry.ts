/** The registry of averaging strategies, and the rule by which `auto` chooses one. */

import { codecNamed, payloadBytes } from '../../../../average/codecs.ts'
import { BROADCAST_PEERS } from '../../../../average/limits.ts'
import { GRAPH_RULE, graphNamed } from '../../../../average/partners/graph.ts'
import type { PeerId } from '../../../../ports/network.ts'
import type { MomentKind } from '../../../../ports/replica.ts'
import type { AveragingChoice } from '../../../../settings/averaging.ts'
import { addStrategyName, strategyNames } from '../../../../settings/strategy-names.ts'
import { peerIdBytes } from '../../../../util/addresses/peer-id.ts'
import { flag } from '../../../../util/advice.ts'
import { GrapevineError, usageError } from '../../../../util/errors.ts'
import { encodedFrameBytes } from '../../../../wire/frame.ts'
import type { RunManifest } from '../../../../wire/manifest.ts'
import { MAX_GOSSIP_FRAME_BYTES } from '../../limits.ts'
import { broadcast } from './broadcast.ts'
import { AUTO_GOSSIP_FRAME_BYTES } from './limits.ts'
import { pairwise } from './pairwise.ts'
import { pushSum } from './push-sum.ts'
import { server } from './server.ts'
import type { Strategy } from './strategy.ts'

/** Every peer learns alone: there are no rounds. */
const none: Strategy = { name: 'none', rules: ['all'], start: () => null }

const strategies = new Map<string, Strategy>([broadcast, pairwise, pushSum, server, none].map((strategy) => [strategy.name, strategy]))

/** Throws `unknown_strategy` (fault local, because the name is validated when a run is created or joined). */
export function strategyNamed(name: string): Strategy {
  const strategy = strategies.get(name)
  if (strategy !== undefined) return strategy
  const known = strategyNames().join(', ')
  throw new GrapevineError('unknown_strategy', 'local', `Strategy "${name}" is not known here; choose one of ${known}.`, { name })
}

/**
 * Registers a custom strategy in this process, so that settings and manifests can use `name` as their `strategy`. Every peer of such a run
 * must register it before joining. Throws `usage` (fault local) if the name is taken or is not a lower-case word, or if `strategy` is not a
 * valid strategy.
 */
export function registerStrategy(name: string, strategy: Omit<Strategy, 'name'>): void {
  if (typeof name !== 'string' || !/^[a-z][a-z0-9-]{0,31}$/.test(name)) {
    throw usageError(`"${name}" is no name for a strategy; choose a name in lower case.`)
  }
  if (strategies.has(name) || name === 'auto') throw usageError(`There is a strategy "${name}" already; choose another name.`)
  if (typeof strategy?.start !== 'function') throw usageError(`The strategy "${name}" needs a function start that begins its rounds.`)
  if (strategy.rules !== 'a peer' && !(Array.isArray(strategy.rules) && strategy.rules.length > 0)) {
    throw usageError(`The strategy "${name}" needs rules: the partner rules that it goes by, such as ['all'], or 'a peer'.`)
  }
  strategies.set(name, { ...strategy, name })
  addStrategyName(name)
}

/** Returns null if `strategy` supports `partner`. Otherwise it returns the valid choices, as text for an error message. */
export function partnerFault(strategy: Strategy, partner: string): string | null {
  // Such a strategy takes a server's peer id in place of a rule for choosing partners.
  if (strategy.rules === 'a peer') return peerIdBytes(partner) === null ? 'the id of a peer' : null
  const rule = graphNamed(partner) === null ? partner : GRAPH_RULE
  return strategy.rules.includes(rule) ? null : strategy.rules.join(', ')
}

/** The manifest fields that determine which peers average with which. */
export type AgreedPartners = Pick<RunManifest['averaging'], 'strategy' | 'partner' | 'stretch'>

/**
 * Chooses the strategy and partner rule for a new run with a model of this size, resolving `auto` and unset options. Throws `usage` (fault
 * local).
 */
export function resolveAveraging(
  chosen: Pick<AveragingChoice, 'strategy' | 'partner' | 'server' | 'codec' | 'robust' | 'expect'> & {
    /** With `gossip`, `auto` chooses `broadcast` for every model that gossipsub can carry. */
    readonly cooperation?: { readonly gossip?: true }
  },
  model: {
    readonly parameterCount: number
    readonly slices: readonly number[]
    readonly moments: readonly MomentKind[]
    readonly normaliserSizes?: readonly number[]
  },
  self: PeerId,
): AgreedPartners {
  const codec = codecNamed(chosen.codec, { run: '', slices: model.slices, moments: model.moments })
  const bytes = encodedFrameBytes(payloadBytes(codec, model.parameterCount))
  // `expect` is the number of peers that the run's creator expects.
  const many = (chosen.expect ?? 0) > BROADCAST_PEERS
  const fitsGossip = encodedFrameBytes(payloadBytes(codec, model.parameterCount), model.normaliserSizes) <= MAX_GOSSIP_FRAME_BYTES
  const broadcasts = fitsGossip && (chosen.cooperation?.gossip || (bytes <= AUTO_GOSSIP_FRAME_BYTES && !many))
  const name = chosen.strategy !== 'auto' ? chosen.strategy : broadcasts ? 'broadcast' : 'pairwise'
  const strategy = strategyNamed(name)
  if (name === 'push-sum' && codec.shareOf(model.parameterCount) < 1) {
    throw usageError(
      `${flag('strategy', 'push-sum')} sends whole replicas, and ${flag('codec', chosen.codec)} sends a part; choose f32, f16 or int8.`,
    )
  }
  if (['pairwise', 'push-sum', 'server'].includes(name) && (chosen.robust === 'median' || chosen.robust === 'trimmed')) {
    throw usageError(
      `${flag('robust', chosen.robust)} compares several neighbours at a time and ${name} has one; choose clip, or ${flag('strategy', 'broadcast')}.`,
    )
  }
  if (model.moments.length > 0 && (chosen.robust === 'median' || chosen.robust === 'trimmed')) {
    throw usageError(
      `${flag('moments', 'averaged')} gives moments the weight of their parameters, which ${flag('robust', chosen.robust)} has not; choose clip or none.`,
    )
  }
  if (name === 'broadcast' && bytes > MAX_GOSSIP_FRAME_BYTES) {
    throw usageError(
      `${flag('strategy', 'broadcast')} carries snapshots of at most ${MAX_GOSSIP_FRAME_BYTES} bytes and one of this model has ${bytes}; choose pairwise${chosen.codec === 'f32' ? `, or ${flag('codec', 'f16')}` : ''}.`,
    )
  }
  if (strategy.rules !== 'a peer' && chosen.server !== null)
    throw usageError(`${flag('server')} goes with ${flag('strategy', 'server')} only; leave it out.`)
  // The first of `rules` is the default. `groups` (small partner sets that change regularly) suits large swarms.
  const usual = many && strategy.rules.includes('groups') ? 'groups' : strategy.rules[0]!
  const partner = strategy.rules === 'a peer' ? (chosen.server ?? self) : (chosen.partner ?? usual)
  if (strategy.rules === 'a peer' && chosen.partner !== null)
    throw usageError(`${flag('strategy', 'server')} has one partner for all; name it with ${flag('server')}.`)
  const fault = partner === self ? null : partnerFault(strategy, partner)
  // Rounds get longer once the swarm has more than `stretch` peers.
  const stretch = name === 'broadcast' && chosen.expect !== undefined ? { stretch: BROADCAST_PEERS } : {}
  if (fault === null) return { strategy: name, partner, ...stretch }
  throw usageError(`${flag('partner', partner)} does not go with ${flag('strategy', name)}; choose one of ${fault}.`)
}
