/**
 * Validates received parameter snapshots, which arrive encoded as "frames". Nothing is averaged unless it passes here, and snapshots are
 * rejected nowhere else. Data sent alongside one, such as a push-sum weight, is checked where it is read. The checks run in this order:
 *
 * 1. Before the frame is read. A gossiped frame must pass `Gate.hear`. For a frame that is fetched by request, only the announced length is
 *    checked, before the download.
 * 2. Without reading the payload: the frame must decode, and the sender that it names must be the authenticated one. Its run, codec,
 *    element count and byte length must match the manifest.
 * 3. With one pass over the payload: the digest must match, the normalisers must have the run's sizes, and all values and moments must be
 *    valid. It must be newer than the sender's last accepted frame, by incarnation (which rises at each restart) and then by sequence
 *    number, and its norm at most MAX_NORM_RATIO times ours.
 * 4. A valid frame is still not averaged if its sender has since left, if too many senders share its IP address (quota.ts), or if it
 *    contains other coordinates than the frame that it is compared with.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { type Codec, payloadBytes } from '../../../average/codecs.ts'
import { type InspectedPayload, inspectPayload, payloadPass } from '../../../average/threaded-passes.ts'
import type { PeerId } from '../../../ports/network.ts'
import type { Moments } from '../../../ports/replica.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { allocateFloats, giveBack, reuseFloats } from '../../../util/memory.ts'
import { decodeFrame, type Frame } from '../../../wire/frame.ts'
import { isNewer, isSame, type RemotePeer } from '../../membership/remote-peers.ts'
import { codecUse, type FrameContext } from '../snapshots/own-frames.ts'
import type { Gate, Refused } from './gate.ts'
import { MAX_NORM_RATIO } from './limits.ts'

export type ReceivedFrame =
  | {
      readonly ok: true
      readonly author: RemotePeer
      readonly frame: Frame
      /** The decoded parameters, or half their difference from `mine` if `VerifyOptions.mine` was given. */
      readonly parameters: Float32Array
      /** The norm of the difference from `mine`, or 0 if `mine` was not given. */
      readonly distance: number
      /** The optimiser moments, or null if the run does not send them. */
      readonly moments: Moments | null
    }
  | Refused

export interface VerifyOptions {
  /** Also accepts a frame that is older than the sender's last accepted one. */
  readonly anyOrder?: boolean
  /** If given, the result is the difference from these parameters [n]. */
  readonly mine?: Float32Array
  /**
   * The round number (`epoch`) that the frame must have. If the codec sends only some coordinates, that number selects them, and they must
   * be those of `mine`. If absent, any round is accepted.
   */
  readonly draw?: number
}

interface FrameGateOptions extends FrameContext {
  /** The norm of this peer's parameters. */
  readonly ownNorm: () => number
  /** False once this peer has switched to the gossip of changes. Frames are then ignored, without penalising their senders. */
  readonly wantsFrames: () => boolean
}

export class FrameGate {
  readonly #options: FrameGateOptions
  readonly #gate: Gate

  constructor(options: FrameGateOptions, gate: Gate) {
    this.#options = options
    this.#gate = gate
  }

  /** Validates a frame that arrived by gossip, synchronously. */
  receive(id: PeerId, bytes: Uint8Array): ReceivedFrame {
    const remote = this.#gate.hear(id, bytes)
    return 'ok' in remote ? remote : this.#judged(remote, judgeFrame(id, bytes, this.#context(remote)))
  }

  /** Whether a frame that `id` offers has this run's frame size. If not, the offer is counted as a rejection and need not be fetched. */
  expects(id: PeerId, frameBytes: number): boolean {
    if (frameBytes === this.#options.frameBytes) return true
    this.#options.refuse(id, 'manifest_mismatch')
    return false
  }

  /** Validates a frame that was fetched by request. A large frame is processed in a helper thread. */
  async verify(id: PeerId, bytes: Uint8Array, { anyOrder = false, mine, draw }: VerifyOptions = {}): Promise<ReceivedFrame> {
    const { remotes, compute, clock } = this.#options
    const remote = remotes.hear(id, clock.now())
    const opened = openFrame(id, bytes, this.#context(remote))
    if (!opened.ok) return this.#judged(remote, opened)
    const { frame } = opened
    const passBytes = Math.max(frame.payload.length, 4 * frame.count)
    const parameters = reuseFloats(frame.count, passBytes)
    const codec = codecUse(this.#options, frame.epoch)
    const input = { payload: frame.payload, digest: frame.digest, codec, mine: mine ?? null, into: parameters }
    const inspected = await compute.pass(payloadPass, input, passBytes)
    const context = anyOrder ? { ...this.#context(remote), last: null } : this.#context(remote)
    // A helper thread returns a different view of the same memory, so use our own view.
    const here = { ...inspected, parameters: inspected.parameters === null ? null : parameters }
    const received = this.#judged(remote, judgeOpened(frame, here, context), draw, inspected.distance)
    if (!received.ok) giveBack(parameters)
    return received
  }

  #judged(remote: RemotePeer, result: GateResult, draw?: number, distance = 0): ReceivedFrame {
    if (!result.ok) {
      if (result.code === 'late') return this.#gate.late()
      return this.#gate.refuse(remote, result.code, result.hostile ? 'reject' : 'ignore')
    }
    const { frame, parameters, moments } = result
    const { heartbeat } = remote
    if (heartbeat?.leaving && frame.incarnation <= heartbeat.incarnation) return this.#gate.late()
    if (!this.#gate.admits(remote.id)) return this.#gate.refuse(remote, 'quota', 'ignore')
    if (draw !== undefined && frame.epoch !== draw) return this.#gate.refuse(remote, 'wrong_draw', 'ignore')
    if (isNewer(frame, remote.frame)) remote.frame = { incarnation: frame.incarnation, sequence: frame.sequence }
    this.#gate.met(remote)
    if (!this.#options.wantsFrames() || this.#gate.isBehind(remote, frame, draw !== undefined)) return this.#gate.late()
    return { ok: true, author: remote, frame, parameters, distance, moments }
  }

  #context(remote: RemotePeer): GateContext {
    const { run, codec, ownNorm } = this.#options
    const { prefix: runPrefix, parameterCount, normaliserSizes } = run
    return { runPrefix, codec, parameterCount, normaliserSizes, last: remote.frame, ownNorm: ownNorm() }
  }
}

export interface GateContext {
  readonly runPrefix: Uint8Array
  readonly codec: Codec
  readonly parameterCount: number
  /** The number of values in each of the run's normalisers. */
  readonly normaliserSizes: readonly number[]
  /** The incarnation and sequence number of this sender's last accepted frame, or null if there was none. */
  readonly last: { readonly incarnation: number; readonly sequence: number } | null
  /** Euclidean norm of our own parameters. */
  readonly ownNorm: number
}

export type GateResult =
  | { readonly ok: true; readonly frame: Frame; readonly parameters: Float32Array; readonly moments: Moments | null }
  /**
   * `hostile` is true if no honest peer would send this frame. The code `late` is not the sender's fault: gossip delivered frames out of
   * order.
   */
  | { readonly ok: false; readonly code: string; readonly hostile: boolean }

export function judgeFrame(sender: PeerId, bytes: Uint8Array, context: GateContext): GateResult {
  const opened = openFrame(sender, bytes, context)
  if (!opened.ok) return opened
  const { frame } = opened
  const parameters = allocateFloats(context.parameterCount)
  return judgeOpened(frame, inspectPayload(frame.payload, frame.digest, context.codec, frame.epoch, parameters), context)
}

/** Runs the checks that do not need to read the payload. */
function openFrame(
  sender: PeerId,
  bytes: Uint8Array,
  context: GateContext,
): { readonly ok: true; readonly frame: Frame } | Extract<GateResult, { ok: false }> {
  let frame: Frame
  try {
    frame = decodeFrame(bytes)
  } catch (error) {
    return refuse(error instanceof GrapevineError ? error.code : 'undecodable')
  }
  if (frame.author !== sender) return refuse('wrong_author')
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
