/**
 * Applying what was received: the delta to the replica, the authors' normalisers beside our own, and one `mix` event for each author.
 */
import { sumOfSquares } from '../../average/distance.ts'
import type { MixedMoments } from '../../average/moments.ts'
import { isPlainAveraging, NO_OUTER_STEP } from '../../average/outer.ts'
import { clipFactor } from '../../average/robust.ts'
import { momentsPass, outerPass } from '../../average/threaded-passes.ts'
import type { MomentMix, Moments, Normaliser } from '../../ports/replica.ts'
import type { Author } from '../membership/authors.ts'
import type { PeerContext } from '../membership/context.ts'
import type { TakenSnapshot } from '../run/snapshots.ts'
import { type Beside, mostBeside } from './beside.ts'
import type { Consensus } from './consensus.ts'
import { MAX_NORMALISER_AUTHORS, MOMENT_REACH, NORMALISER_AGE_MS } from './limits.ts'
import type { FrameContext, OwnFrame } from './own-frames.ts'
import type { Scaler } from './scaler.ts'

/** One author's share in a mix. */
export interface Mixed {
  readonly author: Author
  readonly normalisers: readonly Normaliser[]
  /** Updates behind what was mixed, as its frame says. */
  readonly version: number
  /** Norm of the difference over that of the own parameters. */
  readonly distance: number | null
  /** Of the frame. */
  readonly bytes: number
  readonly receivedAtMs: number
  /** Of the optimiser, with the weight of its parameters; absent: none travel. */
  readonly moments?: MixedMoments
}

/** The moments of a frame as they are mixed. `draw`: its round; `weight`: of its parameters. */
export function weighted(moments: Moments | null, draw: number, weight: number): Pick<Mixed, 'moments'> {
  return moments === null ? {} : { moments: { ...moments, draw, weight } }
}

interface MixingOptions extends FrameContext {
  readonly consensus: Consensus
  readonly scaler: Scaler
  /** Peers of the swarm, this one included. */
  readonly peers: () => number
  readonly beside: () => Beside | null
}

export class Mixing {
  readonly #options: MixingOptions
  #velocity: Float32Array | null = null
  /** How far own updates in rounds with a common start led in the last period that had any. */
  #ownMove = 0

  constructor(options: MixingOptions) {
    this.#options = options
  }

  periodEnded(): void {
    this.#ownMove = this.#options.beside()?.takeOwnMove() || this.#ownMove
  }

  /** `frame`: what the delta was made of. `within`: the round is not over yet. */
  async apply(delta: Float32Array, frame: OwnFrame, mixed: readonly Mixed[], within = false): Promise<void> {
    const { learner, moves, consensus, scaler, peers, run } = this.#options
    const own = frame.snapshot
    const beside = this.#options.beside()
    const mates = beside?.mates().length ?? 0
    const norms = mixed.map(({ distance }) => (distance ?? 0) * frame.norm)
    const whole = mates === 0 ? await this.#withOuterStep(delta, own) : noLongerThan(delta, mostBeside(norms, mates, this.#ownMove))
    const moments = await this.#momentMix(own, mixed)
    const mix = () => learner.mix(whole, moments)
    await (beside?.mix(whole, mix) ?? mix())
    await moves.mixed(own, whole, within)
    consensus.mixed(
      mixed.flatMap(({ distance }) => distance ?? []),
      peers(),
    )
    // Mates agree on their normalisers in every round.
    if (mates === 0 && !beside?.mates().length) await this.#mergeNormalisers(own.ownNormalisers, mixed)
    await scaler.mixed(
      mixed.map(({ author }) => author.id),
      within,
    )
    for (const one of mixed) tellMixed(one, run.manifest.averaging.strategy, this.#options)
  }

  /** undefined: no moments travel, or none came with this mix. */
  async #momentMix({ moments: own }: TakenSnapshot, mixed: readonly Mixed[]): Promise<MomentMix | undefined> {
    const others = mixed.flatMap(({ moments }) => moments ?? [])
    if (own === undefined || others.length === 0) return undefined
    const { codec, codecModel, compute, run } = this.#options
    const reach = run.manifest.averaging.robust === 'none' ? Number.POSITIVE_INFINITY : MOMENT_REACH
    const input = { codec: { name: codec.name, model: codecModel }, own: own.values, others, reach }
    const delta = await compute.pass(momentsPass, input, own.values.byteLength)
    return { delta, others: others.map(({ weight, steps }) => ({ weight, steps })) }
  }

  /** A delta that comes late belongs to a round that is over, and is added as it is. */
  async #withOuterStep(delta: Float32Array, own: TakenSnapshot): Promise<Float32Array> {
    const { moves, compute, run, scaler } = this.#options
    const outer = { ...(run.manifest.averaging.outer ?? NO_OUTER_STEP), learningRate: scaler.now().stepFactor }
    if (isPlainAveraging(outer)) return delta
    const before = await moves.before(own)
    if (before === null) return delta
    const velocity = this.#velocity ?? new Float32Array(delta.length)
    const input = { settings: outer, before: before.parameters, replica: own.parameters, velocity, delta }
    const next = await compute.pass(outerPass, input, delta.byteLength)
    this.#velocity = next.velocity
    return next.delta
  }

  /** Each author's newest moments replace its earlier ones and are never added twice. None counts for more samples than this peer has seen. */
  async #mergeNormalisers(own: readonly Normaliser[], mixed: readonly Mixed[]): Promise<void> {
    if (own.length === 0) return
    const { authors, clock, learner } = this.#options
    for (const { author, normalisers } of mixed) author.normalisers = normalisers.map((theirs, i) => atMost(theirs, own[i]!.count))
    await learner.mergeNormalisers(authors.normalisers(clock.now(), NORMALISER_AGE_MS, MAX_NORMALISER_AUTHORS))
  }
}

/** Counts a mix with its author, and tells of it. */
export function tellMixed(
  { author, version, distance, bytes, receivedAtMs }: Omit<Mixed, 'normalisers' | 'moments'>,
  strategy: string,
  { authors, clock, emit }: Pick<PeerContext, 'authors' | 'clock' | 'emit'>,
): void {
  const nowMs = clock.now()
  authors.mixed(author, nowMs)
  emit({
    event: 'mix',
    with: author.id,
    strategy,
    distance,
    staleness: author.beacon === null ? null : Math.max(0, author.beacon.version - version),
    stalenessMs: Math.round(nowMs - receivedAtMs),
    bytes,
  })
}

function noLongerThan(delta: Float32Array, most: number): Float32Array {
  const factor = clipFactor(Math.sqrt(sumOfSquares(delta)), most)
  return delta.map((value) => factor * value)
}

/** The same mean and variance, as if of at most `count` samples. */
function atMost(moments: Normaliser, count: number): Normaliser {
  if (moments.count <= count) return moments
  const share = count / moments.count
  return { count, mean: moments.mean, m2: moments.m2.map((value) => value * share) }
}
