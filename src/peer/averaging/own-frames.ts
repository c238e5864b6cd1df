/** Frames of this peer's own: its replica as others see it, numbered without a gap in this incarnation. */
import type { Codec, CodecModel } from '../../average/codecs.ts'
import { sumOfSquares } from '../../average/distance.ts'
import { type CodecUse, framePass } from '../../average/threaded-passes.ts'
import { giveBack, reuseBytes } from '../../util/memory.ts'
import type { PeerContext } from '../membership/context.ts'
import type { TakenSnapshot } from '../run/snapshots.ts'
import type { LastMix, OwnMoves } from './own-moves.ts'

/** What all that makes, judges or mixes frames works with. */
export interface FrameContext extends PeerContext {
  readonly codec: Codec
  readonly codecModel: CodecModel
  /** Of each frame of the run. */
  readonly frameBytes: number
  readonly moves: OwnMoves
}

/** The own replica as others see it, and the frame that carries it. */
export interface OwnFrame {
  readonly snapshot: TakenSnapshot
  /** The frame's bytes. */
  readonly bytes: Uint8Array
  /** The round it belongs to, as the frame says. It draws the coordinates, where a codec sends some: both sides of a difference need the same. */
  readonly epoch: number
  /** Q(mine): the own parameters after the codec. */
  readonly mine: Float32Array
  /** Q(mine) as drawn by another frame's epoch. */
  mineFor(epoch: number): Float32Array
  /** How far our own updates moved us since the last mix; null: not known. */
  readonly moved: number | null
  /** Of `mine`. */
  readonly norm: number
  /** Where the last mix had left the replica; null: not known, or a later snapshot was mixed already. */
  lastMix(): Promise<LastMix | null>
  /** Nothing of it will be read again: its memory is reused. At most once. */
  release(): void
}

export class OwnFrames {
  readonly #context: FrameContext
  /** Frames made in this incarnation. */
  sequence = 0
  /** Of the parameters in the last own frame, or of those that the run began with. */
  norm: number

  constructor(context: FrameContext) {
    this.#context = context
    // Programs' runs begin with no weights that all know, so that nothing is too far before the first own frame.
    this.norm = Math.sqrt(sumOfSquares(context.run.initial)) || Number.POSITIVE_INFINITY
  }

  /** A snapshot, taken now, after every earlier delta was applied, and its frame. `epoch`: the round that it belongs to, which also draws its coordinates. */
  async take(epoch: number): Promise<OwnFrame> {
    const { network, run, codec, incarnation, snapshots, compute, moves, frameBytes } = this.#context
    const snapshot = await snapshots.take()
    const { parameters, moments, version, ownNormalisers: normalisers } = snapshot
    const sequence = ++this.sequence
    const header = { runPrefix: run.prefix, author: network.id, incarnation, sequence, version, epoch, normalisers }
    const bytes = reuseBytes(frameBytes, parameters.byteLength)
    const input = { header, codec: codecUse(this.#context, epoch), values: parameters, moments, into: bytes }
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

/** The run's codec in words, for a helper thread. */
export function codecUse({ codec, codecModel }: FrameContext, draw: number): CodecUse {
  return { name: codec.name, model: codecModel, draw }
}

/** Q(values), as drawn by `draw`. */
function quantised(codec: Codec, values: Float32Array, draw: number): Float32Array {
  const payload = new Uint8Array(codec.bytesFor(values.length))
  codec.encode(values, payload, draw)
  const decoded = new Float32Array(values.length)
  codec.decode(payload, decoded, draw)
  return decoded
}
