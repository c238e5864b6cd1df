/**
 * Handles the partner's frame (its encoded weights) in a pairwise exchange: fetches it, validates it, computes the difference, and applies
 * half of that.
 */

import { scalePass } from '../../../../average/threaded-passes.ts'
import type { PeerId } from '../../../../ports/network.ts'
import type { Moments } from '../../../../ports/replica.ts'
import { giveBack } from '../../../../util/memory.ts'
import type { ExchangeId } from '../../../../wire/exchange.ts'
import type { Mixed } from '../../rule.ts'
import { weighted } from '../mixing.ts'
import type { OwnFrame } from '../own-frames.ts'
import type { StrategyContext } from '../strategies/strategy.ts'
import { pullFrame } from './asking.ts'

/** The partner's validated snapshot, as its difference from ours. */
export interface Theirs {
  /** A number that rises each time the partner restarts. */
  readonly incarnation: number
  /** (theirs - mine) / 2 */
  readonly half: Float32Array
  /** The norm of the whole difference, theirs - mine. */
  readonly norm: number
  /** The clip factor in [0, 1] by which this peer wants to scale the difference. */
  readonly factor: number
  readonly moments: Moments | null
  /** The partner's normaliser statistics, and the figures that are reported for this averaging step. */
  readonly mixed: Mixed
}

/** The frame that the partner offers. */
export interface Offered {
  /** The first range of the frame. */
  readonly head: Uint8Array
  readonly frameBytes: number
  /** The round number. If the codec sends only some coordinates, it selects those that both frames contain. */
  readonly draw: number
}

/**
 * Fetches the partner's whole frame and returns its difference from `own`. Returns null if the transfer or the validation fails, or if
 * `wanted` turns false.
 */
export async function takeTheirs(
  context: StrategyContext,
  { partner, id }: { readonly partner: PeerId; readonly id: ExchangeId },
  own: OwnFrame,
  { head, frameBytes, draw }: Offered,
  wanted: () => boolean,
): Promise<Theirs | null> {
  const { clip, clock } = context
  if (!context.expects(partner, frameBytes)) return null
  let bytes: Uint8Array
  try {
    bytes = await pullFrame(context, partner, id, head, frameBytes, wanted)
  } catch {
    return null
  }
  const received = await context.verify(partner, bytes, { mine: own.mine, draw })
  giveBack(bytes)
  if (!received.ok) return null
  const { author: remote, frame, parameters: half, distance: norm, moments } = received
  const [factor = 0] = clip.factors(own, [{ author: partner, norm }])
  const distance = own.norm === 0 ? null : norm / own.norm
  const { normalisers, version, incarnation } = frame
  const mixed = { author: remote, normalisers, version, distance, bytes: bytes.length, receivedAtMs: clock.now() }
  return { incarnation, half, norm, factor, moments, mixed }
}

/**
 * Adds `factor` times half the difference to the replica, and returns that delta. Call it only once, because it scales `theirs.half` in
 * place. Both sides have each other's frame by now, so the memory of `own` is recycled, and so is the delta's unless `keepDeltas` is set.
 */
export async function applyHalf(context: StrategyContext, factor: number, own: OwnFrame, theirs: Theirs): Promise<Float32Array> {
  const { compute, clip, keepDeltas } = context
  const { half, norm, moments, mixed } = theirs
  const delta = factor === 1 ? half : await compute.pass(scalePass, { values: half, weight: factor }, half.byteLength)
  await context.apply(delta, own, [{ ...mixed, ...weighted(moments, own.epoch, factor / 2) }])
  clip.mixed(own, [{ author: mixed.author.id, norm }], [factor])
  own.release()
  if (!keepDeltas) giveBack(half)
  return delta
}
