/**
 * Creates this peer's parameter frames: its replica, encoded for other peers. Frames are numbered consecutively from each start of the
 * peer.
 */
import type { Codec, CodecModel } from '../../../average/codecs.ts'
import { sumOfSquares } from '../../../average/distance.ts'
import { type CodecUse, framePass } from '../../../average/threaded-passes.ts'
import { giveBack, reuseBytes } from '../../../util/memory.ts'
import type { PeerContext } from '../../membership/context.ts'
import type { TakenSnapshot } from '../../run/snapshots.ts'
import type { LastMix, OwnMoves } from './own-moves.ts'

/** The context shared by the code that creates, validates and averages parameter frames. */
export interface FrameContext extends PeerContext {
  readonly codec: Codec
  readonly codecModel: CodecModel
  /** The size of every parameter frame in this run. */
  readonly frameBytes: number
  /** Measures how far this peer's own updates move its parameters between averaging steps. */
  readonly moves: OwnMoves
}

/** A snapshot of this peer's replica, and the frame that encodes it. */
export interface OwnFrame {
  readonly snapshot: TakenSnapshot
  /** The frame's bytes. */
  readonly bytes: Uint8Array
  /**
   * The round number in the frame. If the codec sends only some coordinates, this number selects them, so both sides of a difference must
   * use the same one.
   */
  readonly epoch: number
  /** This peer's parameters after encoding and decoding, as other peers will see them. */
  readonly mine: Float32Array
  /** Like `mine`, but with the coordinates that another frame's `epoch` selects. */
  mineFor(epoch: number): Float32Array
  /** How far this peer's own updates moved it since the last averaging step, or null if that is unknown. */
  readonly moved: number | null
  /** The norm of `mine`. */
  readonly norm: number
  /** The replica as the last averaging step left it. Null if that is unknown, or if a later snapshot has already been averaged. */
  lastMix(): Promise<LastMix | null>
  /** Recycles the frame's memory. Call this at most once, and do not read the frame afterwards. */
  release(): void
}

export class OwnFrames {
  readonly #context: FrameContext
  /** The number of frames created since this peer started. */
  sequence = 0
  /** The norm of the parameters in this peer's last frame, or of the run's initial parameters before the first frame. */
  norm: number

  constructor(context: FrameContext) {
    this.#context = context
    // A custom training loop has no shared initial weights, so their norm is 0. Infinity disables the norm check until this peer's first
    // frame.
    this.norm = Math.sqrt(sumOfSquares(context.run.initial)) || Number.POSITIVE_INFINITY
  }

  /**
   * Takes a snapshot, after all earlier deltas have been applied, and encodes it as a frame. `epoch` is the frame's round, which also
   * selects its coordinates.
   */
  async take(epoch: number): Promise<OwnFrame> {
    const { network, run, codec, incarnation, snapshots, compute, moves, frameBytes } = this.#context
    const snapshot = await snapshots.take()
    const { parameters, moments, version, ownNormalisers: normalisers } = snapshot
    const sequence = ++this.sequence
    // A peer's `incarnation` rises each time it restarts. `version` is the number of updates that produced the parameters.
    const header = { runPrefix: run.prefix, author: network.id, incarnation, sequence, version, epoch, normalisers }
    const bytes = reuseBytes(frameBytes, parameters.byteLength)
    const input = { header, codec: codecUse(this.#context, epoch), values: parameters, moments, into: bytes }
    // Encodes the frame into `bytes`, in a helper thread if the model is large.
    const { mine, norm } = await compute.pass(framePass, input, parameters.byteLength)
    this.norm = norm
    const draws = codec.coordinates(parameters.length) !== null
    return {
      snapshot,
      bytes,
      epoch,
      mine,
      norm,
      mineFor: (draw) => (draws && draw !== epoch ? quantised(codec, parameters, draw) : mine),
      moved: await moves.measure(snapshot),
      lastMix: () => moves.before(snapshot),
      release() {
        giveBack(bytes)
        snapshots.release(snapshot)
      },
    }
  }
}

/** A cloneable description of the run's codec, for a helper thread. */
export function codecUse({ codec, codecModel }: FrameContext, draw: number): CodecUse {
  return { name: codec.name, model: codecModel, draw }
}

/** Encodes and decodes `values`, with the coordinates that `draw` selects. */
function quantised(codec: Codec, values: Float32Array, draw: number): Float32Array {
  const payload = new Uint8Array(codec.bytesFor(values.length))
  codec.encode(values, payload, draw)
  const decoded = new Float32Array(values.length)
  codec.decode(payload, decoded, draw)
  return decoded
}
