/**
 * Maps a model's parameter vector to the layout of a gossiped parameter delta (wire/change.ts). Each tensor is split into blocks of
 * BLOCK_VALUES values, which are quantised to one or two bits per value. If PopArt (value normalisation) rescales the critic's last layer,
 * that layer has no blocks and is sent separately.
 *
 * A `form` selects `count` blocks from block `first` on, with `bits` per value. `Rounded` is a form together with its encoded blocks.
 */
import { tensorOf } from '../../../average/changes.ts'
import { arrayMaths } from '../../../engines/wasm/kernels/arrays.ts'
import { BLOCK_VALUES, blockBytes } from '../../../engines/wasm/kernels/bits.ts'
import { isCriticOutput } from '../../../envs/wrappers/values/units.ts'
import type { Slice } from '../../../ports/model.ts'
import type { Rounded } from '../../../wire/change.ts'
import type { Model } from '../statistics.ts'

export class Blocks {
  readonly count: number = 0
  /** The quantised tensors. Each one covers the block indices from `from` up to, but not including, `to`. */
  readonly tensors: (Slice & { readonly from: number; readonly to: number })[] = []
  /**
   * The parameter indices of the critic's last layer, or none without PopArt. The layer's delta is mostly PopArt's rescaling, so its values
   * are sent in full and averaged.
   */
  readonly critic: number[] = []
  /** Describes the critic's last layer as a separate model, with offsets into the vector that `criticOf` returns. */
  readonly criticModel: Model

  constructor(model: Model) {
    const usesPopArt = model.criticNormaliser !== undefined
    const slices: Slice[] = []
    for (const slice of model.slices) {
      if (usesPopArt && isCriticOutput(slice)) {
        slices.push({ ...slice, offset: this.critic.length })
        for (let i = 0; i < slice.length; i++) this.critic.push(slice.offset + i)
      } else {
        const from = this.count
        this.count += Math.ceil(slice.length / BLOCK_VALUES)
        this.tensors.push({ ...slice, from, to: this.count })
      }
    }
    this.criticModel = { ...model, slices }
  }

  criticOf(parameters: Float32Array): Float32Array {
    return Float32Array.from(this.critic, (index) => parameters[index]!)
  }

  /** Quantises the blocks of `values` [n] that `form` selects. */
  round(values: Float32Array, form: Omit<Rounded, 'blocks'>): Rounded {
    const rounded = { ...form, blocks: new Uint8Array(form.count * blockBytes(form.bits)) }
    for (const [part, blocks] of this.#parts(values, rounded)) arrayMaths().roundBlocks(part, form.bits, blocks)
    return rounded
  }

  /** A copy of `values` [n] that is 0 outside the blocks of `form`. */
  within(values: Float32Array, form: Omit<Rounded, 'blocks'>): Float32Array {
    const copy = new Float32Array(values.length)
    for (const [part] of this.#parts(values, { ...form, blocks: new Uint8Array() }))
      copy.set(part, (part.byteOffset - values.byteOffset) / values.BYTES_PER_ELEMENT)
    return copy
  }

  /** Decodes the quantised blocks `rounded` and adds them to `values` [n]. Returns `values`. */
  add(values: Float32Array, rounded: Rounded): Float32Array {
    for (const [part, blocks] of this.#parts(values, rounded)) arrayMaths().addBlocks(part, rounded.bits, blocks)
    return values
  }

  /** Yields the selected values of each tensor with their encoded bytes. The range of blocks wraps around after the last block. */
  *#parts(values: Float32Array, { bits, first, count, blocks }: Rounded): Generator<[Float32Array, Uint8Array]> {
    for (const start of [first, first - this.count])
      for (const tensor of this.tensors) {
        const from = Math.max(tensor.from, start)
        const to = Math.min(tensor.to, start + count)
        if (from >= to) continue
        const part = tensorOf(values, tensor).subarray((from - tensor.from) * BLOCK_VALUES, (to - tensor.from) * BLOCK_VALUES)
        yield [part, blocks.subarray((from - start) * blockBytes(bits), (to - start) * blockBytes(bits))]
      }
  }
}
