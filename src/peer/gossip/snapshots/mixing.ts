/**
 * Applies one averaging step (a "mix"): adds the delta to the replica, merges the senders' normaliser statistics, and emits one `mix` event
 * per sender.
 *
 * The replica is this peer's copy of the parameters. `beside()` is the group with which this peer averages gradients, if it has one. In a
 * group, `mostBeside` limits how far outside peers may move this one.
 */

import { sumOfSquares } from '../../../average/distance.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../../average/outer.ts'
import { clipFactor } from '../../../average/robust.ts'
import { momentsPass, outerPass } from '../../../average/threaded-passes.ts'
import { withCount } from '../../../envs/wrappers/moments.ts'
import type { MomentMix, Moments, Normaliser } from '../../../ports/replica.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import { mostBeside } from '../beside.ts'
import { MAX_NORMALISER_SENDERS, MOMENT_REACH } from '../limits.ts'
import { type Mixed, type RuleContext, tellMixed } from '../rule.ts'
import { lasting } from '../statistics.ts'
import type { Consensus } from './consensus.ts'
import type { FrameContext, OwnFrame } from './own-frames.ts'
import type { Scaler } from './scaler.ts'

/** Prepares a frame's optimiser moments for averaging. `draw` is the frame's round number, and `weight` is the weight of its parameters. */
export function weighted(moments: Moments | null, draw: number, weight: number): Pick<Mixed, 'moments'> {
  return moments === null ? {} : { moments: { ...moments, draw, weight } }
}

interface MixingOptions extends FrameContext, RuleContext {
  /** Estimates how far the replicas are apart. */
  readonly consensus: Consensus
  /** Scales the learning rate and the rollout with the number of peers. */
  readonly scaler: Scaler
  /** The number of peers in the swarm, including this one. */
  readonly peers: () => number
}

export class Mixing {
  readonly #options: MixingOptions
  #velocity: Float32Array | null = null
  /** The distance that this peer's own updates covered in a group's iterations, during the last averaging period that had any. */
  #ownMove = 0

  constructor(options: MixingOptions) {
    this.#options = options
  }

  periodEnded(): void {
    this.#ownMove = this.#options.beside()?.takeOwnMove() || this.#ownMove
  }

  /** `frame` is this peer's snapshot from which `delta` was computed. `within` is true if the round is not over yet. */
  async apply(delta: Float32Array, frame: OwnFrame, mixed: readonly Mixed[], within = false): Promise<void> {
    const { learner, moves, consensus, scaler, peers, run, onFailure } = this.#options
    const own = frame.snapshot
    const beside = this.#options.beside()
    const otherMembers = beside?.otherMembers().length ?? 0
    const norms = mixed.map(({ distance }) => (distance ?? 0) * frame.norm)
    const whole =
      otherMembers === 0 ? await this.#withOuterStep(delta, own) : noLongerThan(delta, mostBeside(norms, otherMembers, this.#ownMove))
    const moments = await this.#momentMix(own, mixed)
    const mix = () => learner.mix(whole, moments)
    await (beside?.mix(whole, mix) ?? mix())
    // `moves` measures how far this peer's own updates move it, and so must know what averaging has added.
    await moves.mixed(own, whole, within)
    consensus.mixed(
      mixed.flatMap(({ distance }) => distance ?? []),
      peers(),
    )
    // The members of a synchronous group agree on their normalisers in every iteration, so outside statistics are not merged into them.
    if (otherMembers === 0 && !beside?.otherMembers().length) this.#mergeNormalisers(own.ownNormalisers, mixed)
    const senders = mixed.map(({ author }) => author.id)
    // Not awaited, because the learner answers only at the end of its iteration.
    scaler.mixed(senders, within).catch(onFailure)
    for (const one of mixed) tellMixed(one, run.manifest.averaging.strategy, this.#options)
  }

  /** The change to the optimiser's moments. Undefined if the run does not send moments, or none arrived for this averaging step. */
  async #momentMix({ moments: own }: TakenSnapshot, mixed: readonly Mixed[]): Promise<MomentMix | undefined> {
    const others = mixed.flatMap(({ moments }) => moments ?? [])
    if (own === undefined || others.length === 0) return undefined
    const { codec, codecModel, compute, run } = this.#options
    const reach = run.manifest.averaging.robust === 'none' ? Number.POSITIVE_INFINITY : MOMENT_REACH
    const input = { codec: { name: codec.name, model: codecModel }, own: own.values, others, reach }
    const delta = await compute.pass(momentsPass, input, own.values.byteLength)
    return { delta, others: others.map(({ weight, steps }) => ({ weight, steps })) }
  }

  /**
   * Applies the outer optimiser, which adds momentum and a step factor to a whole round's change, to `delta`. A delta whose snapshot is
   * older than one that has already been averaged is returned unchanged.
   */
  async #withOuterStep(delta: Float32Array, own: TakenSnapshot): Promise<Float32Array> {
    const { moves, compute, run } = this.#options
    const outer = run.manifest.averaging.outer ?? NO_OUTER_STEP
    if (isPlainAveraging(outer)) return delta
    const before = await moves.before(own)
    if (before === null) return delta
    const velocity = this.#velocity ?? new Float32Array(delta.length)
    const input = { settings: outer, before: before.parameters, replica: own.parameters, velocity, delta }
    const next = await compute.pass(outerPass, input, delta.byteLength)
    this.#velocity = next.velocity
    return next.delta
  }

  /**
   * Each sender's latest normaliser statistics replace its earlier ones, so no sample counts twice. No sender counts for more samples than
   * this peer has seen itself.
   */
  #mergeNormalisers(own: readonly Normaliser[], mixed: readonly Mixed[]): void {
    if (own.length === 0) return
    const { remotes, samples, learner, onFailure } = this.#options
    // `samples.of` subtracts the samples that this peer has already inherited, so that none counts twice.
    for (const { author: remote, normalisers } of mixed)
      remote.normalisers = samples.of(remote, normalisers).map((theirs, i) => withCount(theirs, Math.min(theirs.count, own[i]!.count)))
    learner.mergeNormalisers(remotes.normalisers(MAX_NORMALISER_SENDERS)).catch(onFailure)
    // `lasting` drops the statistics that scale the critic, which must be merged only once.
    for (const { author: remote } of mixed) remote.normalisers = lasting(learner.describe(), remote.normalisers!)
  }
}

function noLongerThan(delta: Float32Array, most: number): Float32Array {
  const factor = clipFactor(Math.sqrt(sumOfSquares(delta)), most)
  return delta.map((value) => factor * value)
}
