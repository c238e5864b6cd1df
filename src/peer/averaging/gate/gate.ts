/**
 * Where a received snapshot is accepted or refused. Nothing is mixed that did not pass, and no snapshot is refused anywhere else;
 * what travels beside one, such as the weight of push-sum, is checked where it is read. In this order:
 *
 * 1. Before anything of it is read: it is this peer's own and came back; its author is muted (trust.ts), or sends too much (quota.ts).
 *    Of a frame that is asked for, the announced length, before the rest of it is pulled.
 * 2. Without a pass over the payload: the frame decodes, its author is the authenticated sender, run, codec, element count and byte length are
 *    those of the manifest.
 * 3. With one: the digest is right, normalisers have the run's sizes, all values are finite, moments are as they can be, (incarnation, sequence) is
 *    newer than the last accepted of that author, the norm is at most MAX_NORM_RATIO times our own.
 * 4. What is sound and not mixed all the same: it was sent before its author's goodbye; too many authors of its address are mixed already
 *    (quota.ts); it carries other coordinates than it is to be compared with.
 *
 * Every refusal has a code. It is counted against the author and told, unless it is no fault, as when gossip delivers an older frame after a newer one.
 */
import { type Codec, payloadBytes } from '../../../average/codecs.ts'
import { type InspectedPayload, inspectPayload, payloadPass } from '../../../average/threaded-passes.ts'
import type { PeerId, Verdict } from '../../../ports/network.ts'
import type { Moments } from '../../../ports/replica.ts'
import { equalBytes } from '../../../util/bytes.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { allocateFloats, giveBack, reuseFloats } from '../../../util/memory.ts'
import { decodeFrame, type Frame } from '../../../wire/frame.ts'
import { type Author, isNewer, isSame } from '../../membership/authors.ts'
import { codecUse, type FrameContext } from '../own-frames.ts'
import { MAX_NORM_RATIO } from './limits.ts'
import { FrameRates, MixQuota } from './quota.ts'

export type ReceivedFrame =
  | {
      readonly ok: true
      readonly author: Author
      readonly frame: Frame
      /** Or half the difference from `mine`, where that was given. */
      readonly parameters: Float32Array
      /** Norm of the difference from `mine`; 0 where none was given. */
      readonly distance: number
      /** null: none travel. */
      readonly moments: Moments | null
    }
  /** How the network is to treat its bearer. */
  | { readonly ok: false; readonly code: string; readonly verdict: Exclude<Verdict, 'accept'> }

export interface VerifyOptions {
  /** Also one that is older than the last. */
  readonly anyOrder?: boolean
  /** What is wanted is the difference from these parameters [n]. */
  readonly mine?: Float32Array
  /** The coordinates that it must carry, or their difference means nothing; absent: any. */
  readonly draw?: number
}

export interface GateOptions extends FrameContext {
  /** Norm of the own parameters. */
  readonly ownNorm: () => number
  /** Quotas of authors per address hold for private and loopback addresses, too. */
  readonly strictQuotas: boolean
  /** Rounds come only when a caller drives them: they take no time, so that bytes per second mean nothing. */
  readonly driven: boolean
  /** The author of an accepted frame takes part in the run, also when its first beacon is still on its way. */
  readonly onHeard: (author: Author) => void
}

export class Gate {
  readonly #options: GateOptions
  readonly #rates = new FrameRates()
  readonly #quota: MixQuota

  constructor(options: GateOptions) {
    this.#options = options
    this.#quota = MixQuota.over(options.network, options.strictQuotas)
  }

  /** Of a frame that came through gossip: judged at once. */
  receive(id: PeerId, bytes: Uint8Array): ReceivedFrame {
    const { network, authors, clock, driven } = this.#options
    const nowMs = clock.now()
    if (id === network.id) return { ok: false, code: 'own', verdict: 'ignore' }
    const author = authors.hear(id, nowMs)
    if (authors.isMuted(author, nowMs)) return { ok: false, code: 'muted', verdict: 'ignore' }
    const over = driven ? null : this.#rates.over(id, bytes.length, nowMs)
    if (over !== null) return this.#refuse(author, 'rate_limited', over)
    return this.#judged(author, judgeFrame(id, bytes, this.#context(author)))
  }

  /** Has a frame that `id` offers the length of this run's? One that has not need not be pulled. */
  expects(id: PeerId, frameBytes: number): boolean {
    if (frameBytes === this.#options.frameBytes) return true
    this.#options.refuse(id, 'manifest_mismatch')
    return false
  }

  /** Of a frame that was asked for; passes over large ones run in a helper thread. */
  async verify(id: PeerId, bytes: Uint8Array, { anyOrder = false, mine, draw }: VerifyOptions = {}): Promise<ReceivedFrame> {
    const { authors, compute, clock } = this.#options
    const author = authors.hear(id, clock.now())
    const opened = openFrame(id, bytes, this.#context(author))
    if (!opened.ok) return this.#judged(author, opened)
    const { frame } = opened
    const passBytes = Math.max(frame.payload.length, 4 * frame.count)
    const parameters = reuseFloats(frame.count, passBytes)
    const codec = codecUse(this.#options, frame.epoch)
    const input = { payload: frame.payload, digest: frame.digest, codec, mine: mine ?? null, into: parameters }
    const inspected = await compute.pass(payloadPass, input, passBytes)
    const context = anyOrder ? { ...this.#context(author), last: null } : this.#context(author)
    // What comes back from a thread is another view of the same memory.
    const here = { ...inspected, parameters: inspected.parameters === null ? null : parameters }
    const received = this.#judged(author, judgeOpened(frame, here, context), draw, inspected.distance)
    if (!received.ok) giveBack(parameters)
    return received
  }

  /** May what this author sends be used? If so it counts among those of its address. */
  admits(id: PeerId): boolean {
    return this.#quota.admit(id, this.#options.clock.now())
  }

  #judged(author: Author, result: GateResult, draw?: number, distance = 0): ReceivedFrame {
    if (!result.ok) {
      if (result.code === 'late') return this.#late()
      return this.#refuse(author, result.code, result.hostile ? 'reject' : 'ignore')
    }
    const { frame, parameters, moments } = result
    const { beacon } = author
    if (beacon?.leaving && frame.incarnation <= beacon.incarnation) return this.#late()
    if (!this.admits(author.id)) return this.#refuse(author, 'quota', 'ignore')
    if (draw !== undefined && frame.epoch !== draw) return this.#refuse(author, 'wrong_draw', 'ignore')
    if (isNewer(frame, author.frame)) author.frame = { incarnation: frame.incarnation, sequence: frame.sequence }
    this.#options.onHeard(author)
    return { ok: true, author, frame, parameters, distance, moments }
  }

  #context(author: Author): GateContext {
    const { run, codec, ownNorm } = this.#options
    const { prefix: runPrefix, parameterCount, normaliserSizes } = run
    return { runPrefix, codec, parameterCount, normaliserSizes, last: author.frame, ownNorm: ownNorm() }
  }

  #late(): ReceivedFrame {
    this.#options.authors.late++
    return { ok: false, code: 'late', verdict: 'ignore' }
  }

  #refuse({ id }: Author, code: string, verdict: Exclude<Verdict, 'accept'>): ReceivedFrame {
    this.#options.refuse(id, code)
    return { ok: false, code, verdict }
  }
}

export interface GateContext {
  readonly runPrefix: Uint8Array
  readonly codec: Codec
  readonly parameterCount: number
  /** Values of each of the run's normalisers. */
  readonly normaliserSizes: readonly number[]
  /** Order of the last frame accepted of this author; null when there was none. */
  readonly last: { readonly incarnation: number; readonly sequence: number } | null
  /** Euclidean norm of our own parameters. */
  readonly ownNorm: number
}

export type GateResult =
  | { readonly ok: true; readonly frame: Frame; readonly parameters: Float32Array; readonly moments: Moments | null }
  /** `hostile`: no honest peer sends this. `late` is no fault at all: gossip delivered an older frame after a newer one. */
  | { readonly ok: false; readonly code: string; readonly hostile: boolean }

export function judgeFrame(author: PeerId, bytes: Uint8Array, context: GateContext): GateResult {
  const opened = openFrame(author, bytes, context)
  if (!opened.ok) return opened
  const { frame } = opened
  const parameters = allocateFloats(context.parameterCount)
  return judgeOpened(frame, inspectPayload(frame.payload, frame.digest, context.codec, frame.epoch, parameters), context)
}

/** What can be said without a pass over the payload. */
function openFrame(
  author: PeerId,
  bytes: Uint8Array,
  context: GateContext,
): { readonly ok: true; readonly frame: Frame } | Extract<GateResult, { ok: false }> {
  let frame: Frame
  try {
    frame = decodeFrame(bytes)
  } catch (error) {
    return refuse(error instanceof GrapevineError ? error.code : 'undecodable')
  }
  if (frame.author !== author) return refuse('wrong_author')
  if (!equalBytes(frame.runPrefix, context.runPrefix)) return refuse('manifest_mismatch')
  if (frame.codec !== context.codec.id || frame.count !== context.parameterCount) return refuse('manifest_mismatch')
  if (frame.payload.length !== payloadBytes(context.codec, context.parameterCount)) return refuse('wrong_length')
  return { ok: true, frame }
}

function judgeOpened(frame: Frame, { parameters, norm, moments }: InspectedPayload, context: GateContext): GateResult {
  if (parameters === null) return refuse('bad_digest')
  const { normaliserSizes } = context
  if (frame.normalisers.length !== normaliserSizes.length || frame.normalisers.some(({ mean }, i) => mean.length !== normaliserSizes[i])) {
    return refuse('bad_normaliser')
  }
  if (!Number.isFinite(norm)) return refuse('not_finite')
  if (context.codec.moments !== null && moments === null) return refuse('bad_moments')
  if (!isNewer(frame, context.last)) return { ok: false, code: isSame(frame, context.last) ? 'stale_version' : 'late', hostile: false }
  if (norm > MAX_NORM_RATIO * context.ownNorm) return refuse('too_far')
  return { ok: true, frame, parameters, moments }
}

function refuse(code: string): Extract<GateResult, { ok: false }> {
  return { ok: false, code, hostile: true }
}
