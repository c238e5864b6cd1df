/**
 * Partner rules choose the peer that this peer proposes to average with in round `epoch`, or null for no partner in that round. They are
 * pure functions of the view: the sorted list of known peers, including this one. With every rule except `random`, peers that have the same
 * view and epoch compute the same pairs. [`exponential`: one-peer exponential graphs, arXiv 2110.13363]
 */
import type { PeerId } from '../ports/network.ts'
import type { Random } from '../ports/random.ts'
import { seededRandom } from '../util/random.ts'
import { FAR_SHIFT } from './limits.ts'
import { graphNamed, matchedAlong, type RoundView } from './partners/graph.ts'
import type { Graph } from './partners/graph-text.ts'
import { groupPartner } from './partners/groups.ts'

/** The partner rules for pairwise averaging. */
export const PAIR_RULES = ['random', 'matching', 'exponential', 'ring', 'groups'] as const

/** All partner rules. `all` is for the `broadcast` strategy, and averages with every peer. */
export const PARTNER_RULES: readonly string[] = ['all', ...PAIR_RULES]

export type PairRule = (typeof PAIR_RULES)[number] | Graph

/** The pairwise rule with this name. Any other name, such as `all` or a peer id, gives `random`. */
export function pairRuleNamed(name: string): PairRule {
  return graphNamed(name) ?? PAIR_RULES.find((rule) => rule === name) ?? 'random'
}

interface PartnerContext extends RoundView {
  readonly random: Random
}

export function partnerBy(rule: PairRule, context: PartnerContext): PeerId | null {
  if (typeof rule === 'object') {
    // The rule is a graph over the first `rule.peers` peers of the view.
    const isNamed = context.view.indexOf(context.self) < rule.peers
    return isNamed ? matchedAlong(rule, context) : randomPartner(context.view, context.self, context.random)
  }
  switch (rule) {
    case 'random':
      return randomPartner(context.view, context.self, context.random)
    case 'matching':
      return matchedPartner(context)
    case 'exponential':
      return exponentialPartner(context)
    case 'ring':
      return ringPartner(context)
    case 'groups':
      return groupPartner(context) ?? randomPartner(context.view, context.self, context.random)
  }
}

/** Whether the partner that `rule` gives this peer also gets this peer as its partner, assuming that both have the same view and epoch. */
export function isMutual(rule: PairRule, context: PartnerContext): boolean {
  const { view, self } = context
  if (rule === 'random') return false
  if (rule === 'groups') return groupPartner(context) !== null
  if (typeof rule === 'object') return view.indexOf(self) < rule.peers
  return rule !== 'exponential' || view.indexOf(self) < 1 << (31 - Math.clz32(view.length))
}

/** A peer other than `self`, drawn uniformly from the view. */
export function randomPartner(view: readonly PeerId[], self: PeerId, random: Random): PeerId | null {
  const others = view.filter((id) => id !== self)
  return others[Math.floor(random.uniform() * others.length)] ?? null
}

/**
 * Pseudo-random pairs that depend only on the run id, epoch and view, so that all peers compute the same ones. With an odd number of peers,
 * one is left unpaired.
 */
export function matching(view: readonly PeerId[], run: string, epoch: number): readonly (readonly [PeerId, PeerId])[] {
  const shuffled = [...view]
  const random = seededRandom('matching', run, epoch)
  for (let i = shuffled.length - 1; i > 0; i--) {
    const j = random.below(i + 1)
    const swapped = shuffled[i]!
    shuffled[i] = shuffled[j]!
    shuffled[j] = swapped
  }
  return Array.from({ length: shuffled.length >>> 1 }, (_, i) => [shuffled[2 * i]!, shuffled[2 * i + 1]!])
}

function matchedPartner({ view, run, epoch, self }: PartnerContext): PeerId | null {
  const pair = matching(view, run, epoch).find((candidates) => candidates.includes(self))
  if (pair === undefined) return null
  return pair[0] === self ? pair[1] : pair[0]
}

/**
 * The partner has the rank `rank XOR 2^(epoch mod k)`, where 2^k is the largest power of two that does not exceed the number of peers. A
 * peer of rank 2^k or higher picks a random partner.
 */
function exponentialPartner({ view, self, epoch, random }: PartnerContext): PeerId | null {
  const rank = view.indexOf(self)
  const k = 31 - Math.clz32(view.length)
  if (k === 0 || rank < 0) return null
  if (rank >= 1 << k) return randomPartner(view, self, random)
  return view[rank ^ (1 << (epoch % k))]!
}

/** Alternates between the even and the odd edges of the ring. With an odd number of peers, one is left unpaired. */
function ringPartner({ view, self, epoch }: PartnerContext): PeerId | null {
  const n = view.length
  const rank = view.indexOf(self)
  if (n < 2 || rank < 0) return null
  // Edge e joins ranks e and e + 1. In odd rounds, the pairing starts one rank later.
  const place = (rank - (epoch % 2) + n) % n
  if (n % 2 === 1 && place === n - 1) return null
  return view[(rank + (place % 2 === 0 ? 1 : n - 1)) % n]!
}

/** This peer's two neighbours on the ring, or one if there are only two peers. `broadcast` with the rule `ring` averages with these. */
export function ringNeighbours(view: readonly PeerId[], self: PeerId): readonly PeerId[] {
  const n = view.length
  const rank = view.indexOf(self)
  if (n < 2 || rank < 0) return []
  return [...new Set([view[(rank + n - 1) % n]!, view[(rank + 1) % n]!])]
}

/**
 * Keeps the peers' round numbers aligned. A peer's epoch is its own round count plus its shift. In each round the shift moves by at most 1
 * towards the median of `others`, and stays if there are none. Each entry of `others` is another peer's epoch minus this peer's round
 * count, both taken when that peer's message arrived. If this peer is `arriving` (it has just joined), it jumps straight to a distant
 * median. Otherwise it would need as many rounds as the swarm has already run before it found its partners.
 */
export function nextShift(shift: number, others: readonly number[], arriving = false): number {
  if (others.length === 0) return shift
  const sorted = Float64Array.from(others).sort()
  const away = sorted[sorted.length >>> 1]! - shift
  return arriving && Math.abs(away) > FAR_SHIFT ? shift + away : shift + Math.sign(away)
}
