/** The attacks by name, and the wrappers that turn a simulated peer into an attacker. */

import { pieceOf, pieceStart } from '../../average/changes.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Network } from '../../ports/network.ts'
import { type Change, decodeChange, encodeChange } from '../../wire/change.ts'
import { alie } from './alie.ts'
import { type Attack, honestMoments, type Knowledge } from './attack.ts'
import { creep, creepInPieces, creepOnPolicy } from './creep.ts'
import { dissensus } from './dissensus.ts'
import { equivocation } from './equivocation.ts'
import { huge } from './huge.ts'
import { innerProduct } from './inner-product.ts'
import { nan } from './nan.ts'
import { signFlip } from './sign-flip.ts'
import { staleReplay } from './stale-replay.ts'
import { statistics } from './statistics.ts'
import { sybil } from './sybil.ts'
import { weightInflation } from './weight-inflation.ts'
import { wrongShape } from './wrong-shape.ts'

const KINDS: Readonly<Record<string, () => Attack>> = {
  nan,
  huge,
  'sign-flip': signFlip,
  alie,
  'inner-product': innerProduct,
  dissensus,
  'stale-replay': staleReplay,
  'wrong-shape': wrongShape,
  equivocation,
  'weight-inflation': weightInflation,
  sybil,
  creep,
  ...Object.fromEntries([3, 5, 10, 20].map((period) => [`creep-${period}`, () => creep(period)])),
  'creep-policy': creepOnPolicy,
  'creep-pieces': creepInPieces,
  statistics,
}

export const ATTACK_KINDS: readonly string[] = Object.keys(KINDS)

/** Creates an attacker of this kind, with its own state. Returns undefined for an unknown kind. */
export function attackOf(kind: string): Attack | undefined {
  return Object.hasOwn(KINDS, kind) ? KINDS[kind]!() : undefined
}

/**
 * Wraps an attacker's learner, so that its snapshots contain the false parameters. It ignores averaging steps, because their deltas are
 * computed from those false parameters.
 */
export function hostileLearner(learner: Learner, attack: Attack, knowledge: Knowledge): Learner {
  const { lie } = attack
  if (lie === undefined) return learner
  return withChanges(learner, {
    async snapshot() {
      const snapshot = await learner.snapshot()
      return { ...snapshot, parameters: lie(snapshot.parameters, knowledge) }
    },
    mix: async () => undefined,
  })
}

/** Wraps an attacker's network, so that the parameter frames and the parameter deltas ("changes") that it publishes are forged. */
export function hostileNetwork(network: Network, attack: Attack, knowledge: Knowledge): Network {
  const forged = (topic: string, bytes: Uint8Array): readonly Uint8Array[] => {
    if (!topic.endsWith('/changes')) return (topic.endsWith('/params') && attack.forge?.(bytes, knowledge)) || [bytes]
    const change = withLie(decodeChange(bytes), network.id, attack, knowledge)
    return attack.forgeChange?.(change) ?? [encodeChange(change)]
  }
  return withChanges(network, {
    async publish(topic, bytes) {
      let handed = 0
      for (const message of forged(topic, bytes)) handed = Math.max(handed, await network.publish(topic, message))
      return handed
    },
  })
}

function withLie(change: Change, sender: string, { lie, disguise }: Attack, knowledge: Knowledge): Change {
  if (lie === undefined) return change
  const blocks = knowledge.blocks()
  const { mean } = honestMoments(knowledge)
  const shown = lie(mean, knowledge)
  const pull = shown.map((value, i) => value - mean[i]!)
  const rounded = blocks.round(disguise?.(pull, blocks.add(new Float32Array(mean.length), change)) ?? pull, change)
  const piece = pieceOf(shown, pieceStart(sender, change.sequence, shown.length), change.piece.length)
  return { ...change, ...rounded, piece, critic: blocks.criticOf(shown) }
}

/** `object` with some of its properties replaced. */
function withChanges<T extends object>(object: T, changes: Partial<T>): T {
  return new Proxy(object, {
    get(target, name) {
      if (Object.hasOwn(changes, name)) return Reflect.get(changes, name)
      const member: unknown = Reflect.get(target, name, target)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
}
