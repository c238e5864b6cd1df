/** What a peer fixes at the start of a round of the gossip of changes, and what it notes while the round lasts. */

import { rootMeanSquare } from '../../../average/changes.ts'
import { pooled } from '../../../envs/wrappers/moments.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Normaliser } from '../../../ports/replica.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import { MAX_NORMALISER_SENDERS } from '../limits.ts'
import type { RuleContext } from '../rule.ts'
import { usualOf } from '../statistics.ts'
import type { Blocks } from './blocks.ts'
import type { Inbox, Round } from './inbox.ts'

/** This peer's state in one round, the time between two of its messages. */
export interface OwnRound extends Round {
  readonly inbox: Inbox
  /** The learner's counters and normaliser statistics at the round's start. */
  readonly start: Omit<TakenSnapshot, 'parameters'>
  /**
   * This peer's own counts of updates and environment steps at the round's start. `start.version` cannot serve as the update count, because
   * it also rises with the updates of faster peers.
   */
  readonly updates: number
  readonly steps: number
  /** The senders of this round, including those that the guard excluded. */
  readonly heard: Set<PeerId>
  /** The senders' normaliser statistics that the learner was given in this round. */
  readonly handed: Map<PeerId, readonly Normaliser[]>
  /** The root mean square of the parameters. */
  readonly magnitude: number
  /** The other peers' pooled normaliser statistics, without those that scale the critic's output. */
  readonly statistics: readonly Normaliser[]
  /** The median peer's normaliser statistics, by which those of guests are bounded. */
  readonly usual: readonly Normaliser[]
}

/** Begins a round from the learner's `snapshot`. `others` are the peers that this one averages with. */
export function beginRound(
  { learner, remotes, run, isGuest }: RuleContext,
  blocks: Blocks,
  inbox: Inbox,
  { parameters, ...start }: TakenSnapshot,
  others: readonly PeerId[],
): OwnRound {
  const { updates, steps } = learner.progress()
  const reported = remotes.normalisers(MAX_NORMALISER_SENDERS)
  const ofOthers = (index: number): Normaliser[] => reported.map((each) => each[index]!)
  return {
    inbox,
    start,
    updates,
    steps,
    magnitude: rootMeanSquare(parameters),
    peers: 1 + others.length,
    critic: { parameters: blocks.criticOf(parameters), normalisers: start.normalisers },
    statistics: run.normaliserSizes.map((size, i) => pooled(ofOthers(i), size)),
    usual: start.ownNormalisers.map((own, i) => usualOf(own, others.some(isGuest) ? ofOthers(i) : [])),
    heard: new Set(),
    taken: new Set(),
    handed: new Map(),
  }
}
